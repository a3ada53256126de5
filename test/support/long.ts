/** `npm run test:long` sets this: random tests draw more cases, and fault tests also check downtime limits. */
export const long = process.env.MILVUS_ONPREM_LONG === "1";

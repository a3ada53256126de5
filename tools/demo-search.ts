/** The end of the demo: a client of Milvus' own SDK stores colours as RGB vectors, and finds those nearest to one that it hasn't stored. */
import { DataType, MilvusClient, type ResStatus } from "@zilliz/milvus2-sdk-node";

const COLLECTION = "colours";
const COLOURS = {
  black: [0, 0, 0],
  blue: [0, 0, 255],
  gold: [255, 215, 0],
  green: [0, 128, 0],
  orange: [255, 165, 0],
  purple: [128, 0, 128],
  red: [255, 0, 0],
  white: [255, 255, 255],
};
const AMBER = [255, 180, 10];
const LIMIT = 3;

/** Returns a line about the result. Throws if it differs from a brute-force search. */
export async function searchColours(address: string, password: string): Promise<string> {
  const client = new MilvusClient({ address, username: "root", password, timeout: 60_000 });
  try {
    await store(client);
    const request = { collection_name: COLLECTION, data: [AMBER], limit: LIMIT, metric_type: "L2" };
    const { status, results } = await client.search({ ...request, output_fields: ["name"] });
    check(status);
    const found = results
      .flat()
      .map(({ name }) => name)
      .join(", ");
    if (found !== nearest()) throw new Error(`the search found "${found}" instead of "${nearest()}"`);
    return `nearest to amber (${AMBER.join(", ")}) of ${Object.keys(COLOURS).length} colours: ${found}`;
  } finally {
    await client.closeConnection();
  }
}

async function store(client: MilvusClient): Promise<void> {
  const collection = { collection_name: COLLECTION };
  const fields = [
    { name: "name", data_type: DataType.VarChar, max_length: 32, is_primary_key: true },
    { name: "rgb", data_type: DataType.FloatVector, dim: 3 },
  ];
  await client.dropCollection(collection); // of an earlier demo
  check(await client.createCollection({ ...collection, fields, consistency_level: "Strong" }));
  check(
    await client.createIndex({ ...collection, field_name: "rgb", index_type: "FLAT", metric_type: "L2" }),
  );
  check(await client.loadCollectionSync(collection));
  const data = Object.entries(COLOURS).map(([name, rgb]) => ({ name, rgb }));
  check((await client.insert({ ...collection, data })).status);
}

function check({ error_code, reason }: ResStatus): void {
  if (error_code !== "Success") throw new Error(`Milvus rejected a request of the demo: ${reason}`);
}

function nearest(): string {
  const distance = (rgb: number[]): number => Math.hypot(...rgb.map((value, i) => value - AMBER[i]!));
  const sorted = Object.entries(COLOURS).sort(([, a], [, b]) => distance(a) - distance(b));
  return sorted
    .slice(0, LIMIT)
    .map(([name]) => name)
    .join(", ");
}

import { atBeginning } from "../../../lib/milvus/checkpoints";

/** Parts of a checkpoint that Milvus 2.3.5 wrote to etcd: ledger 300, entry 5, and a timestamp of 63 bits. */
const CHANNEL = "0a1e62792d6465762d5f305f3437303735323530363335303636353833367630";
const GROUP =
  "1a2e646174616e6f64652d342d62792d6465762d5f305f34373037353235303633353036363538333676302d74727565";
const TIME = "208180d0ceb0dd9cc406";
const hex = (text: string): Buffer => Buffer.from(text, "hex");

test("moves a checkpoint to the beginning of its topic, and changes nothing else", () => {
  const checkpoint = hex(`${CHANNEL}120908ac02100518002000${GROUP}${TIME}`);
  expect(atBeginning(checkpoint).toString("hex")).toBe(`${CHANNEL}${GROUP}${TIME}12080800100018002000`);
});

test("doesn't change a checkpoint that is already at the beginning", () => {
  const once = atBeginning(hex(`${CHANNEL}120808011030180020001a00${TIME}`));
  expect(atBeginning(once)).toEqual(once);
});

test.each([
  ["that ends too early", `${CHANNEL}1208080110`],
  ["in a format that Milvus never writes", "0d00000000"],
  ["with a number that never ends", "20ffff"],
])("refuses a value %s", (_, value) => {
  expect(() => atBeginning(hex(value))).toThrow("can't read a Milvus checkpoint in etcd");
});

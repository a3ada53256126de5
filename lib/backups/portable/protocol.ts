import definitions from "@zilliz/milvus2-sdk-node/dist/milvus/proto-json/milvus";
import { type INamespace, Root, type Type } from "protobufjs";

const SERVICE = "milvus.proto.milvus.MilvusService";
/** As in Milvus' SDK. */
const DECODING = { longs: String, enums: String, defaults: true, oneofs: true };

let root: Root | undefined;

/**
 * Milvus' protocol, but with float vectors as bytes. Packed floats are encoded exactly like their little-endian bytes, which is also how a
 * backup stores them. Converting each to a JavaScript number and back would take most of a backup's time.
 */
function protocol(): Root {
  if (root) return root;
  const copy = structuredClone(definitions);
  const schema = copy.nested.milvus.nested.proto.nested.schema.nested;
  Object.assign(schema, { FloatBytes: { fields: { data: { type: "bytes", id: 1 } } } });
  schema.VectorField.fields.float_vector.type = "FloatBytes";
  // What the SDK's definitions lack, and decoding would drop or return as a number (schemapb of milvus-proto 3.0 and master).
  Object.assign(schema.FunctionType.values, { MinHash: 4 });
  Object.assign(schema.StructArrayFieldSchema.fields, { nullable: { type: "bool", id: 6 } });
  Object.assign(schema.FieldSchema.fields, { element_nullable: { type: "bool", id: 19 } });
  return (root = Root.fromJSON(copy as INamespace));
}

/** The gRPC path of a method, and the codecs of its request and response. */
export function methodOf(name: string): [string, (request: object) => Buffer, (response: Buffer) => object] {
  const { resolvedRequestType: input, resolvedResponseType: output } =
    protocol().lookupService(SERVICE).methods[name]!;
  return [
    `/${SERVICE}/${name}`,
    (request) => encode(input!, request),
    (response) => output!.toObject(output!.decode(response), DECODING),
  ];
}

/** Encodes a message that Milvus' requests carry as bytes. */
export function encodeMessage(name: string, value: object): Uint8Array {
  return encode(protocol().lookupType(`milvus.proto.${name}`), value);
}

function encode(type: Type, value: object): Buffer {
  return type.encode(type.fromObject(value)).finish() as Buffer;
}

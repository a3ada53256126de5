import type { SchemaElement } from "hyparquet" with { "resolution-mode": "import" };
import type { FieldEntry } from "../manifest";

/** A value of a row, as it is in a file. */
export type Value = null | boolean | number | bigint | string | Uint8Array | readonly Value[];

/** How a scalar is sent, and how it is stored in a file. */
interface ScalarType {
  /** Name of the list in Milvus' messages. */
  readonly wire:
    | "bool_data"
    | "int_data"
    | "long_data"
    | "float_data"
    | "double_data"
    | "string_data"
    | "json_data"
    | "geometry_wkt_data";
  readonly file: Pick<SchemaElement, "type" | "converted_type">;
  /** Sent as text: a JavaScript number can't hold all of its values. */
  readonly big?: true;
}

const TEXT = { type: "BYTE_ARRAY", converted_type: "UTF8" } as const;

export const SCALARS: Readonly<Record<string, ScalarType>> = {
  Bool: { wire: "bool_data", file: { type: "BOOLEAN" } },
  Int8: { wire: "int_data", file: { type: "INT32", converted_type: "INT_8" } },
  Int16: { wire: "int_data", file: { type: "INT32", converted_type: "INT_16" } },
  Int32: { wire: "int_data", file: { type: "INT32" } },
  Int64: { wire: "long_data", file: { type: "INT64" }, big: true },
  Float: { wire: "float_data", file: { type: "FLOAT" } },
  Double: { wire: "double_data", file: { type: "DOUBLE" } },
  VarChar: { wire: "string_data", file: TEXT },
  Text: { wire: "string_data", file: TEXT },
  // Proxies send and take these as WKT and RFC 3339 (Milvus, internal/proxy/validate_util.go).
  Geometry: { wire: "geometry_wkt_data", file: TEXT },
  Timestamptz: { wire: "string_data", file: TEXT },
  // Stored as bytes: a parser would round numbers that don't fit into a double.
  JSON: { wire: "json_data", file: { type: "BYTE_ARRAY" } },
};

/** How a vector is sent. In a file it is its little-endian bytes. */
interface VectorType {
  readonly wire: "float_vector" | "binary_vector" | "float16_vector" | "bfloat16_vector" | "int8_vector";
  /** Bits of one dimension. */
  readonly bits: number;
}

export const VECTORS: Readonly<Record<string, VectorType>> = {
  FloatVector: { wire: "float_vector", bits: 32 },
  BinaryVector: { wire: "binary_vector", bits: 1 },
  Float16Vector: { wire: "float16_vector", bits: 16 },
  BFloat16Vector: { wire: "bfloat16_vector", bits: 16 },
  Int8Vector: { wire: "int8_vector", bits: 8 },
};

/** Any number of pairs of a 32-bit index and a 32-bit float. */
export const SPARSE = "SparseFloatVector";
export const ARRAY = "Array";
/** A vector field in an array of structs. In a file, the vectors of a row are concatenated. */
export const VECTOR_ARRAY = "ArrayOfVector";
/** Milvus' own field for values that are not in the schema. */
export const DYNAMIC_FIELD = "$meta";

export function isVector(type: string): boolean {
  return type === SPARSE || type === VECTOR_ARRAY || type in VECTORS;
}

/** Whether this release can back up a field's values. */
export function isCarried({ type, elementType }: Pick<FieldEntry, "type" | "elementType">): boolean {
  if (type === ARRAY) return elementType !== undefined && elementType !== "JSON" && elementType in SCALARS;
  if (type === VECTOR_ARRAY) return elementType !== undefined && elementType in VECTORS;
  return type in SCALARS || isVector(type);
}

/** Bytes of a vector of fixed length. */
export function vectorBytes({ type, params, name }: Pick<FieldEntry, "type" | "params" | "name">): number {
  const dimension = Number(params.dim);
  if (!(dimension > 0)) throw new Error(`vector field ${name} has no dimension`);
  return (dimension * VECTORS[type]!.bits) / 8;
}

export function scalarOf(type: string): ScalarType {
  const scalar = SCALARS[type];
  if (!scalar) throw new Error(`the portable engine doesn't know the type ${type}`);
  return scalar;
}

/** The fields that have a column in the files: all that Milvus doesn't compute, and the dynamic field. */
export function columnsOf(c: {
  readonly fields: readonly FieldEntry[];
  readonly dynamicFields: boolean;
}): FieldEntry[] {
  const stored = c.fields.filter(({ computed }) => !computed);
  return c.dynamicFields ? [...stored, DYNAMIC] : stored;
}

const DYNAMIC: FieldEntry = {
  name: DYNAMIC_FIELD,
  description: "",
  type: "JSON",
  params: {},
  primaryKey: false,
  autoId: false,
  partitionKey: false,
  clusteringKey: false,
  nullable: false,
  computed: false,
};

/** The values of one field in Milvus' messages. */
export interface FieldData {
  readonly type: string;
  readonly field_name: string;
  readonly is_dynamic?: boolean;
  /** Of a field that is nullable or has a default: which rows have a value. */
  readonly valid_data?: readonly boolean[];
  readonly scalars?: Readonly<Record<string, unknown>>;
  readonly vectors?: Readonly<Record<string, unknown>>;
  readonly struct_arrays?: { readonly fields: readonly FieldData[] };
}

interface List {
  readonly data: readonly unknown[];
}

/** Reads a column of a response. */
export function fromWire(field: FieldEntry, data: FieldData): Value[] {
  const values = isVector(field.type) ? vectors(field, data.vectors) : scalars(field, data);
  const valid = data.valid_data ?? [];
  if (valid.length === 0) return values;
  // The dynamic field is nullable if it was enabled later, but never in a new collection.
  const none = field.name === DYNAMIC_FIELD ? Buffer.from("{}") : null;
  // Some versions send a placeholder for null, others send nothing.
  if (values.length === valid.length) return values.map((value, i) => (valid[i] ? value : none));
  let next = 0;
  return valid.map((there) => (there ? values[next++]! : none));
}

/** Writes a column for a request to Milvus. */
export function toWire(field: FieldEntry, values: readonly Value[]): FieldData {
  const there = field.nullable ? values.filter((value) => value !== null) : values;
  return {
    type: field.type,
    field_name: field.name,
    ...(field.name === DYNAMIC_FIELD ? { is_dynamic: true } : {}),
    ...(field.nullable || field.default !== undefined
      ? { valid_data: values.map((value) => value !== null) }
      : {}),
    ...(isVector(field.type)
      ? { vectors: vectorField(field, there as Uint8Array[]) }
      : { scalars: scalarField(field, there) }),
  };
}

function scalars({ type, elementType }: FieldEntry, data: FieldData): Value[] {
  if (type !== ARRAY) return decode(type, data.scalars);
  const arrays = (data.scalars?.array_data as List | undefined)?.data ?? [];
  return arrays.map((array) => decode(elementType!, array as Readonly<Record<string, unknown>>));
}

function decode(type: string, from: Readonly<Record<string, unknown>> | undefined): Value[] {
  const { wire, big } = scalarOf(type);
  const data = ((from?.[wire] as List | undefined)?.data ?? []) as Value[];
  return big ? data.map((value) => BigInt(value as string)) : data;
}

function scalarField({ type, elementType }: FieldEntry, values: readonly Value[]): Record<string, unknown> {
  if (type !== ARRAY) return encode(type, values);
  const data = values.map((array) => encode(elementType!, array as readonly Value[]));
  return { array_data: { data, element_type: elementType } };
}

function encode(type: string, values: readonly Value[]): Record<string, unknown> {
  const { wire, big } = scalarOf(type);
  return { [wire]: { data: big ? values.map(String) : values } };
}

function vectors(field: FieldEntry, from: FieldData["vectors"]): Uint8Array[] {
  if (field.type === VECTOR_ARRAY) {
    const rows = ((from?.vector_array as List | undefined)?.data ?? []) as FieldData["vectors"][];
    return rows.map((row) => Buffer.concat(vectors({ ...field, type: field.elementType! }, row)));
  }
  if (field.type === SPARSE)
    return (from?.sparse_float_vector as { contents: Uint8Array[] } | undefined)?.contents ?? [];
  const { wire } = VECTORS[field.type]!;
  const sent = from?.[wire];
  if (!sent) return [];
  const bytes = wire === "float_vector" ? (sent as { data: Uint8Array }).data : (sent as Uint8Array);
  const each = vectorBytes(field);
  if (bytes.length % each !== 0) throw new Error(`Milvus sent vectors of ${field.name} of another length`);
  return Array.from({ length: bytes.length / each }, (_, i) => bytes.subarray(i * each, (i + 1) * each));
}

function vectorField(field: FieldEntry, values: readonly Uint8Array[]): Record<string, unknown> {
  if (field.type === SPARSE) {
    const dim = Math.max(1, ...values.map(sparseDimension));
    return { dim, sparse_float_vector: { contents: values, dim } };
  }
  const dim = Number(field.params.dim);
  if (field.type === VECTOR_ARRAY) {
    const data = values.map((row) => vectorField({ ...field, type: field.elementType! }, [row]));
    return { dim, vector_array: { dim, data, element_type: field.elementType } };
  }
  const { wire } = VECTORS[field.type]!;
  const all = Buffer.concat(values);
  return { dim, [wire]: wire === "float_vector" ? { data: all } : all };
}

function sparseDimension(vector: Uint8Array): number {
  const view = new DataView(vector.buffer, vector.byteOffset, vector.length);
  let most = 0;
  for (let i = 0; i < vector.length; i += 8) most = Math.max(most, view.getUint32(i, true) + 1);
  return most;
}

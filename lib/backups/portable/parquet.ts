import type { SchemaElement } from "hyparquet" with { "resolution-mode": "import" };
import type { FieldEntry } from "../manifest";
import type { Page } from "./page";
import { ARRAY, scalarOf, SPARSE, VECTOR_ARRAY, vectorBytes, VECTORS, type Value } from "./types";

/** By default, a decoder drops a leading U+FEFF. */
const utf8 = new TextDecoder("utf-8", { ignoreBOM: true });

/** Writes a Parquet file, with one row group for each page. Reads the next page only when somebody has taken the bytes of the last one. */
export async function* writeParquet(
  fields: readonly FieldEntry[],
  pages: AsyncIterable<Page>,
): AsyncGenerator<Uint8Array> {
  const { ByteWriter, ParquetWriter } = await import("hyparquet-writer");
  const buffer = new ByteWriter();
  // Compression doesn't make vectors smaller, and their minimum and maximum mean nothing.
  const options = { codec: "UNCOMPRESSED", statistics: false, createdBy: "milvus-onprem" } as const;
  const writer = new ParquetWriter({ writer: buffer, schema: schemaOf(fields), ...options });
  const taken = (): Uint8Array => {
    const bytes = buffer.getBytes().slice();
    buffer.index = 0;
    return bytes;
  };
  for await (const { rows, columns } of pages) {
    const columnData = fields.map(({ name }, i) => ({
      name,
      data: columns[i]! as Value[],
      encoding: "PLAIN" as const,
      offsetIndex: false,
    }));
    await writer.write({ columnData, rowGroupSize: rows });
    yield taken();
  }
  await writer.finish();
  yield taken();
}

/** Reads a file, one row group at a time. Throws if it isn't a Parquet file, or has other fields. */
export async function* readParquet(fields: readonly FieldEntry[], file: Uint8Array): AsyncGenerator<Page> {
  const { parquetMetadata, parquetRead } = await import("hyparquet");
  const bytes = bufferOf(file);
  const metadata = parquetMetadata(bytes);
  const wanted = fields.map(({ name }) => name);
  let rowStart = 0;
  for (const group of metadata.row_groups) {
    const rows = Number(group.num_rows);
    const columns = new Map<string, Value[]>(wanted.map((name) => [name, []]));
    await parquetRead({
      file: bytes,
      metadata,
      columns: wanted,
      rowStart,
      rowEnd: rowStart + rows,
      utf8: false,
      parsers: { stringFromBytes: (text) => text && utf8.decode(text) },
      onChunk: ({ columnName, columnData }) => {
        const column = columns.get(columnName)!;
        for (const value of columnData as ArrayLike<Value> & Iterable<Value>) column.push(value ?? null);
      },
    });
    rowStart += rows;
    yield { rows, columns: wanted.map((name) => whole(name, columns.get(name)!, rows)) };
  }
}

/** The library needs a buffer with nothing else in it. Most files already have one. */
function bufferOf({ buffer, byteOffset, length }: Uint8Array): ArrayBuffer {
  const alone = byteOffset === 0 && length === buffer.byteLength;
  return (alone ? buffer : buffer.slice(byteOffset, byteOffset + length)) as ArrayBuffer;
}

function whole(name: string, values: Value[], rows: number): Value[] {
  if (values.length === rows) return values;
  throw new Error(`column ${name} has ${values.length} values for ${rows} rows`);
}

function schemaOf(fields: readonly FieldEntry[]): SchemaElement[] {
  return [{ name: "rows", num_children: fields.length }, ...fields.flatMap(elements)];
}

function elements(field: FieldEntry): SchemaElement[] {
  const { name, type, nullable, elementType } = field;
  const repetition_type = nullable ? "OPTIONAL" : "REQUIRED";
  if (type === ARRAY) {
    return [
      { name, repetition_type, converted_type: "LIST", num_children: 1 },
      { name: "list", repetition_type: "REPEATED", num_children: 1 },
      { name: "element", repetition_type: "REQUIRED", ...scalarOf(elementType!).file },
    ];
  }
  if (type === SPARSE || type === VECTOR_ARRAY) return [{ name, repetition_type, type: "BYTE_ARRAY" }];
  if (type in VECTORS) {
    return [{ name, repetition_type, type: "FIXED_LEN_BYTE_ARRAY", type_length: vectorBytes(field) }];
  }
  return [{ name, repetition_type, ...scalarOf(type).file }];
}

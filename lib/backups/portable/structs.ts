import type { FieldEntry } from "../manifest";
import { toWire, type FieldData, type Value } from "./types";

/** Each field of an array of structs is a column, named `struct[field]` as in Milvus' indexes. */
export function structColumn(struct: string, field: string): string {
  return `${struct}[${memberName(field)}]`;
}

/** A field's name without its struct. */
export function memberName(column: string): string {
  return /\[(.+)\]$/.exec(column)?.[1] ?? column;
}

/** The columns of a response, with one for each field of a struct. */
export function flattenStructs(sent: readonly FieldData[]): FieldData[] {
  return sent.flatMap(
    (data) =>
      data.struct_arrays?.fields.map((f) => ({
        ...f,
        field_name: structColumn(data.field_name, f.field_name),
      })) ?? data,
  );
}

/** The columns of an insert request. */
export function fieldsData(
  fields: readonly FieldEntry[],
  columns: readonly (readonly Value[])[],
): FieldData[] {
  const of = (struct?: string): FieldData[] =>
    fields.flatMap((field, i) =>
      field.struct === struct ? toWire({ ...field, name: memberName(field.name) }, columns[i]!) : [],
    );
  const structs = [...new Set(fields.flatMap(({ struct }) => struct ?? []))];
  return [
    ...of(),
    ...structs.map((name) => ({
      type: "ArrayOfStruct",
      field_name: name,
      struct_arrays: { fields: of(name) },
    })),
  ];
}

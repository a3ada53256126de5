import * as z from "zod";

/** A Go slice in JSON. encoding/json writes an empty one as [] or null, or omits it. */
export function slice<T extends z.ZodType>(item: T): z.ZodType<z.output<T>[]> {
  return z
    .array(item)
    .nullish()
    .transform((items) => items ?? []);
}

/** No row is lost or duplicated when an answer gets lost. */
import { type Destination, insertPage } from "../../../lib/backups/portable/fill";
import { Broken, callsTo, field, refusal } from "./fake-server";

const PAGE = {
  rows: 2,
  columns: [
    [1n, 2n],
    ["a", "b"],
  ],
};

/** Which methods are called, and with which fields, if Milvus gives these answers. */
async function asked(
  answers: (object | Error)[],
  autoId = false,
  newKeys = autoId,
): Promise<{ methods: string[]; sent: string[] }> {
  const methods: string[] = [];
  const sent: string[] = [];
  const handle = (method: string) => (request: { fields_data: { field_name: string }[] }) => {
    methods.push(method);
    sent.push(request.fields_data.map(({ field_name }) => field_name).join());
    const next = answers.shift()!;
    if (next instanceof Error) throw next;
    return next;
  };
  const calls = callsTo({
    Delete: ({ expr }: { expr: string }) => (methods.push(`Delete ${expr}`), {}),
    Insert: handle("Insert") as never,
    Upsert: handle("Upsert") as never,
  });
  const fields = [field("id", "Int64", { primaryKey: true, autoId }), field("text", "VarChar")];
  const to: Destination = { database: "default", name: "c", partition: "p", fields, newKeys };
  await insertPage(calls, to, PAGE);
  return { methods, sent };
}

test("sends rows again if Milvus didn't take them", async () => {
  const { methods } = await asked([refusal("RateLimit", "later"), {}]);
  expect(methods).toEqual(["Insert", "Insert"]);
});

test("replaces rows that Milvus may already have", async () => {
  const { methods } = await asked([new Broken("14 UNAVAILABLE: gone"), refusal("RateLimit", "later"), {}]);
  expect(methods).toEqual(["Insert", "Upsert", "Upsert"]);
});

test("doesn't send keys that Milvus generates, and sends such rows only once", async () => {
  expect((await asked([{}], true)).sent).toEqual(["text"]);
  await expect(asked([new Broken("14 UNAVAILABLE: gone")], true)).rejects.toThrow(
    "write 2 rows to default/c: 14 UNAVAILABLE: gone",
  );
});

test("doesn't send rows again that Milvus will never take", async () => {
  await expect(asked([refusal("IllegalArgument", "no such field")])).rejects.toThrow("no such field");
});

test("replaces rows with kept generated keys without an upsert, which would generate new ones", async () => {
  expect(await asked([new Broken("14 UNAVAILABLE: gone"), {}], true, false)).toEqual({
    methods: ["Insert", "Delete (id in [1,2])", "Insert"],
    sent: ["id,text", "id,text"],
  });
});

test("notices an error that has only a number, as those of Milvus Lite", async () => {
  const status = { error_code: "Success", code: 1100, reason: "bad row" };
  await expect(asked([{ status }])).rejects.toThrow("bad row");
});

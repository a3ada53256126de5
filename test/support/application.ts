import { run } from "../../lab/run";
import { pythonWithPymilvus } from "./pymilvus";

const program = `
import json, sys
from pymilvus import connections, db, utility, Collection
o = json.load(sys.stdin)
host, port = o["endpoint"].rsplit(":", 1)
tls = {"secure": True, "server_pem_path": o["caFile"], "server_name": host} if "caFile" in o else {}
connections.connect(host=host, port=port, user=o["user"], password=o["password"], db_name=o["database"], timeout=10, **tls)
name = o["collection"]
c = lambda: Collection(name)
row = lambda i: {"id": i, "title": f"row {i}", "embedding": [float(i)] * 4}
def search():
    [hits] = c().search([[2.1] * 4], "embedding", {"metric_type": "L2"}, limit=1, output_fields=["title"], consistency_level="Strong")
    assert [hit.entity.get("title") for hit in hits] == ["row 2"]
calls = {
    "insert": lambda: c().insert([row(i) for i in range(1, 5)]),
    "upsert": lambda: c().upsert([row(3)]),
    "delete": lambda: c().delete("id in [4]"),
    "search": search,
    "query": lambda: c().query("id > 0"),
    "release": lambda: c().release(),
    "drop": lambda: utility.drop_collection(name),
    "create collection": lambda: Collection("mine", c().schema),
    "create database": lambda: db.create_database("mine"),
    "create user": lambda: utility.create_user("mine", "password"),
}
def is_allowed(call):
    try: call()
    except Exception as error:
        if "permission deny" not in str(error): raise
        return False
    return True
print(json.dumps([what for what, call in calls.items() if is_allowed(call)]))
`;

export const READ = ["search", "query"];
export const READ_WRITE = ["insert", "upsert", "delete", ...READ];

/** What a pymilvus application may do with a collection like that of examples/databases. A writer leaves three rows. Any error but a denial throws. */
export async function allowedCalls(
  login: Record<"endpoint" | "user" | "password" | "database" | "collection", string> & { caFile?: string },
): Promise<string[]> {
  const options = { input: JSON.stringify(login), timeoutMs: 120_000 };
  return JSON.parse(await run(await pythonWithPymilvus(), ["-c", program], options)) as string[];
}

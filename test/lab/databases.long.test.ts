/** examples/databases on the lab's VMs, with client TLS and the real cdktf. The tests build on each other. */
import { writeFileSync } from "node:fs";
import { Lab } from "../../lab";
import { dataCentre, type DataCentre } from "../../tools/data-centre";
import { allowedCalls, READ_WRITE } from "../support/application";
import { addToInventory, ENDING, Example } from "../support/example";
import { onPeer } from "../support/peers";

jest.setTimeout(15 * 60_000);

const NAME = "databases";

describe("examples/databases", () => {
  let centre: DataCentre;
  let example: Example;

  beforeAll(async () => {
    await Lab.remove(NAME); // from an interrupted run
    centre = await dataCentre({ name: NAME, milvus: ["2.3.5"] });
    addToInventory(centre, ENDING);
    example = Example.copy("databases", NAME, centre.env);
  });
  afterAll(() => Lab.remove(NAME));

  async function allowed(database: string, collection: string): Promise<string[]> {
    const caFile = `${centre.inventory}.crt`;
    writeFileSync(caFile, await example.output("caCertPem"));
    const [endpoint, password] = [await example.output("endpoint"), await example.output("password")];
    return allowedCalls({ endpoint, user: "api", password, caFile, database, collection });
  }

  test("one deploy creates the cluster and its contents, and the next plan is empty", async () => {
    const { output } = await example.deploy();
    expect(output).toContain("Apply complete! Resources: 9 added");
    expect(await allowed("search", "docs")).toEqual(READ_WRITE);
    expect(await example.plan()).toEqual({ code: 0, output: expect.not.stringContaining("unreachable") });
    const logs = await Promise.all(
      [1, 2, 3].map((n) => onPeer(centre.lab, n, "docker logs milvus-onprem 2>&1")),
    );
    expect([output, ...logs].join()).not.toContain(await example.output("password"));
  });

  test("another stack adds a collection, on which the user may do nothing", async () => {
    example.edit("{ MilvusCluster,", "{ Collection, MilvusCluster,");
    const fields =
      'id: { type: "Int64", primaryKey: true }, title: { type: "VarChar", maxLength: 9 }, embedding: { type: "FloatVector", dimension: 4 }';
    const props = `database: { cluster, name: "default" }, fields: { ${fields} }, loaded: false, deletionProtection`;
    example.edit(
      "app.synth();",
      `new Collection(new TerraformStack(app, "team"), "docs", { ${props} });\napp.synth();`,
    );
    expect((await example.deploy("*")).output).toContain("Apply complete! Resources: 1 added");
    expect(await allowed("default", "docs")).toEqual([]);
  });

  test("a collection is renamed and gets a second replica, while the cluster's token is rotated", async () => {
    example.edit('addCollection("docs", {', 'addCollection("articles", { formerName: "docs", replicas: 2,');
    example.edit("...settings,", "...settings, tokenGeneration: 2,");
    const { code, output } = await example.deploy("*");
    expect({ code, output }).toEqual({
      code: 0,
      output: expect.stringContaining("change replicas from 1 to 2 (searches stop"),
    });
    expect(output).not.toMatch(/[1-9] destroyed/);
    expect(await allowed("search", "articles")).toEqual(READ_WRITE);
    expect((await example.plan()).code).toBe(0);
  });

  test("one destroy removes the contents, and then the cluster", async () => {
    expect((await example.destroy("*")).output).toContain("Destroy complete! Resources: 9 destroyed");
    expect(await onPeer(centre.lab, 1, "docker ps --quiet")).toBe("");
  });
});

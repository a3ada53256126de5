import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { run } from "../../../lab/run";
import { ROOT } from "../../../tools/exec";
import {
  commonJs,
  consumer,
  execute,
  forCdktn,
  pack,
  PROGRAM,
  programIn,
  type Packed,
} from "../../support/consumer";

// A program takes a second or two, a compiler up to twenty; a busy machine takes several times as long.
jest.setTimeout(180_000);

const CDKS = ["cdktf", "cdktn"];
const OWN = "node_modules/cdktf-milvus-onprem";
const NEEDED = ["constructs", "croner", "zod"];
let packed: Packed;
let folder: string;

beforeAll(async () => {
  packed = await pack();
  folder = await consumer(packed, [...CDKS, ...NEEDED, "@types/node"]);
});

describe("the tarball", () => {
  it("has the built files, and the licences of bundled packages", () => {
    const outside = packed.files.filter(
      (file) => !/^dist\/(constructs|cdktn|lib)\/.*\.(js|d\.ts|json)$/.test(file),
    );
    expect(outside.sort()).toEqual([
      "LICENSE",
      "README.md",
      "dist/THIRD-PARTY-LICENSES.txt",
      "dist/milvus-onprem",
      "dist/milvus-onprem.gz",
      "dist/package.json",
      "dist/terraform-provider-milvus",
      "dist/terraform-provider-milvus.zip",
      "package.json",
    ]);
    const licences = readFileSync(join(folder, OWN, "dist/THIRD-PARTY-LICENSES.txt"), "utf8");
    expect(licences).toMatch(/^ssh2 \d.*\n\nCopyright Brian White/m);
    expect(licences).toMatch(/^rapidoc \d/m);
  });

  it("needs two packages and a CDK, and has no install scripts", () => {
    const { dependencies, peerDependencies, peerDependenciesMeta, scripts } = JSON.parse(
      readFileSync(join(folder, OWN, "package.json"), "utf8"),
    ) as Record<string, object>;
    expect(Object.keys(dependencies!)).toEqual(["croner", "zod"]);
    // Not cdktn: npm also checks what an optional peer needs, and cdktn refuses newer versions of constructs.
    expect(Object.keys(peerDependencies!)).toEqual(["cdktf", "constructs"]);
    expect(peerDependenciesMeta).toEqual({ cdktf: { optional: true }, cdktn: { optional: true } });
    expect(Object.keys(scripts!).filter((name) => /install/.test(name))).toEqual([]);
  });
});

describe("a program", () => {
  const cdktn = forCdktn(PROGRAM);
  const programs = {
    "cdktf.js": commonJs(PROGRAM),
    "cdktf.mjs": PROGRAM,
    "cdktn.js": commonJs(cdktn),
    "cdktn.mjs": cdktn,
  };

  it("makes the same Terraform with each CDK, as CommonJS and as ES modules", async () => {
    const outputs: string[] = [];
    for (const [file, program] of Object.entries(programs))
      outputs.push(await execute(folder, file, program));
    expect(new Set(outputs).size).toBe(1);
    const [blue, green] = JSON.parse(outputs[0]!) as { resource: Record<string, object> }[];
    expect(Object.keys(blue!.resource.null_resource!)).toEqual(["vectors_smoke_44DE2DC1"]);
    expect(green).toEqual(blue);
    for (const stack of ["blue", "green"])
      expect(readdirSync(join(folder, "cdktf.out/stacks", stack))).toEqual(
        expect.arrayContaining([".terraform.lock.hcl", "bin", "terraform.d"]),
      );
  });

  it("in the README runs unchanged, and is the same as in docs/getting-started/first-cluster.md", async () => {
    const program = programIn("README.md");
    await execute(folder, "readme.mjs", program);
    expect(programIn("docs/getting-started/first-cluster.md")).toBe(program);
  });

  it.each([
    ["cdktn", "cdktf-milvus-onprem"],
    ["cdktf", "cdktf-milvus-onprem/cdktn"],
  ])("with %s can't import %s", async (cdk, wrong) => {
    const mixed = PROGRAM.replace('"cdktf"', `"${cdk}"`).replace('"cdktf-milvus-onprem"', `"${wrong}"`);
    const right = cdk === "cdktf" ? "cdktf-milvus-onprem" : "cdktf-milvus-onprem/cdktn";
    await expect(execute(folder, "mixed.mjs", mixed)).rejects.toThrow(
      new RegExp(
        `mixes two CDKs: blue is built with "${cdk}", but .* comes from "${wrong}", .* import it from "${right}"`,
      ),
    );
  });

  it("can still import files by the paths of the first releases", async () => {
    const paths = ["dist/constructs", "dist/constructs/peer", "dist/constructs/peer.js", "package.json"];
    const program = paths.map((path) => `require("cdktf-milvus-onprem/${path}");`).join("\n");
    await expect(execute(folder, "paths.js", program)).resolves.toBe("");
  });

  it("gets an error that says what to install or import if the CDK is missing", async () => {
    const alone = await consumer(packed, ["cdktn", ...NEEDED]);
    const program = 'import("cdktf-milvus-onprem").catch((error) => console.log(error.message));';
    expect(await execute(alone, "wrong.mjs", program)).toContain(
      'needs the package "cdktf", which can\'t be loaded; install it, or import "cdktf-milvus-onprem/cdktn"',
    );
  });

  it.each([
    ["typescript-5.0", "commonjs", "node"],
    ["typescript-newest", "nodenext", "nodenext"],
  ])(
    "compiles with %s in strict mode, with all declarations checked",
    async (compiler, module, resolution) => {
      writeFileSync(join(folder, "cdktf.ts"), PROGRAM);
      writeFileSync(join(folder, "cdktn.ts"), cdktn);
      writeFileSync(join(folder, "readme.ts"), programIn("README.md"));
      const tsc = join(ROOT, "node_modules", compiler, "bin/tsc");
      const options = [
        "--strict",
        "--noEmit",
        "--target",
        "es2022",
        "--lib",
        "es2022",
        "--types",
        "node",
        "--module",
        module,
      ];
      const args = [tsc, ...options, "--moduleResolution", resolution, "cdktf.ts", "cdktn.ts", "readme.ts"];
      await run(process.execPath, args, { cwd: folder, timeoutMs: 170_000 });
    },
  );
});

import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { run } from "../../../lab/run";
import { pack, PROGRAM, type Packed } from "../../support/consumer";

jest.setTimeout(900_000);

const PACKAGES = ["cdktf@0.21.0", "constructs@10.7.2"];
/** How each installs a tarball, and how it runs a program: Yarn has no node_modules, and allows only what a package declares. */
const INSTALLERS: Record<string, { install: string[]; node?: string[] }> = {
  npm: { install: ["npm", "install"] },
  pnpm: { install: ["npx", "--yes", "pnpm@10", "add"] },
  "yarn 4": {
    install: ["npx", "--yes", "@yarnpkg/cli-dist@4", "add"],
    node: ["npx", "--yes", "@yarnpkg/cli-dist@4", "node"],
  },
};

describe("the packed package", () => {
  let packed: Packed;
  beforeAll(async () => {
    packed = await pack();
  });

  it.each(Object.entries(INSTALLERS))(
    "installs and runs with %s",
    async (_, { install, node = ["node"] }) => {
      const cwd = mkdtempSync(join(tmpdir(), "installed-"));
      writeFileSync(join(cwd, "package.json"), JSON.stringify({ name: "program", private: true }));
      writeFileSync(join(cwd, "yarn.lock"), ""); // else Yarn looks for a project further up
      writeFileSync(join(cwd, "main.mjs"), PROGRAM);
      const [command, ...args] = [...install, `cdktf-milvus-onprem@file:${packed.tarball}`, ...PACKAGES];
      await run(command!, args, { cwd, timeoutMs: 400_000 });
      const [program, ...options] = [...node, "main.mjs"];
      expect(await run(program!, options, { cwd, timeoutMs: 170_000 })).toContain("vectors_smoke_44DE2DC1");
    },
  );
});

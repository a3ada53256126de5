import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { ROOT } from "../../../tools/exec";
import { debianProgram } from "../../support/debian-program";

// Only long tests run the Milvus stand-in, so nothing else would find an undefined name in it.
test("pyflakes finds nothing in the lab's Python code", () => {
  const PYTHONPATH = join(debianProgram("python3-pyflakes"), "../../lib/python3/dist-packages");
  const options = { env: { ...process.env, PYTHONPATH }, encoding: "utf8", timeout: 60_000 } as const;
  const { status, stdout, stderr } = spawnSync("python3", ["-m", "pyflakes", join(ROOT, "lab")], options);
  expect([stdout + stderr, status]).toEqual(["", 0]);
}, 180_000);

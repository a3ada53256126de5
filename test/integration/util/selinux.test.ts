/** Without SELinux, a label is an extended attribute that root may set. No policy is enforced here. */
import { execFileSync, spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { labelForHost } from "../../../lib/util/selinux";
import { temporaryDir } from "../../unit/daemon/support";

const dir = temporaryDir();
const labelOf = (path: string): string => String(spawnSync("stat", ["-c", "%C", path]).stdout).trim();

function file(): string {
  writeFileSync(join(dir.path(), "nftables.conf"), "");
  return join(dir.path(), "nftables.conf");
}

(process.getuid?.() === 0 ? test : test.skip)(
  "a file with the containers' type gets the host's",
  async () => {
    const path = file();
    execFileSync("chcon", ["system_u:object_r:container_file_t:s0", path]);
    await labelForHost(path);
    expect(labelOf(path)).toBe("system_u:object_r:etc_t:s0");
  },
);

test("any other file is left alone", async () => {
  const path = file();
  const before = labelOf(path);
  await labelForHost(path);
  expect(labelOf(path)).toBe(before);
});

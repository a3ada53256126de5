import { Readable } from "node:stream";
import { Host } from "../../../lib/host";
import { ED25519 } from "../../unit/host/ssh-server";
import { failure, localHost, type LocalHost } from "../../unit/host/support";

let local: LocalHost | undefined;
afterEach(() => local?.stop());

const TEXT = String.raw`it's "$HOME" \\ \' \n \c \0101 !! %s ` + "`id` ü\n\ttwo\n";
const SCRIPT = `cat <<'END'\n${TEXT}END\necho "$LC_ALL $# $(cat)"\nexit 3`;

describe.each(["sh", "bash", "tcsh", "fish"])("with the login shell %s", (shell) => {
  test.each(["root", "ops"])("a script of %s arrives unchanged, with its input", async (user) => {
    local = await localHost({ shell, user });
    local.program("sudo", 'shift 2; exec "$@"');
    expect(await local.host.run(SCRIPT, { input: "in" })).toEqual({
      code: 3,
      stdout: `${TEXT}C 0 in\n`,
      stderr: "",
    });
  });
});

/** The lab's tests use the real sudo. */
describe("a sudo password", () => {
  const PASSWORD = "pass word'1";

  test.each([
    ["asks for it", `IFS= read -r p; [ "$p" = "${PASSWORD}" ] || exit 1`],
    ["doesn't ask for it", ":"],
  ])("reaches neither the script nor a command line if sudo %s", async (_, reads) => {
    local = await localHost({
      user: "ops",
      sudoPassword: PASSWORD,
      programs: { sudo: `${reads}\nshift 4; exec "$@"` },
    });
    for (const input of ["one\ntwo", Readable.from(["one\n", Buffer.from("two")])])
      expect((await local.host.run("cat", { input })).stdout).toBe("one\ntwo");
    expect((await local.host.run("cat")).stdout).toBe("");
    expect(local.server.commands.join()).not.toContain("word");
  });

  test("is tried only once if it is wrong", async () => {
    local = await localHost({ programs: { sudo: 'echo "attempts: $(wc -l)" >&2; exit 1' } });
    const login = { host: "127.0.0.1", port: local.server.port, user: "ops", privateKey: ED25519.private };
    const error = await failure(Host.connect({ ...login, sudoPassword: "wrong" }));
    expect(error).toMatchObject({ kind: "sudo", why: "sudo -S: attempts: 1" });
  });
});

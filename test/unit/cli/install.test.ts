/** `install` over real SSH on loopback with a fake Docker, and the images that `bundle` packs. */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { imagesOf } from "../../../lib/cli/commands/bundle";
import { main } from "../../../lib/cli/main";
import { hostWrapper, placeCommand } from "../../../lib/host";
import { DAEMON_IMAGE } from "../../../lib/cluster/defaults";
import { fakeDocker } from "../host/fake-docker";
import { ED25519 } from "../host/ssh-server";
import { localHost, type LocalHost } from "../host/support";

let local: LocalHost;
let key: string;
let said: string[];
beforeEach(async () => {
  local = await localHost();
  fakeDocker(local);
  key = join(local.dir, "key");
  writeFileSync(key, ED25519.private, { mode: 0o600 });
  said = [];
  jest.spyOn(console, "log").mockImplementation((text: string) => void said.push(text));
  jest.spyOn(process.stderr, "write").mockImplementation((text) => Boolean(said.push(String(text))));
});
afterEach(async () => {
  jest.restoreAllMocks();
  process.exitCode = 0;
  await local.stop();
});

const COMMAND = "usr/local/bin/milvus-onprem";
const install = (...more: string[]): Promise<number> =>
  main(["install", `root@127.0.0.1:${local.server.port}`, "--identity-file", key, ...more]);

test("install puts the command on a VM that has the image", async () => {
  writeFileSync(join(local.dir, `image-${DAEMON_IMAGE.replace(/[/:]/g, "_")}`), "sha256:1\n");
  expect(await install()).toBe(0);
  expect(readFileSync(join(local.dir, COMMAND), "utf8").replaceAll(local.dir, "")).toBe(
    hostWrapper(DAEMON_IMAGE),
  );
  expect(said.join("\n")).toMatch(/milvus-onprem is installed \(image present\)\n.*milvus-onprem init/);
});

test("install sends an archive, and changes no command if the archive lacks the image", async () => {
  const archive = join(local.dir, "all.tar");
  writeFileSync(archive, "images");
  expect(await install("--archive", archive, "--image", "example/daemon:1")).toBe(0);
  expect(said.join("\n")).toContain("(image sent)");
  expect(await install("--archive", archive, "--image", "example/other:1")).toBe(1);
  expect(said.join("\n")).toMatch(/error: .*the archive does not hold example\/other:1/);
  expect(readFileSync(join(local.dir, COMMAND), "utf8")).toContain("example/daemon:1");
});

test("install refuses a target that is not user@host", async () => {
  expect(await main(["install", "not a vm"])).toBe(2);
  expect(existsSync(join(local.dir, COMMAND))).toBe(false);
});

test.each([
  ["v2.3.5", true],
  ["v2.6.11", false],
])("a bundle of %s has every image that its cluster may need", (milvusVersion, withPulsar) => {
  const images = imagesOf({ milvusVersion }, DAEMON_IMAGE);
  for (const part of [DAEMON_IMAGE, `milvusdb/milvus:${milvusVersion}`, "etcd", "nginx", "milvus-backup"])
    expect(images.filter((image) => image.includes(part)).length).toBeGreaterThan(0);
  expect(images.some((image) => image.includes("pulsar"))).toBe(withPulsar);
  expect(new Set(images).size).toBe(images.length);
});

test("a bundle for a private registry only has images from there", () => {
  const images = imagesOf(
    { milvusVersion: "v2.3.5", registry: "registry.example" },
    `registry.example/${DAEMON_IMAGE}`,
  );
  expect(images.filter((image) => !image.startsWith("registry.example/"))).toEqual([]);
});

test("a bundle for an upgrade has the version in between, and the old message queue", () => {
  const images = imagesOf({ milvusVersion: "v3.0.5", from: "v2.5.27" }, DAEMON_IMAGE);
  const milvus = images.flatMap((image) => /^milvusdb\/milvus:(.*)/.exec(image)?.[1] ?? []);
  expect(milvus.sort()).toEqual(["v2.5.27", "v2.6.27", "v3.0.5"]);
  expect(images).toContainEqual(expect.stringContaining("pulsar"));
});

test("a bundle for Milvus 2.6 has Pulsar on request", () => {
  const images = imagesOf({ milvusVersion: "v2.6.27", pulsar: true }, DAEMON_IMAGE);
  expect(images).toContainEqual(expect.stringContaining("pulsar"));
});

test("the command has a link in /usr/bin, where RHEL's sudo finds it", async () => {
  await placeCommand(local.host, DAEMON_IMAGE);
  expect(readFileSync(join(local.dir, "usr/bin/milvus-onprem"), "utf8")).toContain(DAEMON_IMAGE);
});

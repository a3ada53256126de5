import { copyFileSync, existsSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync, gzipSync } from "node:zlib";
import { ensureImage, missingParts, updateOwnImage } from "../../../lib/host";
import { DOCKERFILE } from "../../../lib/host/dockerfile";
import { buildOwnImage, isOwnImage } from "../../../lib/host/own-image";
import type { ownProgram } from "../../../lib/host/own-program";
import { DAEMON_IMAGE } from "../../../lib/cluster/defaults";
import { fakeDocker, type FakeDocker } from "./fake-docker";
import { failure, localHost, type LocalHost } from "./support";

// Otherwise, these tests would need a build.
jest.mock("../../../lib/host/own-program", () => ({
  ...jest.requireActual<object>("../../../lib/host/own-program"),
  ownProgram: jest.fn(() => mockProgram),
}));
const mockProgram = gzipSync("#!/usr/bin/env node\n");
const actual = jest.requireActual<{ ownProgram: typeof ownProgram }>("../../../lib/host/own-program");

let local: LocalHost;
let docker: FakeDocker;
beforeEach(async () => {
  local = await localHost();
  docker = fakeDocker(local);
});
afterEach(() => local.stop());

const at = (name: string): string => join(local.dir, name);
const fileOf = (image: string): string => at(`image-${image.replace(/[/:@]/g, "_")}`);

test("builds the daemon's image on the VM from public images and this release's program, once", async () => {
  expect(await ensureImage(local.host, { reference: DAEMON_IMAGE })).toEqual({
    how: "made",
    id: "sha256:made",
  });
  expect(docker.changes()).toEqual(["pull", "pull", "build"]);
  expect(docker.log().filter((line) => line.startsWith("pull "))).toEqual([
    "pull --quiet node:24-trixie-slim",
    expect.stringMatching(/^pull --quiet docker:[\d.]+-cli$/),
  ]);
  expect(readFileSync(at("built/Dockerfile"), "utf8").replaceAll(local.dir, "")).toBe(DOCKERFILE);
  expect(readFileSync(at("built/milvus-onprem"), "utf8")).toBe("#!/usr/bin/env node\n");
  expect(statSync(at("built/milvus-onprem")).mode & 0o777).toBe(0o755);
  expect((await ensureImage(local.host, { reference: DAEMON_IMAGE })).how).toBe("present");
  expect(docker.changes()).toEqual([]);
});

describe("another build of the same version", () => {
  const missing = (image = DAEMON_IMAGE): Promise<string[]> =>
    missingParts(local.host, { image, dataRoot: local.dir });
  const OUTDATED = "this package's build of the daemon";

  beforeEach(async () => {
    await buildOwnImage(local.host, { reference: DAEMON_IMAGE, program: gzipSync("older") });
    copyFileSync(at("image-build"), at("container-build"));
    docker.changes();
  });

  test("is replaced in the image without a pull, once", async () => {
    expect(await updateOwnImage(local.host, DAEMON_IMAGE)).toBe(true);
    expect(docker.changes()).toEqual(["build"]);
    expect(readFileSync(at("built/Dockerfile"), "utf8")).toMatch(`FROM ${DAEMON_IMAGE}\nCOPY milvus-onprem `);
    expect(readFileSync(at("built/milvus-onprem"), "utf8")).toBe("#!/usr/bin/env node\n");
    expect(await updateOwnImage(local.host, DAEMON_IMAGE)).toBe(false);
  });

  test("is reported until the daemon's container has this build", async () => {
    await updateOwnImage(local.host, DAEMON_IMAGE);
    expect(await missing()).toContain(OUTDATED);
    copyFileSync(at("image-build"), at("container-build"));
    expect(await missing()).not.toContain(OUTDATED);
  });

  test("is left alone in an image with another tag", async () => {
    expect(await updateOwnImage(local.host, "milvus-onprem:pinned")).toBe(false);
    expect(await missing("milvus-onprem:pinned")).not.toContain(OUTDATED);
  });
});

describe("the daemon's image in another registry", () => {
  const reference = `198.18.0.2:5000/mirror/${DAEMON_IMAGE}`;

  test("is pulled", async () => {
    expect((await ensureImage(local.host, { reference })).how).toBe("pulled");
    expect(docker.changes()).toEqual(["pull"]);
  });

  test("is built from that registry's base images if the registry lacks it", async () => {
    writeFileSync(`${fileOf(reference)}.missing`, "");
    expect((await ensureImage(local.host, { reference })).how).toBe("made");
    expect(docker.log().find((line) => line.startsWith("build "))).toContain(
      "--build-arg NODE=198.18.0.2:5000/mirror/node:24-trixie-slim",
    );
  });

  test("is reported as missing if the registry lacks its base images, too", async () => {
    writeFileSync(at("pull-error"), `manifest for ${reference} not found: manifest unknown`);
    const error = await failure(ensureImage(local.host, { reference }));
    expect(error.message).toContain(`cannot pull image ${reference}`);
  });
});

test("builds the image if an earlier release's archive lacks it, but not if the archive is missing", async () => {
  writeFileSync(at("old.tar"), "images of before");
  const o = { reference: DAEMON_IMAGE, archive: at("old.tar") };
  expect((await ensureImage(local.host, o)).how).toBe("made");
  expect(docker.changes()).toEqual(["load", "pull", "pull", "build"]);
  const error = await failure(ensureImage(local.host, { ...o, archive: at("typo.tar") }));
  expect(error.message).toContain("cannot read the image archive");
});

test("never builds another release's image", async () => {
  const reference = "milvus-onprem:0.0.1";
  expect(isOwnImage(reference)).toBe(false);
  expect(isOwnImage(`not-${DAEMON_IMAGE}`)).toBe(false);
  writeFileSync(`${fileOf(reference)}.missing`, "");
  await failure(ensureImage(local.host, { reference }));
  expect(docker.changes()).toEqual(["pull"]);
});

test.each([
  ["the peer's proxy", "http://me:p%40ss@proxy:3128", "http://engine:3128", "http://me:p%40ss@proxy:3128"],
  ["the engine's proxy", undefined, "http://engine:3128", "http://engine:3128"],
  ["no proxy if the engine hides its password", undefined, "http://xxxxx:xxxxx@engine:3128", ""],
])("gets packages through %s", async (_title, proxy, engine, expected) => {
  writeFileSync(at("engine-proxy"), `${engine}\n`);
  await buildOwnImage(local.host, { reference: DAEMON_IMAGE, proxy });
  expect(readFileSync(at("build-proxy"), "utf8").trim()).toBe(expected);
  expect([...docker.log(), ...local.server.commands].join("\n")).not.toContain("p%40ss");
});

test("hides the proxy's password in errors of Debian's package manager", async () => {
  writeFileSync(at("build-error"), "Unsupported proxy configured: http://me:p%40ss@proxy:3128, p@ss");
  const o = { reference: DAEMON_IMAGE, proxy: "http://me:p%40ss@proxy:3128" };
  const { message } = await failure(buildOwnImage(local.host, o));
  expect(message).toContain("http://***@proxy:3128, ***");
});

test("names the alternatives if the VM can't get packages, and leaves nothing on it", async () => {
  writeFileSync(at("build-error"), "E: Unable to locate package nftables");
  const error = await failure(buildOwnImage(local.host, { reference: DAEMON_IMAGE }));
  expect(error.message).toMatch(/build image .*Unable to locate package nftables.*milvus-onprem bundle/s);
  expect(existsSync(at("built"))).toBe(false);
});

test("finds the program next to the bundle, compressed or not", () => {
  writeFileSync(at("milvus-onprem"), "plain");
  expect(gunzipSync(actual.ownProgram(local.dir)).toString()).toBe("plain");
  writeFileSync(at("milvus-onprem.gz"), gzipSync("packed"));
  expect(gunzipSync(actual.ownProgram(local.dir)).toString()).toBe("packed");
  expect(() => actual.ownProgram("/nowhere")).toThrow(/is missing: install cdktf-milvus-onprem again/);
});

test("reports the build's error if the registry lacks the image, but has its base images", async () => {
  const reference = `registry.example/${DAEMON_IMAGE}`;
  writeFileSync(at(`image-${reference.replace(/[/:]/g, "_")}.missing`), "");
  writeFileSync(at("build-error"), "E: Unable to locate package nftables");
  const error = await failure(ensureImage(local.host, { reference }));
  expect(error.message).toContain("Unable to locate package nftables");
  expect(error.message).not.toContain("Or push");
});

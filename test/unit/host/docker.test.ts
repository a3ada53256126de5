import { existsSync, mkdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { directHosts, ensureDocker, hideProxy } from "../../../lib/host";
import { failure, localHost, type LocalHost } from "./support";
import { SYSTEMS, type System } from "./systems";

let local: LocalHost;
beforeEach(async () => {
  local = await localHost();
  // Only basic tools: no docker, and no package manager.
  const base = join(local.dir, "base");
  mkdirSync(base);
  for (const p of [
    "sh",
    "timeout",
    "tail",
    "seq",
    "sleep",
    "grep",
    "touch",
    "cp",
    "chmod",
    "cat",
    "ls",
    "mkdir",
    "mv",
    "sed",
    "rm",
    "basename",
  ])
    symlinkSync(`/usr/bin/${p}`, join(base, p));
  local.program("env", `[ $# -gt 0 ] || exec /usr/bin/env; shift; PATH="$DIR/bin:$DIR/base" exec "$@"`);
});
afterEach(() => local.stop());

const engine = (version: string): string => `[ "$1" != version ] || echo ${version}`;
/** An engine that answers once `up` is there. */
const startable = `[ "$1" = version ] && [ -e "$DIR/up" ] && echo 24.0.7`;

test("doesn't touch a running engine, and returns its version", async () => {
  local.program("docker", engine("20.10.24+dfsg1"));
  expect(await ensureDocker(local.host, { install: false })).toBe("20.10.24+dfsg1");
});

test("needs no round trip if the preflight has found a running engine", async () => {
  const facts = { docker: { state: "running" as const, version: "24.0.7" } };
  expect(await ensureDocker(local.host, { install: false, facts })).toBe("24.0.7");
  expect(local.server.commands).toEqual([]);
});

test("reports a missing Docker, and how to have it installed", async () => {
  const error = await failure(ensureDocker(local.host, { install: false }));
  expect(error.kind).toBe("docker");
  expect(error.message).toMatch(/Docker is missing: there is no docker command.*install_docker = true/);
});

/** A fake package manager with these packages. It logs its command lines. */
const manager = (has: string): string => `
echo "$(basename "$0") $*" >> "$DIR/managed"
for last; do :; done
known() { case " ${has} " in *" $1 "*) ;; *) return 1 ;; esac; }
case "$*" in
  "policy "*) known "$last" && echo '  Candidate: 5:27.3.1-1' || echo '  Candidate: (none)' ;;
  *"list docker-ce"*) known docker-ce || { echo 'Error: No matching Packages to list' >&2; exit 1; } ;;
  *install*) known "$last" || { echo "no $last" >&2; exit \${NOT_FOUND:-1}; }
    env | grep -i _proxy > "$DIR/environment"
    ls "$DIR/etc/systemd/system/docker.service.d" > "$DIR/units-at-install" 2>/dev/null
    cp "$DIR/bin/package" "$DIR/bin/docker" ;;
esac
true`;

function system(name: System, managers: readonly string[], has: string): void {
  local.system(SYSTEMS[name]);
  local.program("package", startable);
  for (const m of managers) local.program(m, manager(has));
  local.program("systemctl", `[ "$*" != "enable --now docker" ] || touch "$DIR/up"`);
}

const APT = ["apt-get", "apt-cache"];
const managed = (): string =>
  existsSync(join(local.dir, "managed")) ? readFileSync(join(local.dir, "managed"), "utf8") : "";

test.each<[System, string[], string, string]>([
  [
    "debian",
    APT,
    "docker.io",
    "apt-get install -qq -y --no-install-recommends -o DPkg::Lock::Timeout=300 ca-certificates docker.io",
  ],
  ["debian", APT, "docker-cli docker.io", "ca-certificates docker-cli docker.io"],
  ["ubuntu", APT, "docker.io docker-ce containerd.io", "docker-ce docker-ce-cli containerd.io"],
  [
    "rhel",
    ["dnf", "yum"],
    "docker-ce containerd.io",
    "dnf install -q -y docker-ce docker-ce-cli containerd.io",
  ],
  [
    "rocky",
    ["dnf", "yum"],
    "docker-ce containerd.io",
    "dnf install -q -y docker-ce docker-ce-cli containerd.io",
  ],
  ["amazon", ["dnf", "yum"], "docker", "dnf install -q -y docker"],
  ["amazon2", ["yum"], "docker", "yum install -q -y docker"],
  ["fedora", ["dnf"], "moby-engine docker", "dnf install -q -y moby-engine"],
  [
    "fedora",
    ["dnf"],
    "moby-engine docker-ce containerd.io",
    "dnf install -q -y docker-ce docker-ce-cli containerd.io",
  ],
  ["sles", ["zypper"], "docker", "zypper --non-interactive --quiet install docker"],
  ["leap", ["zypper"], "docker", "zypper --non-interactive --quiet install docker"],
])("installs Docker on %s with %j and the packages %s: %s", async (name, managers, has, expected) => {
  system(name, managers, has);
  expect(await ensureDocker(local.host, { install: true })).toBe("24.0.7");
  expect(managed()).toContain(`${expected}\n`);
});

test("installs AppArmor's parser if the kernel uses AppArmor", async () => {
  system("debian", APT, "docker.io");
  mkdirSync(join(local.dir, "sys/module/apparmor/parameters"), { recursive: true });
  writeFileSync(join(local.dir, "sys/module/apparmor/parameters/enabled"), "Y\n");
  await ensureDocker(local.host, { install: true });
  expect(managed()).toContain(" apparmor ca-certificates docker.io\n");
});

test.each([
  ["installs", "false", true],
  ["doesn't install", "true", false],
])("%s the running kernel's extra modules if modinfo xt_addrtype is %s", async (_, modinfo, installs) => {
  system("rocky", ["dnf"], "docker-ce containerd.io");
  local.program("modinfo", modinfo);
  local.program("uname", "echo 6.12.0-55.el10.x86_64");
  await ensureDocker(local.host, { install: true });
  expect(managed().includes("dnf install -q -y kernel-modules-extra-6.12.0-55.el10.x86_64\n")).toBe(installs);
});

test.each([
  ["there are no settings", undefined, { "live-restore": true }],
  ["settings are empty", "{}", { "live-restore": true }],
  ["there are other settings", '{\n  "mtu": 1400\n}\n', { "live-restore": true, mtu: 1400 }],
  ["it is turned off, which stays so", '{ "live-restore": false }', { "live-restore": false }],
])("turns on live-restore when it installs Docker: %s", async (_, before, after) => {
  system("debian", APT, "docker.io");
  const settings = join(local.dir, "etc/docker/daemon.json");
  mkdirSync(join(local.dir, "etc/docker"));
  if (before !== undefined) writeFileSync(settings, before);
  await ensureDocker(local.host, { install: true });
  expect(JSON.parse(readFileSync(settings, "utf8"))).toEqual(after);
});

test("doesn't change the settings of an existing engine", async () => {
  local.program("docker", engine("24.0.7"));
  await ensureDocker(local.host, { install: true });
  expect(existsSync(join(local.dir, "etc/docker"))).toBe(false);
});

test.each<[System, string]>([
  ["rhel", "docs.docker.com/engine/install/rhel"],
  ["rocky", "docs.docker.com/engine/install/centos"],
  ["alma", "docs.docker.com/engine/install/centos"],
  ["centos", "docs.docker.com/engine/install/centos"],
])(
  "on %s without Docker's own repository, says what to do, and doesn't install Podman instead",
  async (name, page) => {
    system(name, ["dnf"], "docker podman-docker");
    const error = await failure(ensureDocker(local.host, { install: true }));
    expect(error.kind).toBe("docker");
    expect(error.message).toMatch(
      /has no Docker of its own.*repository is not set up.*nothing has been installed/,
    );
    expect(error.message).toContain(page);
    expect(managed()).not.toMatch(/install/);
  },
);

test("on SLES, says that the Containers Module is missing", async () => {
  system("sles", ["zypper"], "");
  local.program("zypper", "echo \"No provider of 'docker' found.\" >&2; exit 104");
  const error = await failure(ensureDocker(local.host, { install: true }));
  expect(error.message).toMatch(/cannot install Docker: .*Activate the Containers Module/);
});

test("doesn't mistake a repository that doesn't answer for a missing one", async () => {
  system("rocky", ["dnf"], "");
  local.program("dnf", "echo 'Error: Failed to download metadata for repo' >&2; exit 1");
  const error = await failure(ensureDocker(local.host, { install: true }));
  expect(error.message).toMatch(/exit code 1: Error: Failed to download metadata/);
});

describe("behind a proxy", () => {
  const url = "http://bob:s3c%23ret@proxy.example:3128";
  const proxy = { url, noProxy: ["127.0.0.1", "10.0.0.11", "fd00::12"] };
  const folder = (): string => join(local.dir, "etc/systemd/system/docker.service.d");
  const unit = (): string => join(folder(), "milvus-onprem-proxy.conf");
  const environmentFile = (): string => join(folder(), "milvus-onprem-proxy.env");
  /** Without the test's own folder. */
  const text = (file: string): string => readFileSync(file, "utf8").replaceAll(local.dir, "");
  const UNIT = `# Made by milvus-onprem when it installed Docker.
[Service]
EnvironmentFile=-/etc/systemd/system/docker.service.d/milvus-onprem-proxy.env
`;

  test("installs packages through the proxy, and the new engine uses it from its first start", async () => {
    system("debian", APT, "docker.io");
    await ensureDocker(local.host, { install: true, proxy });
    const environment = readFileSync(join(local.dir, "environment"), "utf8");
    expect(environment).toContain(`https_proxy=${url}\n`);
    expect(environment).toContain("no_proxy=127.0.0.1,10.0.0.11,fd00::12\n");
    expect(readFileSync(join(local.dir, "units-at-install"), "utf8")).toBe(
      "milvus-onprem-proxy.conf\nmilvus-onprem-proxy.env\n",
    );
    expect(text(unit())).toBe(UNIT);
    expect(text(environmentFile())).toBe(`HTTP_PROXY="http://bob:s3c%23ret@proxy.example:3128"
HTTPS_PROXY="http://bob:s3c%23ret@proxy.example:3128"
NO_PROXY="127.0.0.1,10.0.0.11,fd00::12"
`);
    expect(statSync(environmentFile()).mode & 0o777).toBe(0o600);
  });

  describe("whose password release 0.1.0 has written into Docker's unit, where every user can read it", () => {
    const made = "# Made by milvus-onprem when it installed Docker.\n[Service]\n";

    test.each([
      [
        "original unit",
        `Environment="HTTP_PROXY=http://bob:s3c%%23\\"ret@proxy:3128"\n`,
        `http://bob:s3c%23\\"ret@proxy:3128`,
      ],
      [
        "edited unit",
        "Environment=HTTP_PROXY=http://bob:s3cret@proxy:3128\n",
        "http://bob:s3cret@proxy:3128",
      ],
    ])("moves it into a file only for root, without restarting Docker: %s", async (_, line, url) => {
      local.program("systemctl", `echo "$*" >> "$DIR/systemctl"`);
      mkdirSync(folder(), { recursive: true });
      writeFileSync(unit(), `${made}${line}TimeoutStartSec=600\n`);
      await hideProxy(local.host);
      await hideProxy(local.host);
      expect(text(unit())).toBe(`${UNIT}TimeoutStartSec=600\n`);
      expect(text(environmentFile())).toBe(`HTTP_PROXY="${url}"\n`);
      expect(statSync(environmentFile()).mode & 0o777).toBe(0o600);
      expect(text(join(local.dir, "systemctl"))).toBe("daemon-reload\n");
    });

    test("changes nothing if there is no such unit", async () => {
      await hideProxy(local.host);
      expect(existsSync(folder())).toBe(false);
    });
  });

  test("shows the password in no command line or error, and removes the settings if the installation fails", async () => {
    system("debian", APT, "docker.io");
    local.program("apt-get", `echo "407 of $http_proxy, password s3c#ret" >&2; exit 100`);
    const error = await failure(ensureDocker(local.host, { install: true, proxy }));
    expect(error.message).toContain("407 of http://***@proxy.example:3128, password ***");
    expect([error.message, error.stack, ...local.server.commands].join()).not.toMatch(/s3c/);
    expect([unit(), environmentFile()].filter(existsSync)).toEqual([]);
  });

  test("doesn't change an existing engine", async () => {
    local.program("docker", engine("27.3.1"));
    await ensureDocker(local.host, { install: true, proxy });
    expect(existsSync(unit())).toBe(false);
  });

  test("peers, loopback and a registry in their network need no proxy", () => {
    const peers = ["10.0.0.11", "10.0.0.12:2380", "10.0.0.12:9000", "[fd00::13]:2380"];
    const always = ["localhost", "127.0.0.1", "::1", "10.0.0.11", "10.0.0.12", "fd00::13"];
    expect(directHosts(peers, "quay.example/a/b:1")).toEqual(always);
    expect(directHosts(peers, "registry:5000/a/b:1")).toEqual([...always, "registry"]);
    expect(directHosts(peers, "10.0.0.5:5000/a/b:1")).toEqual([...always, "10.0.0.5"]);
  });
});

test("starts a stopped engine, even if it may not install one", async () => {
  local.program("docker", startable);
  local.program("systemctl", `touch "$DIR/up"`);
  expect(await ensureDocker(local.host, { install: false })).toBe("24.0.7");
  expect(existsSync(join(local.dir, "up"))).toBe(true);
});

test("reports that no package manager has Docker", async () => {
  const error = await failure(ensureDocker(local.host, { install: true }));
  expect(error.message).toMatch(/cannot install Docker: none of apt-get, dnf, yum and zypper has it/);
});

test("shows what the package manager said if the installation fails", async () => {
  local.program("apt-get", "echo 'E: Unable to locate package docker.io' >&2; exit 100");
  const error = await failure(ensureDocker(local.host, { install: true }));
  expect(error.kind).toBe("docker");
  expect(error.message).toMatch(
    /install and start Docker failed: exit code 100: E: Unable to locate package/s,
  );
});

test("shows why an engine doesn't start", async () => {
  local.program("docker", "exit 1");
  local.program("systemctl", "echo 'Job for docker.service failed' >&2; exit 1");
  expect((await failure(ensureDocker(local.host, { install: false }))).message).toMatch(
    /start Docker failed: .*Job for docker.service failed/s,
  );
});

test.each([
  ["podman-docker", "echo podman version 4.9.4", /Podman is not supported, not even as root/],
  [
    "Docker's command with Podman's socket",
    `case $1 in version) echo "5.2.2 Podman Engine Conmon OCI Runtime (crun)" ;; *) echo "Docker version 27.3.1" ;; esac`,
    /Podman is not supported.*disable podman.socket if it listens at/,
  ],
  ["an old Docker", engine("19.03.15"), /the engine is 19.03.15, at least 20.10.10 is needed/],
  ["a Docker that denies clone3", engine("20.10.9"), /the engine is 20.10.9, at least 20.10.10 is needed/],
])("refuses %s", async (_title, script, message) => {
  local.program("docker", script);
  expect((await failure(ensureDocker(local.host, { install: true }))).message).toMatch(message);
});

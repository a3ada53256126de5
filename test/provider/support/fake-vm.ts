import { chmodSync, existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import {
  CONFIG_DIR,
  DAEMON_CONTAINER,
  DEFAULT_DATA_ROOT,
  HOST_CLI,
  HOST_CLI_LINK,
  RUN_DIR,
} from "../../../lib/cluster/paths";
import { startServer, type TestServer, type TestServerOptions } from "../../unit/host/ssh-server";
import { ed25519 } from "../../support/ssh-keys";

/** A simulated Docker that keeps images and containers as files in $VM. */
const DOCKER = `
image() { printf %s "$VM/images/"; printf %s "$1" | tr '/:@' '___'; }
for last; do :; done
container=$VM/containers/$last
case "$1 $2" in
  "--version "*) echo "Docker version 27.0.0" ;;
  "version "*) echo "27.0.0 Engine " ;;
  "info "*) printf 'overlay2\\t/var/lib/docker\\tname=seccomp\\t2\\t\\t\\t\\n' ;;
  "image inspect") cat "$(image "$last")" ;;
  "pull "*) echo "sha256:$(printf %s "$last" | sha256sum | cut -c 1-8)" > "$(image "$last")" ;;
  "inspect "*)
    [ -e "$container" ] || { echo; exit 1; }
    read -r id label running reference < "$container"
    case "$*" in
      *Config.Image*) echo "$reference" ;;
      *Config.Labels*) echo "$id $label $running" ;;
      *) echo "$id $running" ;;
    esac ;;
  "run --rm")
    case "$*" in *"--entrypoint nft "*" delete table "*) rm -f "$VM/nft-table" ;; *) exit 1 ;; esac ;;
  "run "*)
    label=none
    for word; do
      [ "$before" != --name ] || name=$word
      case $word in
        milvus-onprem.arguments=*) label=\${word#*=} ;;
        daemon | -c) reference=$before ;;
      esac
      before=$word
    done
    echo "$(cat "$(image "$reference")") $label true $reference" > "$VM/containers/$name" ;;
  "rm "*) for word; do rm -f "$VM/containers/$word" "$VM/services/$word"; done ;;
  "stop "* | "kill "*) sed -i 's/ true / false /' "$container" ;;
  "start "* | "restart "*) sed -i 's/ false / true /' "$container" ;;
  "ps "*)
    case "$*" in
      *name=*keeper*) ls "$VM/containers" | grep keeper ;;
      *name=*) ls "$VM/containers" | grep -v keeper ;;
      *--quiet*) ls "$VM/services" ;;
      *project=*) for name in $(ls "$VM/services"); do printf 'service\\t%s\\n' "$name"; done ;;
    esac
    true ;;
esac
`;

const PROGRAMS = {
  docker: DOCKER,
  uname: `[ "$1" = -n ] && { echo "$NAME"; exit; }\nexec /bin/uname "$@"`,
  ip: `echo "2: eth0 inet $ADDRESS/24"`,
  df: `echo "/dev/fake ext4 209715200 1024 104857600 1% /"`,
  ss: "true",
  // Doesn't test if other VMs can be reached: there are none.
  timeout: `case "$*" in *dev/tcp*) exit ;; esac\nshift\nexec "$@"`,
};

const FOLDERS = ["bin", "images", "containers", "services", "usr/local/bin", "tmp"];

/** Paths in commands that are replaced by paths in the VM's directory. */
const PLACES = [CONFIG_DIR, DEFAULT_DATA_ROOT, RUN_DIR, HOST_CLI, HOST_CLI_LINK];

export interface FakeVmOptions {
  readonly name: string;
  readonly address: string;
  /** The VM's temporary directory. */
  readonly directory: string;
  readonly route: (host: string) => number | undefined;
}

/** A simulated VM: an SSH server in this process. Commands run here, with the VM's own files and Docker. */
export class FakeVm {
  readonly name: string;
  readonly address: string;
  readonly directory: string;

  private constructor(
    o: FakeVmOptions,
    private readonly server: TestServerOptions,
    public ssh: TestServer,
  ) {
    ({ name: this.name, address: this.address, directory: this.directory } = o);
  }

  static async start(o: FakeVmOptions): Promise<FakeVm> {
    const { name, address, directory, route } = o;
    const own = { VM: directory, NAME: name, ADDRESS: address, TMPDIR: join(directory, "tmp") };
    const env = { ...process.env, ...own, PATH: `${join(directory, "bin")}:${process.env.PATH}` };
    // Commands that write files get their names on standard input.
    const rewrite = (command: string): string =>
      PLACES.reduce((line, path) => line.replaceAll(path, `${directory}${path}`), command).replace(
        `path=$(decode "$path")`,
        `path="$VM"$(decode "$path")`,
      );
    const printed = (text: string): string => text.replaceAll(`${directory}/`, "/");
    const server = { env, rewrite, printed, route };
    const vm = new FakeVm(o, server, await startServer(server));
    vm.install();
    return vm;
  }

  private install(): void {
    for (const folder of FOLDERS) mkdirSync(this.at(folder), { recursive: true });
    for (const [program, script] of Object.entries(PROGRAMS)) this.program(program, script);
  }

  /** Deletes everything on the VM. It gets another host key. */
  async reinstall(): Promise<void> {
    this.remove(...readdirSync(this.directory));
    this.install();
    await this.changeHostKey();
  }

  async changeHostKey(): Promise<void> {
    const { port } = this.ssh;
    await this.ssh.stop();
    this.ssh = await startServer({ ...this.server, port, hostKeys: [ed25519().private] });
  }

  /** Installs a program on the VM: a sh script. */
  program(name: string, script: string): void {
    this.write(`bin/${name}`, `#!/bin/sh\n${script}\n`);
    chmodSync(this.at(`bin/${name}`), 0o755);
  }

  /** Path on this machine for a path on the VM. */
  at(path: string): string {
    return join(this.directory, path);
  }

  has(path: string): boolean {
    return existsSync(this.at(path));
  }

  write(path: string, content = "content\n"): void {
    mkdirSync(dirname(this.at(path)), { recursive: true });
    writeFileSync(this.at(path), content);
  }

  remove(...paths: readonly string[]): void {
    for (const path of paths) rmSync(this.at(path), { recursive: true, force: true });
  }

  /** Components that have a container. */
  get services(): string[] {
    return readdirSync(this.at("services")).sort();
  }

  get runsDaemon(): boolean {
    return this.has(`containers/${DAEMON_CONTAINER}`);
  }
}

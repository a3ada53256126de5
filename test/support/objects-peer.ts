/** The real Terraform and provider, and the daemon's API server with its object routes, in front of any Milvus. The VM is a stand-in. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { CA_CERT, IDENTITY_FILE, SECRETS_FILE } from "../../lib/cluster/paths";
import { parsePlan } from "../../lib/cli/review/plan-json";
import { type Review, reviewOf } from "../../lib/cli/review";
import { listen } from "../../lib/daemon/api/listen";
import { objectRoutes } from "../../lib/daemon/api/routes/objects";
import { openMilvus } from "../../lib/milvus/client";
import type { ClusterAccess } from "../../lib/provider/resources/objects/access";
import { unmanaged } from "../../lib/provider/resources/peer-reference";
import { NO_LOGIN } from "../../lib/provider/resources/ssh";
import { FakeVm } from "../provider/support/fake-vm";
import { milvusWorkspace } from "../provider/support/milvus";
import { errorsOf, unboxed, type Workspace } from "../provider/support/workspace";
import { quietApp, TOKEN } from "../unit/daemon/api-support";
import { identityOf, SECRETS, specOf } from "../unit/daemon/support";
import { ED25519 } from "../unit/host/ssh-server";
import { sharedCa, sharedPeerCert } from "./certificates";
import { freePort } from "./free-port";

const SELF = { name: "peer-1", address: "127.0.0.1" };

export class ObjectsPeer {
  workspace!: Workspace;
  access!: ClusterAccess;
  /** Everything that plans and applies have printed. */
  printed = "";
  private hcl = "";
  private vm!: FakeVm;
  private stopListening!: () => Promise<void>;

  /** `address`: of Milvus. */
  constructor(
    public address: string,
    private readonly rootPassword: string,
  ) {}

  async start(version: string): Promise<this> {
    const [ca, port] = [await sharedCa("vectors CA"), await freePort()];
    const { certPem: cert, keyPem: key } = await sharedPeerCert(ca, { ...SELF, days: 1 });
    const app = quietApp({
      spec: async () => ({
        value: { generation: 1, digest: "d", spec: { ...specOf("/data"), version } },
        revision: "1",
      }),
    });
    const open = ({ username, password } = { username: "root", password: this.rootPassword }) =>
      openMilvus(this.address, password, { username });
    const routes = [...app.routes, ...objectRoutes(async () => ({ version, open }))];
    this.stopListening = await listen({
      ...app,
      routes,
      tls: { ca: ca.certPem, cert, key },
      addresses: [SELF.address],
      port,
    });
    const vm = (this.vm = await FakeVm.start({
      ...SELF,
      directory: mkdtempSync(join(tmpdir(), "milvus-onprem-")),
      route: () => port,
    }));
    const identity = { ...identityOf("/data"), ...SELF, daemonPort: port };
    vm.write(IDENTITY_FILE, JSON.stringify(identity));
    vm.write(CA_CERT, ca.certPem);
    vm.write(SECRETS_FILE, JSON.stringify({ cluster: SECRETS }));
    vm.write("key", ED25519.private);
    vm.write("token", TOKEN);
    const ssh = { ...NO_LOGIN, user: "root", port: vm.ssh.port, private_key_file: vm.at("key") };
    const peers = [{ ...unmanaged(SELF.name, SELF.address), ssh, peer_id: "1" }];
    this.access = {
      id: identity.clusterId,
      version,
      peers,
      caPem: ca.certPem,
      token: TOKEN,
      daemonPort: port,
      isRestored: false,
    };
    this.workspace = await milvusWorkspace("");
    return this;
  }

  async stop(): Promise<void> {
    await Promise.all([this.stopListening(), this.vm.ssh.stop()]);
    rmSync(this.vm.directory, { recursive: true });
    this.workspace.remove();
  }

  /** The configuration can use `var.cluster`. */
  configure(hcl = this.hcl): void {
    this.hcl = hcl;
    this.workspace.write("terraform.tfvars.json", JSON.stringify({ cluster: JSON.stringify(this.access) }));
    this.workspace.configure(`variable "cluster" {}\n${hcl}`);
  }

  /** Returns a function that undoes the edit. */
  edit(from: string | RegExp, to: string): () => void {
    const { hcl } = this;
    expect(hcl).toMatch(from);
    this.configure(hcl.replace(from, to));
    return () => this.configure(hcl);
  }

  importBlock(to: string, name: string): string {
    const { vm } = this;
    const login = `root@${SELF.address}:${vm.ssh.port}?private_key_file=${vm.at("key")}&token_file=${vm.at("token")}`;
    return `import {\n to = ${to}\n id = "${name}:${login}"\n}\n`;
  }

  /** Returns the output in one line. */
  async terraform(expectedCode: number, ...args: string[]): Promise<string> {
    const run = await this.workspace.terraform(args);
    this.printed += run.output;
    if (run.code === expectedCode) return unboxed(run.output);
    throw new Error(`terraform ${args.join(" ")} exited with ${run.code}: ${errorsOf(run) || run.output}`);
  }

  /** Applies a saved plan, and checks that the next one is empty. */
  async apply(...args: string[]): Promise<{ plan: string; review: Review }> {
    const plan = await this.terraform(2, "plan", "-detailed-exitcode", "-out=plan", ...args);
    const review = reviewOf(
      parsePlan((await this.workspace.terraform(["show", "-json", "plan"])).output, "plan"),
    );
    await this.terraform(0, "apply", "plan");
    expect(await this.terraform(0, "plan", "-detailed-exitcode")).not.toContain("Warning");
    return { plan, review };
  }
}

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Lazy, TerraformStack, Token, type ISynthesisSession, type ITerraformDependable } from "cdktf";
import { addCustomSynthesis } from "cdktf/lib/synthesize/synthesizer";
import { Construct } from "constructs";
import { MilvusCluster } from "./milvus-cluster";
import { addProviderWhenMissing } from "./private/default-provider";
import { NullProvider, NullResource } from "./private/null-resource";
import { builtProgram } from "./private/package";
import { writeProgram } from "./private/provider-placement";
import { smokeCommand } from "./private/smoke-command";

/** Place of the CLI in the stack's folder, where Terraform runs. */
const CLI = "bin/milvus-onprem";

/**
 * Inserts vectors and searches them through each peer's load balancer, after the cluster is formed and after every change of it. If this
 * fails, the deploy fails, and the next deploy tries it again.
 *
 * It runs on the first reachable peer, over SSH, so at least one peer needs `ssh.privateKeyFile` without a passphrase, or an SSH agent,
 * and neither a jump host nor `ssh.sudoPassword`.
 */
export class SmokeTest extends Construct implements ITerraformDependable {
  private readonly resource: NullResource;

  /** @param scope the MilvusCluster, or a construct below it */
  constructor(scope: Construct, id: string) {
    super(scope, id);
    const cluster = MilvusCluster.of(this);
    this.resource = new NullResource(this, "Default", {
      dependsOn: [cluster],
      triggers: { cluster: cluster.id, generation: Token.asString(cluster.generation) },
      provisioners: [
        { type: "local-exec", command: Lazy.stringValue({ produce: () => commandFor(cluster) ?? "" }) },
      ],
    });
    addProviderWhenMissing(this, "null", (stack) => new NullProvider(stack, "cdktf-milvus-onprem-null"));
    addCustomSynthesis(this, { onSynthesize: (session) => this.placeCli(session) });
    this.node.addValidation({ validate: () => this.validate(cluster) });
  }

  /** Address of the `null_resource` in Terraform, for `dependsOn`. */
  public get fqn(): string {
    return this.resource.fqn;
  }

  private placeCli(session: ISynthesisSession): void {
    const { workingDirectory } = session.manifest.forStack(TerraformStack.of(this));
    writeProgram(join(session.outdir, workingDirectory, CLI), readFileSync(builtProgram("milvus-onprem")));
  }

  private validate(cluster: MilvusCluster): string[] {
    if (cluster.peers.length === 0 || commandFor(cluster) !== undefined) return [];
    return [
      "no peer can be reached from a command line, which takes neither secrets nor a jump host; give one peer ssh.privateKeyFile without a passphrase or ssh.agent, and no ssh.sudoPassword, or leave the SmokeTest out",
    ];
  }
}

function commandFor(cluster: MilvusCluster): string | undefined {
  return smokeCommand(`./${CLI}`, cluster.peers);
}

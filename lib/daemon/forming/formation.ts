import type { FormProgress, FormRequest, FormStepProgress } from "../../api/wire";
import { requireBackup } from "../../backups/check-target";
import { type BackupStores, TEST_RETRY_BUDGET_MS } from "../../backups/stores";
import type { PeerIdentity } from "../../cluster/identity";
import { secretsId } from "../../cluster/secrets";
import type { ClusterSpec } from "../../cluster/spec";
import { type FormStep, type FormStepKind, formSteps } from "../../plan/form";
import { specDigest } from "../../util/digest";
import { Conflict } from "../../util/errors";
import type { Log } from "../../util/log";
import type { Redactor } from "../../util/redact";
import { messageOf } from "../../util/wait";
import { refuseOtherPlace } from "../identity/known-peers";
import type { SecretsFile, StoredSecrets } from "../identity/secrets";
import type { StateStore } from "../state";
import { committed } from "./commit";
import { type Adapters, runStep, type StepContext, type StepExecutor } from "./step";

/** To look for a backup. Listing a distant store takes seconds. */
const LOOK_MS = 120_000;

export interface FormationOptions {
  readonly identity: PeerIdentity;
  readonly state: StateStore;
  readonly secrets: SecretsFile;
  /** Created once the spec is known, because it has the addresses of etcd and others. */
  readonly adapters: (spec: ClusterSpec) => Adapters;
  /** Used before anything starts. */
  readonly backups: Pick<BackupStores, "target">;
  readonly executors: Readonly<Record<FormStepKind, StepExecutor>>;
  readonly redactor: Redactor;
  readonly log: Log;
  /** Called once when this peer has become a member. */
  readonly onFormed?: () => void;
}

/** Forms a cluster: runs this peer's part of the steps, and reports their progress. */
export class Formation {
  private steps: FormStepProgress[] = [];
  private outcome: FormProgress["state"] = "idle";
  private error: string | undefined;
  private running: { work: Promise<void>; abort: AbortController } | undefined;

  constructor(private readonly options: FormationOptions) {}

  /**
   * Starts to form, or continues after a failure. Returns as soon as the request is on disk. Throws Conflict if the request doesn't fit the
   * cluster that this peer belongs to or is forming.
   */
  async form(request: FormRequest): Promise<FormProgress> {
    const { spec, secrets: cluster, registryAuth, alertWebhookUrl, caKeyPem } = request;
    const digest = specDigest(spec);
    this.refuseOtherCluster(spec, digest);
    if (this.options.state.current.state === "member") return this.progress();
    const stored = { of: secretsId(spec), cluster, registryAuth, alertWebhookUrl, caKeyPem };
    await this.refuseOtherSecrets(stored);
    this.redact(stored);
    await this.refuseMissingBackup(request);
    await this.options.secrets.save(stored);
    await this.options.state.change({ state: "forming", spec, specDigest: digest });
    this.start(spec, digest, stored);
    return this.progress();
  }

  /** Continues what was under way when the daemon stopped. */
  async resume(): Promise<void> {
    const { state, spec, specDigest: digest } = this.options.state.current;
    const stored = await this.options.secrets.load();
    if (stored) this.redact(stored);
    if (state !== "forming" || !spec || !digest) return;
    if (stored) return this.start(spec, digest, stored);
    this.outcome = "failed";
    this.error = "the secrets of the cluster are missing on this peer: send the form request again";
  }

  progress(): FormProgress {
    const { state, spec, specDigest: digest } = this.options.state.current;
    const peer = this.options.identity.name;
    if (state === "member" && spec) {
      const steps = this.steps.length > 0 ? this.steps : this.reports(spec, "done");
      return { peer, state: "done", specDigest: digest, steps };
    }
    return { peer, state: this.outcome, specDigest: digest, steps: this.steps, error: this.error };
  }

  /** Stops what is under way, and waits until it has stopped. Finished steps stay done. */
  async stop(): Promise<void> {
    this.running?.abort.abort(new Error("forming was stopped"));
    await this.running?.work;
  }

  /** Stops, and forgets all progress. */
  async reset(): Promise<void> {
    await this.stop();
    this.steps = [];
    this.outcome = "idle";
    this.error = undefined;
  }

  private refuseOtherCluster(spec: ClusterSpec, digest: string): void {
    const { state, specDigest: known } = this.options.state.current;
    refuseOtherPlace(spec, this.options.identity);
    if (state === "removed")
      throw new Conflict("this peer has been removed from its cluster: prepare it again first");
    if (state === "unjoined" || known === digest) return;
    const doing = state === "forming" ? "is forming" : "is a member of";
    throw new Conflict(
      `this peer ${doing} a cluster with another spec (${known?.slice(0, 12)}): tear it down first`,
    );
  }

  /** MinIO and Milvus may have started with the first secrets already. */
  private async refuseOtherSecrets(next: StoredSecrets): Promise<void> {
    if (this.options.state.current.state !== "forming") return;
    const before = await this.options.secrets.load();
    if (before && JSON.stringify(sorted(before.cluster)) !== JSON.stringify(sorted(next.cluster)))
      throw new Conflict("this peer is forming the cluster with other credentials: tear it down first");
  }

  /** Without the backup that is to be restored, an empty cluster would be of no use. */
  private async refuseMissingBackup(request: FormRequest): Promise<void> {
    const { spec, secrets, restoreFrom: backup, allowUnencrypted } = request;
    if (backup === undefined) return;
    const target = this.options.backups.target(spec, secrets, { retryBudgetMs: TEST_RETRY_BUDGET_MS });
    await requireBackup(target, { backup, allowUnencrypted }, AbortSignal.timeout(LOOK_MS));
  }

  private redact({ cluster, registryAuth, next, alertWebhookUrl, caKeyPem }: StoredSecrets): void {
    const { redactor } = this.options;
    redactor.learnCluster(cluster, registryAuth?.password);
    if (next) redactor.learnCluster(next.cluster);
    redactor.learn(alertWebhookUrl, caKeyPem);
  }

  private start(spec: ClusterSpec, digest: string, stored: StoredSecrets): void {
    if (this.running) return;
    const abort = new AbortController();
    const work = this.runAll(spec, digest, stored, abort.signal).finally(() => (this.running = undefined));
    this.running = { work, abort };
  }

  /** Never rejects, because the progress has the error. */
  private async runAll(
    spec: ClusterSpec,
    digest: string,
    { cluster: secrets, registryAuth }: StoredSecrets,
    signal: AbortSignal,
  ): Promise<void> {
    this.steps = this.reports(spec, "pending");
    this.outcome = "running";
    this.error = undefined;
    try {
      const { identity, state } = this.options;
      const adapters = this.options.adapters(spec);
      const context = { spec, specDigest: digest, secrets, registryAuth, identity, adapters, signal };
      for (const [i, step] of this.ownSteps(spec).entries()) await this.run(step, this.steps[i]!, context);
      const { generation } = (await committed(context))!.value;
      await state.change({ state: "member", spec, specDigest: digest, generation });
      this.outcome = "done";
      this.options.onFormed?.();
    } catch (error) {
      this.outcome = "failed";
      this.error = this.options.redactor.text(messageOf(error));
    }
  }

  private async run(
    step: FormStep,
    report: FormStepProgress,
    context: Omit<StepContext, "detail">,
  ): Promise<void> {
    const { log, executors, redactor, identity } = this.options;
    const detail = (text: string): void => void (report.detail = redactor.text(text));
    report.state = "running";
    report.startedAt = new Date().toISOString();
    try {
      await runStep(step, executors[step.kind], { ...context, detail });
      context.signal.throwIfAborted();
      report.state = "done";
      report.detail = undefined;
      log.info({ step: step.kind }, `done: ${step.title}`);
    } catch (error) {
      report.state = "failed";
      report.error = redactor.text(messageOf(error));
      log.error({ step: step.kind }, `failed: ${step.title}: ${report.error}`);
      throw new Error(`${step.kind} on ${identity.name}: ${report.error}`, { cause: error });
    } finally {
      report.endedAt = new Date().toISOString();
    }
  }

  private ownSteps(spec: ClusterSpec): FormStep[] {
    return formSteps(spec).filter((step) => step.peers.includes(this.options.identity.name));
  }

  private reports(spec: ClusterSpec, state: FormStepProgress["state"]): FormStepProgress[] {
    return this.ownSteps(spec).map(({ kind, title }) => ({ kind, title, state }));
  }
}

function sorted(o: object): [string, unknown][] {
  return Object.entries(o).sort(([a], [b]) => (a < b ? -1 : 1));
}

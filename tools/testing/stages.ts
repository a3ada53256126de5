/** What each command runs, in order. Budgets are for a fresh machine with two cores. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Lab } from "../../lab";
import { tryRun } from "../../lab/run";
import { SHARED, SHARED_MILVUS } from "../../test/support/shared-lab";
import { ROOT } from "../exec";

export interface Stage {
  /** Without `commands`, the name of a Jest project. */
  readonly name: string;
  readonly budgetSeconds: number;
  /** Run in parallel. Each counts as one test. */
  readonly commands?: readonly string[];
  /** Whether the later stages can't run if it fails. */
  readonly isRequired?: boolean;
  /** Files of the same queue run one at a time. Without queues, all run in parallel. */
  readonly queueOf?: (file: string) => string;
  /** Removes what its files share. It runs before and after them. */
  readonly cleanUp?: () => Promise<unknown>;
}

/** A cluster needs the whole machine. */
const serial = (): string => "all";

/** Most of these files wait for timeouts, so they run beside those that use a Milvus server. */
const serviceQueue = (file: string): string =>
  /StandaloneMilvus|MilvusLite|RealWorker/.test(readFileSync(join(ROOT, file), "utf8")) ? "milvus" : "others";

export const BUILD: Stage = {
  name: "build",
  budgetSeconds: 30,
  commands: ["npm run --silent build"],
  isRequired: true,
};

export const QUICK: readonly Stage[] = [
  {
    name: "lint",
    budgetSeconds: 40,
    commands: ["code", "types", "imports", "format"].map((check) => `npm run --silent lint:${check}`),
  },
  { name: "unit", budgetSeconds: 230 },
];

export const SETUP: Stage = {
  name: "packages and images",
  budgetSeconds: 240,
  commands: ["bash lab/bootstrap.sh --tests --images"],
  isRequired: true,
};

export const LAB: readonly Stage[] = [
  { name: "integration", budgetSeconds: 210 },
  { name: "provider", budgetSeconds: 180 },
  {
    name: "services",
    budgetSeconds: 360,
    queueOf: serviceQueue,
    cleanUp: () => tryRun("docker", ["rm", "--force", "--volumes", SHARED_MILVUS]),
  },
  { name: "cluster", budgetSeconds: 990, queueOf: serial, cleanUp: () => Lab.remove(SHARED) },
  { name: "lab", budgetSeconds: 360, queueOf: serial },
  // All of its files are long.
  { name: "faults", budgetSeconds: 0, queueOf: serial },
];

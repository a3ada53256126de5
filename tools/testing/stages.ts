/** What each command runs, in order. Budgets are for a fresh machine with two cores. */
import { Lab } from "../../lab";
import { SHARED, SHARED_MILVUS } from "../../test/support/shared-lab";
import { tryRun } from "../../lab/run";

export interface Stage {
  /** Without `commands`, the name of a Jest project. */
  readonly name: string;
  readonly budgetSeconds: number;
  /** Run in parallel. Each counts as one test. */
  readonly commands?: readonly string[];
  /** Whether the later stages can't run if it fails. */
  readonly isRequired?: boolean;
  /** Real programs need the whole machine, so their files run one at a time. */
  readonly isSerial?: boolean;
  /** Removes what its files share. It runs before and after them. */
  readonly cleanUp?: () => Promise<unknown>;
}

export const BUILD: Stage = { name: "build", budgetSeconds: 30, commands: ["npm run --silent build"], isRequired: true };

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
    isSerial: true,
    cleanUp: () => tryRun("docker", ["rm", "--force", "--volumes", SHARED_MILVUS]),
  },
  { name: "cluster", budgetSeconds: 990, isSerial: true, cleanUp: () => Lab.remove(SHARED) },
  { name: "lab", budgetSeconds: 360, isSerial: true },
  // All of its files are long.
  { name: "faults", budgetSeconds: 0, isSerial: true },
];

/** `npm run demo` starts a lab with three VMs, and deploys an example to it with `cdktf deploy`. Standard error is the log. */
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import { stripVTControlCharacters } from "node:util";
import { run as captured } from "../lab/run";
import { MILVUS_VARIABLE, selectedMilvus, type SelectedMilvus } from "../lab/selected-milvus";
import { familyOf } from "../lib/cluster/version";
import { dataCentre, inventoryOf, selectionOf, type DataCentre } from "./data-centre";
import { searchColours } from "./demo-search";
import { bin, must, ROOT } from "./exec";
import { stage } from "./stage";

const NAME = "demo";
/** Name, health, service, leader and virtual IP. The log has the rest. */
const STATUS_LINES = 5;

async function main(): Promise<void> {
  const selected = selectedMilvus();
  requireSameMilvus(selected);
  const milvus = selected
    ? `Milvus ${selected.version} from the image ${selected.source}`
    : `Milvus v2.3.5 (${MILVUS_VARIABLE} selects another official image)`;
  console.log(`The demo runs ${milvus}.`);
  const centre = await stage("three VMs, and the daemon's image", () =>
    dataCentre({ name: NAME, debian: 13 }),
  );
  addVirtualIp(centre);
  const example =
    selected && familyOf(selected.version).defaultQueue === "woodpecker" ? "woodpecker" : "three-peers";
  const { endpoints, password } = await deploy(centre, example);
  await status(centre);
  console.log(`\nA search through ${endpoints[0]}, ${await searchColours(endpoints[0]!, password)}`);
  console.log(howToGoOn(centre, example, endpoints));
  const link = await cli(centre, "console", "--no-tunnel");
  console.log(
    `\nThe console, for one login within five minutes ("milvus-onprem console" on a VM prints another link):\n${link}`,
  );
}

/** Otherwise the deployment would upgrade or downgrade the earlier cluster, or find its VMs in use. */
function requireSameMilvus(selected?: SelectedMilvus): void {
  const earlier = selectionOf(NAME);
  if (!existsSync(inventoryOf(NAME)) || earlier === selected?.version) return;
  const setting = earlier ? `${MILVUS_VARIABLE}=${earlier}` : `${MILVUS_VARIABLE} unset`;
  throw new Error(`the last demo was started with ${setting}: remove it first with "npm run demo:down"`);
}

const stackOf = (example: string): string => `examples/${example}/cdktf.out/stacks/${example}`;

async function deploy(
  centre: DataCentre,
  example: string,
): Promise<{ endpoints: string[]; password: string }> {
  const env = { ...centre.env, CI: "1" }; // plain lines instead of a spinner
  const stack = join(ROOT, stackOf(example));
  // If the stand-in for hashicorp/null was rebuilt, Terraform would refuse its old hash.
  rmSync(join(stack, ".terraform.lock.hcl"), { force: true });
  await stage("cdktf deploy: from TypeScript to a running cluster", () =>
    must(bin("cdktf"), ["deploy", "--auto-approve"], {
      cwd: join(ROOT, "examples", example),
      env,
      onLine: showProgress,
    }),
  );
  const { endpoint, endpoints, rootPassword } = JSON.parse(
    await captured("terraform", ["output", "-json"], { cwd: stack, env }),
  ) as {
    /** The virtual IP, which only three-peers has. */
    endpoint?: { value: string };
    endpoints: { value: string[] };
    rootPassword: { value: string };
  };
  return { endpoints: endpoint ? [endpoint.value] : endpoints.value, password: rootPassword.value };
}

/** Logs a line of Terraform, and shows it if a resource begins or ends, and every half minute in between. */
function showProgress(line: string): void {
  console.error(line);
  const event =
    /(\w+\.[\w-]+?)(?:_[0-9A-F]{8})?(?: \(\S+\))?: (Creating|Modifying|\w+ complete after \w+|Still .*(?:30|m0?0)s elapsed\])/;
  const [, resource, text] = event.exec(stripVTControlCharacters(line)) ?? [];
  if (text) console.log(`        ${resource}: ${text}`);
}

/** VMs of a lab begin at .11. */
function addVirtualIp({ inventory, lab }: DataCentre): void {
  const virtualIp = `${lab.host.address.replace(/\d+$/, "10")}/24`;
  writeFileSync(
    inventory,
    JSON.stringify({ ...JSON.parse(readFileSync(inventory, "utf8")), virtualIp }, null, 2),
  );
}

function cli({ lab }: DataCentre, ...args: string[]): Promise<string> {
  const vm = lab.vm(1);
  const ssh = [
    "--ssh",
    `${vm.user}@${vm.address}`,
    "--identity-file",
    vm.privateKeyFile,
    "--host-key",
    vm.hostKey,
  ];
  return captured(join(ROOT, "dist/milvus-onprem"), [...args, ...ssh]);
}

async function status(centre: DataCentre): Promise<void> {
  // Throws unless the cluster is healthy.
  const text = await cli(centre, "status");
  console.error(text);
  console.log(`\n${text.split("\n").slice(0, STATUS_LINES).join("\n")}`);
}

const howToGoOn = ({ envFile }: DataCentre, example: string, endpoints: string[]): string => `
The cluster runs. Clients connect to ${endpoints.length === 1 ? "its virtual IP," : "any of"} ${endpoints.join(", ")},
as "root"; its password: terraform -chdir=${stackOf(example)} output -raw rootPassword

  npm run lab -- ssh 1                    a shell on the first VM; then: milvus-onprem status, milvus-onprem smoke
  npm run lab -- kill 1                   cut its power; "npm run lab -- start 1" brings it back
  . ${relative(ROOT, envFile)} && cd examples/${example} && npx cdktf diff
                                          no changes; edit main.ts and look again
  npm run demo:down                       remove the VMs, and the cluster with them`;

process.exitCode = 1; // until main has ended: if a promise never settles, Node exits silently, which would look like success
main().then(
  () => (process.exitCode = 0),
  (error: Error) => console.error(error.message),
);

/** `npm run demo` starts a lab with three VMs, and deploys examples/three-peers to it with `cdktf deploy`. Standard error is the log. */
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import { ensureRegistry } from "../lab/registry";
import { run as captured } from "../lab/run";
import { dataCentre, type DataCentre } from "./data-centre";
import { searchColours } from "./demo-search";
import { bin, must, ROOT } from "./exec";
import { stage } from "./stage";

const EXAMPLE = join(ROOT, "examples/three-peers");
const STACK = join(EXAMPLE, "cdktf.out/stacks/three-peers");
/** Name, health, service, leader and virtual IP. The log has the rest. */
const STATUS_LINES = 5;

async function main(): Promise<void> {
  await stage("images (some minutes, the first time)", () => ensureRegistry(["2.3.5"]));
  const centre = await stage("three VMs", () => dataCentre({ name: "demo" }));
  addVirtualIp(centre);
  const env = { ...centre.env, CI: "1" }; // plain lines instead of a spinner
  // If the stand-in for hashicorp/null was rebuilt, Terraform would refuse its old hash.
  rmSync(join(STACK, ".terraform.lock.hcl"), { force: true });
  await stage("cdktf deploy: from TypeScript to a running cluster", () =>
    must(bin("cdktf"), ["deploy", "--auto-approve"], { cwd: EXAMPLE, env, toStderr: true }),
  );
  const output = (name: string): Promise<string> =>
    captured("terraform", ["output", "-raw", name], { cwd: STACK, env });
  const [endpoint, password] = await Promise.all([output("endpoint"), output("rootPassword")]);
  await status(centre);
  console.log(`\nA search through ${endpoint}, ${await searchColours(endpoint, password)}`);
  console.log(howToGoOn(centre, endpoint));
}

/** VMs of a lab begin at .11. */
function addVirtualIp({ inventory, lab }: DataCentre): void {
  const virtualIp = `${lab.host.address.replace(/\d+$/, "10")}/24`;
  writeFileSync(
    inventory,
    JSON.stringify({ ...JSON.parse(readFileSync(inventory, "utf8")), virtualIp }, null, 2),
  );
}

async function status({ lab }: DataCentre): Promise<void> {
  const vm = lab.vm(1);
  const ssh = [
    "--ssh",
    `${vm.user}@${vm.address}`,
    "--identity-file",
    vm.privateKeyFile,
    "--host-key",
    vm.hostKey,
  ];
  // Throws unless the cluster is healthy.
  const text = await captured(join(ROOT, "dist/milvus-onprem"), ["status", ...ssh]);
  console.error(text);
  console.log(`\n${text.split("\n").slice(0, STATUS_LINES).join("\n")}`);
}

const howToGoOn = ({ envFile }: DataCentre, endpoint: string): string => `
The cluster runs. Clients connect to its virtual IP, ${endpoint},
as "root"; its password: terraform -chdir=examples/three-peers/cdktf.out/stacks/three-peers output -raw rootPassword

  npm run lab -- ssh 1                    a shell on the first VM; then: milvus-onprem status, milvus-onprem smoke
  npm run lab -- kill 1                   cut its power; "npm run lab -- start 1" brings it back
  . ${relative(ROOT, envFile)} && cd examples/three-peers && npx cdktf diff
                                          no changes; edit main.ts and look again
  npm run demo:down                       remove the VMs, and the cluster with them`;

process.exitCode = 1; // until main has ended: if a promise never settles, Node exits silently, which would look like success
main().then(
  () => (process.exitCode = 0),
  (error: Error) => console.error(error.message),
);

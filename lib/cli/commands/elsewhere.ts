import { type Command, InvalidArgumentError, Option } from "commander";
import type { Comparison } from "../../backups/portable/compare";
import { names, parseEndpoint, rename } from "../arguments";
import type { Elsewhere } from "../backups/login";
import { EXIT, UsageError } from "../exit";
import { bytes } from "../format";
import { outputOption } from "../options";
import { type OutputFormat, print } from "../output";
import { table } from "../table";
import { reportText } from "./restore-backup";

const ADDRESS = "address or URL of that Milvus; https://host:port for TLS";

interface Common extends Omit<Elsewhere, "address"> {
  readonly collections?: string[];
  readonly output: OutputFormat;
}

interface RestoreExport extends Common {
  readonly into: string;
  readonly rename: Readonly<Record<string, string>>;
  readonly dropExisting: boolean;
  readonly keepExisting: boolean;
  readonly load: boolean;
  readonly dryRun: boolean;
}

/** Commands for a Milvus outside of our clusters, such as Milvus Lite on a laptop. The engine takes time to load, so they import it when they run. */
export function addElsewhere(program: Command): void {
  addRestoreExport(program);
  addExportMilvus(program);
  addCompareExport(program);
}

function addRestoreExport(program: Command): void {
  withLogin(program.command("restore-export"))
    .description("restore an exported backup into another Milvus, or into Milvus Lite on a laptop")
    .argument("<directory>", "directory that export-backup or export-milvus has written")
    .requiredOption("--into <host:port>", ADDRESS, endpoint)
    .option("--collections <names>", "only these, comma-separated", names)
    .option("--rename <from=to>", "restore one under another name; may be repeated", rename, {})
    .option(
      "--drop-existing",
      "replace collections that exist, each once the restored one is complete",
      false,
    )
    .addOption(
      new Option("--keep-existing", "leave collections that exist as they are")
        .default(false)
        .conflicts("dropExisting"),
    )
    .option("--no-load", "don't load any collection")
    .option("--dry-run", "only show what a restore would do, and any conflicts", false)
    .addOption(outputOption())
    .action(async (directory: string, { into: address, output, ...o }: RestoreExport) => {
      const { restoreExport } = await import("../backups/elsewhere.js");
      const { restored, ...found } = await restoreExport({ ...o, address }, directory, o);
      const rows = restored.reduce((sum, c) => sum + c.rows, 0);
      const report = { ...found, dryRun: o.dryRun, rows };
      print(output, report, (r) => reportText(r)!);
      process.exitCode = report.refusals.length > 0 ? EXIT.failed : EXIT.ok;
    });
}

function addExportMilvus(program: Command): void {
  withLogin(program.command("export-milvus"))
    .description("write all rows of another Milvus, or of Milvus Lite, into a directory, for import-backup")
    .argument("<host:port>", ADDRESS, endpoint)
    .requiredOption("--to <directory>", "directory in which a folder for it is created")
    .requiredOption("--name <name>", "name of the directory and of the backup")
    .option("--collections <names>", "only these, comma-separated", names)
    .addOption(outputOption())
    .action(async (address: string, o: Common & { to: string; name: string }) => {
      const { exportMilvus } = await import("../backups/elsewhere.js");
      const done = await exportMilvus({ ...o, address }, o.to, o);
      print(o.output, done, (d) => `${d.directory}: ${d.files} files, ${bytes(d.bytes)}`);
      process.exitCode = EXIT.ok;
    });
}

function addCompareExport(program: Command): void {
  withLogin(program.command("compare-export"))
    .description("compare every row of an exported backup with a running Milvus")
    .argument("<directory>", "directory that export-backup or export-milvus has written")
    .requiredOption("--with <host:port>", ADDRESS, endpoint)
    .option("--collections <names>", "only these, comma-separated", names)
    .addOption(outputOption())
    .action(async (directory: string, o: Common & { with: string }) => {
      const { compareExport } = await import("../backups/elsewhere.js");
      const collections = await compareExport({ ...o, address: o.with }, directory, o.collections);
      const head = ["collection", "saved rows", "server rows", "compared", "result"];
      print(o.output, { collections }, () => table(head, collections.map(comparisonRow)));
      process.exitCode = collections.some(({ problem }) => problem) ? EXIT.failed : EXIT.ok;
    });
}

function comparisonRow({ name, savedRows, serverRows, compared, newKeys, problem }: Comparison): string[] {
  const result = problem ?? (newKeys ? "only counted: the rows have new keys" : "equal");
  return [name, String(savedRows), String(serverRows), String(compared), result];
}

function withLogin(command: Command): Command {
  return command
    .option("--user <name>", "Milvus user (default: root)")
    .option("--password-file <file>", "file with the user's password")
    .addOption(
      new Option("--token-file <file>", "file with a Milvus token: an API key, or user:password").conflicts([
        "user",
        "passwordFile",
      ]),
    )
    .option("--ca-file <file>", "CA certificate of the server (default: the public CAs)")
    .option("--server-name <name>", "name in the server's certificate, if it isn't the host")
    .option("--cert-file <file>", "client certificate for mutual TLS")
    .option("--key-file <file>", "private key of the client certificate");
}

/** Returns `host:port` or `https://host:port`. */
function endpoint(text: string): string {
  // Commander would print the argument, and with it the password.
  if (text.includes("@"))
    throw new UsageError("the address must not contain credentials: use --user and --password-file");
  const [, scheme, host = text] = /^(https?|tcp|grpc):\/\/([^/]+)\/?$/i.exec(text) ?? [];
  const isTls = scheme?.toLowerCase() === "https";
  const address = scheme && !/:\d+$/.test(host) ? `${host}:${isTls ? 443 : 19530}` : host;
  if (parseEndpoint(address)) return isTls ? `https://${address}` : address;
  throw new InvalidArgumentError("expected host:port, or a URL without a path such as https://host:19530.");
}

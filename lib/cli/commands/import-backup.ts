import type { Command } from "commander";
import { basename, dirname } from "node:path/posix";
import { Readable } from "node:stream";
import { MANIFEST } from "../../backups/manifest";
import { eachFile, inDirectory, inStore, refuseUnseen, totalOf, type Source } from "../backups/source";
import { storeAt, storeOptions, type StoreOptions } from "../backups/store";
import type { Cluster } from "../cluster";
import { clusterCommand } from "../cluster-command";
import { EXIT } from "../exit";
import { bytes } from "../format";
import { print } from "../output";

export function addImportBackup(program: Command): void {
  const command = program
    .command("import-backup")
    .description("copy an exported backup into this or another cluster; rerun it to resume")
    .argument("<place>", "the backup's own directory, or s3://bucket/folder/name")
    .option("--name <name>", "default: its own name");
  clusterCommand<{ name?: string } & StoreOptions>(
    storeOptions(command),
    async ({ cluster, o }, place = "") => {
      const done = await importBackup(cluster, await sourceAt(place, o, cluster), o.name);
      print(
        o.output,
        done,
        (d) => `"${d.name}": ${d.files} files, ${bytes(d.bytes)}; restore it with restore-backup`,
      );
      return EXIT.ok;
    },
  );
}

async function sourceAt(place: string, o: StoreOptions, cluster: Cluster): Promise<Source> {
  const whole = place.replace(/\/+$/, "");
  const store = await storeAt(place.startsWith("s3://") ? dirname(whole) : place, o, cluster);
  if (store) return inStore(store, basename(whole));
  refuseUnseen(cluster, place);
  return inDirectory(place);
}

interface Imported {
  readonly name: string;
  readonly files: number;
  readonly bytes: number;
}

/** Checks all files of a backup, then sends them. The manifest comes last. */
export async function importBackup(cluster: Cluster, from: Source, as?: string): Promise<Imported> {
  const found = await from.manifest();
  const manifest = { ...found, name: as ?? found.name };
  const { name } = manifest;
  await eachFile(manifest, async (file) => {
    if (await from.isWhole(file)) return;
    throw new Error(`${from.nameOf(file.path)} is missing or damaged`);
  });
  await cluster.ask((client) => client.backups.begin(name));
  await eachFile(manifest, async ({ path, bytes, sha256 }) => {
    const written = await cluster.ask((client) =>
      client.backups.put(name, path, { stream: from.open(path), bytes }),
    );
    if (written.sha256 !== sha256) throw new Error(`${path} was corrupted in transit: run the import again`);
  });
  const text = Buffer.from(JSON.stringify(manifest));
  await cluster.ask((client) =>
    client.backups.put(name, MANIFEST, { stream: Readable.from([text]), bytes: text.length }),
  );
  return { name, ...totalOf(manifest) };
}

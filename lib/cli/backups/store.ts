import type { Command } from "commander";
import { BucketTarget } from "../../backups/bucket";
import { s3Client } from "../../backups/s3-client";
import type { BackupTarget } from "../../backups/target";
import { checkSecret } from "../../cluster/limits";
import { parseEndpoint } from "../../cluster/storage";
import { readText, unquoted } from "../../util/user-text";
import type { Cluster } from "../cluster";
import { UsageError } from "../exit";
import { refuseUnseen } from "./source";

/** Options for an S3 store. */
export interface StoreOptions {
  readonly s3Endpoint?: string;
  readonly s3Region?: string;
  readonly s3KeyFile?: string;
  readonly s3CaFile?: string;
}

export function storeOptions(command: Command): Command {
  return command
    .option("--s3-endpoint <url>", "for s3://…: https://host[:port] of the store")
    .option(
      "--s3-key-file <file>",
      "for s3://…: file with the access key on one line, its secret on the next",
    )
    .option("--s3-region <region>", "for s3://…: region of the bucket")
    .option("--s3-ca-file <file>", "for s3://…: file with the CA (PEM) that signed the store's certificate");
}

/** A folder in a bucket; undefined if the place is a directory. Throws UsageError. */
export async function storeAt(
  place: string,
  o: StoreOptions,
  cluster: Cluster,
): Promise<BackupTarget | undefined> {
  if (!place.startsWith("s3://")) return refuseStray(o);
  const [, bucket, folder] = /^s3:\/\/([^/?#@]+)\/([^?#@]+?)\/*$/.exec(place) ?? [];
  // The message doesn't quote it, because somebody may have written keys into it.
  if (bucket === undefined || folder === undefined)
    throw new UsageError("an S3 location is s3://bucket/folder, and its keys are in a file (--s3-key-file)");
  const endpoint = o.s3Endpoint === undefined ? undefined : parseEndpoint(o.s3Endpoint);
  if (!endpoint) throw new UsageError("s3://…: give the store as --s3-endpoint https://host[:port]");
  if (o.s3KeyFile === undefined) throw new UsageError("s3://…: a store needs keys: give --s3-key-file");
  const read = async (file: string): Promise<string> => {
    refuseUnseen(cluster, file);
    return readText(file);
  };
  const { accessKey, secretKey } = twoKeys("--s3-key-file", await read(o.s3KeyFile));
  const caPem = o.s3CaFile === undefined ? undefined : await read(o.s3CaFile);
  const client = s3Client(
    { ...endpoint, region: o.s3Region, pathStyle: true, caPem },
    { accessKey, secretKey },
  );
  return new BucketTarget({ client, bucket, folder, name: `s3://${bucket}/${folder}` });
}

function refuseStray({ s3Endpoint, s3Region, s3KeyFile, s3CaFile }: StoreOptions): undefined {
  if ([s3Endpoint, s3Region, s3KeyFile, s3CaFile].some((value) => value !== undefined))
    throw new UsageError("--s3-… needs a location of the form s3://bucket/folder");
}

/** Reads the keys of a store from the text of a file. Throws UsageError, whose message has no keys. */
export function twoKeys(option: string, text: string): { accessKey: string; secretKey: string } {
  const [accessKey, secretKey, ...more] = keysIn(text.trim().split(/\s*\n\s*/)).map(unquoted);
  if (!accessKey || !secretKey || more.length > 0)
    throw new UsageError(
      `${option}: the file must have two lines, the access key and its secret, or be the CSV file or one profile of AWS`,
    );
  const wrong = checkSecret(accessKey) ?? checkSecret(secretKey);
  if (wrong !== undefined) throw new UsageError(`${option}: ${wrong}`);
  return { accessKey, secretKey };
}

/** The AWS console's CSV file has a header. A credentials file, an env file and the CSV file of root keys have `name=value` lines. */
function keysIn(lines: readonly string[]): readonly string[] {
  const names = [/^(aws)?accesskeyid$/, /^(aws)?secret(access)?key$/];
  const folded = (name: string): string => name.toLowerCase().replace(/^export |[^a-z]/g, "");
  const [header = [], ...rows] = lines.map((line) => line.split(","));
  const columns = names.map((name) => header.findIndex((cell) => name.test(folded(cell))));
  if (!columns.includes(-1)) return rows.flatMap((row) => columns.map((column) => row[column] ?? ""));
  const settings = lines.map((line) => line.split(/=(.*)/));
  const named = names.flatMap((name) => settings.filter(([key = ""]) => name.test(folded(key))));
  return named.length > 0 ? named.map(([, value = ""]) => value) : lines;
}

import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Lab } from "../../lab";
import { debianImages } from "../../lab/images/catalogue";
import { ROOT } from "../../tools/exec";
import { virtualIpOf } from "./shared-cluster";

/** A page of the manual as its reader uses it: with their own addresses instead of the examples. */
export class Page {
  private readonly text: string;

  constructor(file: string, own: Readonly<Record<string, string>>) {
    this.text = Object.entries(own).reduce(
      (text, [example, value]) => {
        if (!text.includes(example)) throw new Error(`${file} does not have ${example}`);
        return text.replaceAll(example, value);
      },
      readFileSync(join(ROOT, file), "utf8"),
    );
  }

  /** The block of code that contains a text. */
  block(containing: string): string {
    const blocks = [...this.text.matchAll(/^```\w*\n(.*?)^```/gms)].map(([, code]) => code!);
    const found = blocks.find((code) => code.includes(containing));
    if (found === undefined) throw new Error(`the page has no block with ${containing}`);
    return found;
  }

  /** The output that the page shows for a command, split at each "…". */
  shownBelow(command: string): string[] {
    const [, ...lines] = this.block(`$ ${command}\n`).split("\n");
    return lines.flatMap((line) => line.split("…")).filter((piece) => /\w/.test(piece));
  }
}

/** A page whose program deploys Milvus 2.6 to the three VMs of a lab. */
export function pageOn(lab: Lab, file: string, changes: Readonly<Record<string, string>> = {}): Page {
  const { user, privateKeyFile } = lab.vm(1);
  // The lab has no internet. Its own registry has the images, with other versions of etcd and nginx.
  const images = `registry: "${lab.registry}", images: ${JSON.stringify(debianImages(lab.registry))}`;
  return new Page(file, {
    ...changes,
    "10.0.0.10": virtualIpOf(lab),
    ...Object.fromEntries(lab.vms.map(({ index, address }) => [`10.0.0.1${index}`, address])),
    'user: "ops"': `user: "${user}"`,
    "~/.ssh/id_ed25519": privateKeyFile,
    "<git URL of this repository>": `git+file://${ROOT}`,
    "version: MilvusVersion.V2_6,": `version: MilvusVersion.V2_6, ${images},`,
  });
}

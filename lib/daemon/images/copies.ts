import { peerClient } from "../../api/peers";
import type { ImageReply } from "../../api/wire";
import type { ClusterSpec, PeerSpec } from "../../cluster/spec";
import { isFromNear } from "../../host/network";
import { bytesText } from "../../plan/text";
import { peerImages } from "../../render";
import { DeadlineError, messageOf, until } from "../../util/wait";
import type { DaemonConfig } from "../config";
import type { ImageOffer } from "./offer";
import { counted, type ImageArchives, Stall } from "./transfer";

/** Time for another daemon to ask its Docker engine. */
const ASK_MS = 10_000;
/** All peers start to get their images at the same time. After this, nobody waits for one that hasn't begun. */
const BEGIN_MS = 20_000;
/** Added for each further peer, so that peers that stop waiting don't all begin at once. */
const TURN_MS = 3_000;
/** How long to wait without progress: the other peer may be packing a large image. */
const STALL_TIMEOUT_MS = 90_000;
/** No bytes arrive while a large image is packed there or unpacked here. */
const STALL_MS = 180_000;
const REPORT_EVERY_BYTES = 8 << 20;

export interface ImageCopiesOptions extends Pick<DaemonConfig, "identity" | "tls"> {
  readonly offer: ImageOffer;
  readonly archives: ImageArchives;
  /** @default BEGIN_MS */
  readonly beginMs?: number;
  /** @default STALL_TIMEOUT_MS */
  readonly stallTimeoutMs?: number;
}

export interface CopyOptions {
  /** The peers of this spec are asked. */
  readonly spec: ClusterSpec;
  readonly signal: AbortSignal;
  readonly tell: (at: string) => void;
}

/** Images that peers copy from each other, so that each image is pulled only once. */
export class ImageCopies {
  constructor(private readonly options: ImageCopiesOptions) {}

  /** Tells the other peers how far this one is with getting an image; undefined once it has stopped. */
  coming(reference: string, at: string | undefined): void {
    this.options.offer.coming(reference, at);
  }

  /**
   * Copies an image from a peer that has it, or is about to have it. False if there is none: then it is this peer's turn to pull.
   * Rejects only with the signal's reason.
   */
  async copy(reference: string, asked: CopyOptions): Promise<boolean> {
    // An archive doesn't keep an image's digest, so Docker wouldn't find the copy by this reference.
    if (reference.includes("@")) return false;
    const search = new Search(reference, this.options, asked);
    const deadlineMs = this.options.stallTimeoutMs ?? STALL_TIMEOUT_MS;
    try {
      await until(() => search.look(), {
        what: "from another peer",
        deadlineMs,
        everyMs: 1_000,
        mark: () => search.at,
        works: true,
        signal: asked.signal,
        onDetail: asked.tell,
      });
    } catch (error) {
      if (!(error instanceof DeadlineError)) throw error;
    }
    return search.found;
  }
}

type Answer = ImageReply & { readonly peer: PeerSpec };

class Search {
  found = false;
  /** Progress of the peers that this one waits for. */
  at = "";
  private readonly begun = performance.now();
  private readonly failed = new Set<string>();
  private readonly before: readonly string[];

  constructor(
    private readonly reference: string,
    private readonly options: ImageCopiesOptions,
    private readonly asked: CopyOptions,
  ) {
    const isNear = isFromNear(reference);
    this.before = isNear ? [] : pullersBefore(options.identity.name, reference, asked.spec);
  }

  /** What this peer waits for; undefined once the image is here, or when no other peer has it or is getting it. */
  async look(): Promise<string | undefined> {
    const answers = await this.askAll();
    const holder = answers.find(({ state }) => state === "here");
    if (holder) return this.copyFrom(holder);
    const awaited = answers.filter((answer) => this.isAwaited(answer));
    this.at = awaited.map(({ peer, at }) => `${peer.name}: ${at ?? "about to begin"}`).join("; ");
    return awaited.length > 0 ? this.at : undefined;
  }

  private isAwaited({ state, peer }: Answer): boolean {
    if (state === "busy") return true;
    const turn = this.before.indexOf(peer.name);
    const beginMs = (this.options.beginMs ?? BEGIN_MS) + turn * TURN_MS;
    return turn >= 0 && (state === "coming" || performance.now() - this.begun < beginMs);
  }

  /** Answers of the other peers, without those that are down or run a release that can't answer this. */
  private async askAll(): Promise<Answer[]> {
    const { spec, signal } = this.asked;
    const others = after(spec.peers, this.options.identity.name).filter(({ name }) => !this.failed.has(name));
    const answers = others.map(async (peer): Promise<Answer[]> => {
      const client = peerClient(peer, spec.ports.daemon, this.options.tls, ASK_MS);
      return client.images.look(this.reference).then(
        (reply) => [{ ...reply, peer }],
        () => [],
      );
    });
    const found = (await Promise.all(answers)).flat();
    signal.throwIfAborted();
    return found;
  }

  private async copyFrom({ peer, bytes = 0 }: Answer): Promise<string | undefined> {
    try {
      await this.receive(peer, bytes);
      this.found = true;
      return undefined;
    } catch (error) {
      this.asked.signal.throwIfAborted();
      this.failed.add(peer.name);
      return messageOf(error);
    }
  }

  private async receive(peer: PeerSpec, bytes: number): Promise<void> {
    const { reference } = this;
    const { archives, tls } = this.options;
    const { spec, signal: outer, tell } = this.asked;
    await this.mustHaveRoom(peer, bytes);
    const client = peerClient(peer, spec.ports.daemon, tls, ASK_MS);
    const stall = new Stall(STALL_MS, peer.name);
    await stall.watch(outer, async (signal) => {
      const { body, close } = await client.images.open(reference, signal);
      let reported = 0;
      const archive = counted(body, (total) => {
        if (total - reported < REPORT_EVERY_BYTES) return;
        reported = total;
        const at = `${bytesText(total)} of about ${bytesText(bytes)} from ${peer.name}`;
        stall.moved(at);
        tell(at);
      });
      try {
        await archives.load(archive, signal);
      } finally {
        archive.destroy();
        close();
      }
    });
    if ((await archives.bytes(reference)) === undefined)
      throw new Error(`${peer.name} sent an archive that does not contain ${reference}`);
  }

  private async mustHaveRoom({ name }: PeerSpec, bytes: number): Promise<void> {
    const { archives } = this.options;
    const [free, needed] = await Promise.all([archives.freeBytes(), archives.bytesToLoad(bytes)]);
    if (free >= needed) return;
    throw new Error(
      `not enough disk space to copy ${this.reference} from ${name}: ${bytesText(needed)} are needed on Docker's disk, ${bytesText(free)} are free`,
    );
  }
}

/** All other peers, beginning with the next one, so that not everybody copies from the same peer. */
function after(peers: readonly PeerSpec[], name: string): PeerSpec[] {
  const at = peers.findIndex((peer) => peer.name === name);
  return [...peers.slice(at + 1), ...peers.slice(0, Math.max(0, at))];
}

/** Peers that need an image, in the order in which they should pull it. Each image begins with a different one, to spread the work. */
export function pullers(reference: string, spec: ClusterSpec): string[] {
  const names = spec.peers.filter((p) => peerImages(spec, p).includes(reference)).map((p) => p.name);
  const start = [...reference].reduce((sum, letter) => sum + letter.charCodeAt(0), 0) % names.length;
  return [...names.slice(start), ...names.slice(0, start)];
}

function pullersBefore(name: string, reference: string, spec: ClusterSpec): string[] {
  const turns = pullers(reference, spec);
  return turns.slice(0, Math.max(0, turns.indexOf(name)));
}

import { z } from "zod";
import { monotonicMs } from "../../../util/clock";

export type Hold = z.infer<typeof hold>;
export const hold = z.object({
  owner: z.string(),
  /** "*" for all. */
  service: z.string(),
  reason: z.string(),
  /** Monotonic, so it only holds until a reboot. */
  untilMs: z.number(),
});

/** Who works on which local service, and why. The watchdog leaves those alone. Each hold expires, because its owner may die. */
export class Holds {
  private holds: readonly Hold[] = [];

  constructor(private readonly now = monotonicMs) {}

  get active(): Hold[] {
    return this.holds.filter(({ untilMs }) => untilMs > this.now());
  }

  set(owner: string, service: string, reason: string, ms: number): void {
    this.release(owner, service);
    this.holds = [...this.holds, { owner, service, reason, untilMs: this.now() + ms }];
  }

  /** Holds of other owners stay. */
  release(owner: string, service: string): void {
    this.holds = this.active.filter((held) => held.owner !== owner || held.service !== service);
  }

  /** Adds the holds of the previous daemon. */
  restore(holds: readonly Hold[]): void {
    this.holds = [...this.holds, ...holds];
  }

  why(service: string): string | undefined {
    return this.active.find((held) => held.service === service || held.service === "*")?.reason;
  }
}

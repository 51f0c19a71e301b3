// Measures the capacity of a cluster, and what it still does when it is offered twice as much.

import { openLoop } from "../compare/open_loop.ts";
import { Flood, FLOOD_KEY } from "./flood.ts";
import { interruptible, pause } from "./interruption.ts";
import type { Figures } from "./outcome.ts";
import type { Stage } from "./stage.ts";
import type { WriteCount } from "./store_reader.ts";

/** The time for the handshakes, and for nodes that have just restarted to compile their code. */
const WARM_UP_SECONDS = 2;
const CAPACITY_SECONDS = 5;
const OVERLOAD_FACTOR = 2;
const BYSTANDER_RATE = 10;
/** With less of the planned rate, the overload is not the one that the aims speak of. */
const OFFERED_SHARE_MIN = 0.9;

/** Puts the loads on one cluster. */
export class Overloader {
  readonly #stage: Stage;
  #flood: Flood | null = null;
  #capacity = NaN;

  constructor(stage: Stage) {
    this.#stage = stage;
  }

  /** The processes of the present load. */
  get pids(): number[] {
    return this.#flood?.pids ?? [];
  }

  /** Measures the puts a second of a closed loop. */
  async measureCapacity(): Promise<Figures> {
    const seconds = WARM_UP_SECONDS + CAPACITY_SECONDS;
    await using flood = new Flood(this.#stage.floodAccess, { seconds });
    this.#flood = flood;
    await pause(WARM_UP_SECONDS);
    const [first] = await Promise.all([this.#highestCount(), pause(CAPACITY_SECONDS)]);
    this.#capacity = await this.#servedRateSince(first);
    await flood.offeredRate();
    if (this.#capacity === 0) throw new Error("Cannot measure the capacity: No put has succeeded");
    return { servedRate: this.#capacity };
  }

  /** Offers twice the measured capacity, while a bystander writes to each node in turn. */
  async overload(seconds: number): Promise<Figures> {
    const { floodAccess, system: { nodes } } = this.#stage;
    const put = (number: number) => nodes[number % nodes.length]!.put("bystander", `${number}`);
    // The bystander has its connections before the load begins.
    await interruptible(Promise.allSettled(nodes.map((_, at) => put(at))));
    const plannedRate = OVERLOAD_FACTOR * this.#capacity;
    const first = await this.#highestCount();
    await using flood = new Flood(floodAccess, { seconds, rate: plannedRate });
    this.#flood = flood;
    const bystander = openLoop(put, { rate: BYSTANDER_RATE, seconds });
    await pause(seconds);
    const servedRate = await this.#servedRateSince(first);
    const offeredRate = await flood.offeredRate();
    const { maxMs, failed } = await interruptible(bystander);
    return {
      plannedRate,
      offeredRate,
      servedRate,
      servedPercent: 100 * servedRate / this.#capacity,
      bystanderMsMax: maxMs,
      bystanderFailures: failed,
    };
  }

  /** Returns the count of the node that is furthest ahead. */
  async #highestCount(): Promise<WriteCount> {
    const counts = await this.#stage.reader.writeCounts(FLOOD_KEY);
    return counts.reduce((highest, count) => count.writes > highest.writes ? count : highest);
  }

  /** Returns the puts that the store has applied in a second since an earlier count. */
  async #servedRateSince(first: WriteCount): Promise<number> {
    const after = await this.#stage.reader.writeCounts(FLOOD_KEY);
    // A follower may lag. A late answer includes more of the backlog, so each has its own time.
    const rates = after.map(({ writes, atMs }) =>
      1_000 * (writes - first.writes) / (atMs - first.atMs)
    );
    return Math.max(0, ...rates);
  }
}

/** Returns a remark if an overload was smaller than planned. */
export function offerRemarksOf({ plannedRate, offeredRate }: Figures): string[] {
  if (plannedRate === undefined || offeredRate === undefined) return [];
  if (Number.isNaN(offeredRate)) return ["The offered rate is unknown: h2load did not end."];
  const share = offeredRate / plannedRate;
  if (share >= OFFERED_SHARE_MIN) return [];
  return [
    `Only ${Math.floor(100 * share)}% of the planned puts were offered: ` +
    "the generator fell behind, or the nodes held up its connections.",
  ];
}

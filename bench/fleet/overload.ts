// Measures the capacity of a cluster, and what it still does when it is offered twice as much.

import { openLoop } from "../compare/open_loop.ts";
import { Flood } from "./flood.ts";
import { interruptible } from "./interruption.ts";
import type { Figures } from "./outcome.ts";
import type { Stage } from "./stage.ts";

/** The time for the nodes to compile their code and grow their heaps, until which they get faster. */
const WARM_UP_SECONDS = 20;
const CAPACITY_SECONDS = 5;
const OVERLOAD_FACTOR = 2;
const BYSTANDER_RATE = 10;
/** A slower put gets a remark, and fails no run: a busy machine can cause one. */
const BYSTANDER_MS_AIM = 1_000;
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
    const shape = { warmUpSeconds: WARM_UP_SECONDS, seconds: CAPACITY_SECONDS };
    await using flood = new Flood(this.#stage.floodAccess, shape);
    this.#flood = flood;
    this.#capacity = (await flood.rates()).servedRate;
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
    await using flood = new Flood(floodAccess, { warmUpSeconds: 0, seconds, rate: plannedRate });
    this.#flood = flood;
    await flood.untilConnected();
    const bystander = openLoop(put, { rate: BYSTANDER_RATE, seconds });
    const { offeredRate, servedRate } = await flood.rates();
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
}

/** Returns a remark if a put of the bystander took longer than it should. */
export function bystanderRemarksOf({ bystanderMsMax = 0 }: Figures): string[] {
  if (bystanderMsMax <= BYSTANDER_MS_AIM) return [];
  return [`A put of the bystander took longer than the aim of ${BYSTANDER_MS_AIM / 1_000} s.`];
}

/** Returns a remark if an overload was smaller than planned. */
export function offerRemarksOf({ plannedRate, offeredRate }: Figures): string[] {
  if (plannedRate === undefined || offeredRate === undefined) return [];
  const share = offeredRate / plannedRate;
  if (share >= OFFERED_SHARE_MIN) return [];
  return [
    `Only ${Math.floor(100 * share)}% of the planned puts were offered: ` +
    "the generator fell behind.",
  ];
}

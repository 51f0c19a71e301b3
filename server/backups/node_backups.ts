// The backups of a node in all its targets. Each target has a schedule of its own, so that none waits
// for another.

import type { HostJson } from "@raftkv/core/api";
import type { BackupState } from "@raftkv/core/raft";
import type { BackupConfig } from "../config/backup_settings.ts";
import type { Clock } from "../host/host.ts";
import { openTargets } from "./open_targets.ts";
import { type BackedUpNode, ScheduledBackups } from "./schedule.ts";

/**
 * The time that a stop gives to the last upload, and then to a disk that may hang. A store's first upload
 * takes six requests in a row. Both together stay below the ten seconds after which Docker kills.
 */
const FLUSH_WAIT_MS_MAX = 6_000;
const ABORT_WAIT_MS_MAX = 2_000;

/** Starts, reports and stops the schedules of a node. */
export class NodeBackups {
  readonly #clock: Clock;
  readonly #stopped = new AbortController();
  /** The schedules, by their field in the node's status. */
  readonly #schedules: ReadonlyMap<"backups" | "bucket", ScheduledBackups>;

  constructor(node: BackedUpNode & BackupConfig) {
    const { host } = node;
    const { signal } = this.#stopped;
    this.#clock = host.clock;
    this.#schedules = new Map(
      openTargets(node, { host, signal }).map((target) => [
        target.isRemote ? "bucket" : "backups",
        new ScheduledBackups({ ...node, target, signal }),
      ]),
    );
  }

  /** The newest backup in any target, and the failure of any. */
  get state(): BackupState {
    const states = Array.from(this.#schedules.values(), ({ state }) => state);
    const lasts = states.flatMap(({ last }) => last ?? []).sort((a, b) => a.ageMs - b.ageMs);
    const failure = states.findLast((state) => state.failure !== null)?.failure ?? null;
    return { intervalMs: states[0]!.intervalMs, last: lasts[0] ?? null, failure };
  }

  /** The summaries of the targets, for the node's status. */
  get targets(): Pick<HostJson, "backups" | "bucket"> {
    return Object.fromEntries(
      this.#schedules.entries().flatMap(([field, { summary }]) =>
        summary ? [[field, summary]] : []
      ),
    );
  }

  start(): void {
    for (const schedule of this.#schedules.values()) schedule.start();
  }

  /** Lets the log follow a change of the node's role or snapshot. */
  review(): void {
    for (const { follower } of this.#schedules.values()) follower.review();
  }

  /** Uploads the rest of the log of a node that stops cleanly, if that takes only a short time. */
  async flush(): Promise<void> {
    await this.#within(FLUSH_WAIT_MS_MAX, ({ follower }) => follower.flush());
    for (const schedule of this.#schedules.values()) schedule.reportUnfinishedUpload();
  }

  /** Ends the schedules, and aborts what is in progress. */
  stop(): Promise<void> {
    this.#stopped.abort();
    return this.#within(ABORT_WAIT_MS_MAX, async (schedule) => {
      await Promise.all([schedule.settled, schedule.follower.settled]);
    });
  }

  async #within(
    waitMs: number,
    work: (schedule: ScheduledBackups) => Promise<void>,
  ): Promise<void> {
    const late = Promise.withResolvers<void>();
    const timer = this.#clock.setTimer(waitMs, late.resolve);
    await Promise.race([Promise.all(this.#schedules.values().map(work)), late.promise]);
    timer.cancel();
  }
}

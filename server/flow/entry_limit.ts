// How many small writes a node may have under way.
//
// A renewal's result waits for all entries before it, so the limit stands for an amount of the thread's
// time. No fixed number does that: one that suits a slow processor would leave a fast one idle. The
// duration of writes is no guide either, since a slow disk prolongs them however few there are. On such a
// disk the limit grows, so that the thread has work for the time of a sync.

import type { Clock } from "../host/host.ts";
import { BUDGET_MS } from "../scheduler.ts";

/** The limit of a node that has not applied many entries lately. */
export const ENTRIES_AT_START = 256;

/** The replica, as far as the limit watches it. */
interface Applying {
  readonly lastApplied: { readonly index: number } | null;
}

/** The disk of the node. */
interface Syncing {
  readonly diskSyncMs: number;
}

/** Derives the limit from the time in which this node applies entries. */
export class EntryLimit {
  readonly #replica: Applying;
  readonly #disk: Syncing;
  readonly #clock: Clock;
  #appliedIndex = Infinity;
  #measuredAtMs = -Infinity;
  /** The limit on a fast disk. */
  #entriesMax = ENTRIES_AT_START;

  constructor({ replica, disk, clock }: { replica: Applying; disk: Syncing; clock: Clock }) {
    this.#disk = disk;
    this.#replica = replica;
    this.#clock = clock;
  }

  get entriesMax(): number {
    const factor = Math.max(1, this.#disk.diskSyncMs / (2 * WORK_MS));
    return Math.min(factor * this.#entriesMax, ENTRIES_MAX);
  }

  /** Measures a turn of the replica that has just ended. */
  onTurn(startMs: number): void {
    if (startMs > this.#measuredAtMs + FORGOTTEN_MS) this.#entriesMax = ENTRIES_AT_START;
    const appliedIndex = this.#replica.lastApplied?.index;
    if (appliedIndex === undefined) return;
    const entries = appliedIndex - this.#appliedIndex;
    this.#appliedIndex = appliedIndex;
    // A single entry may be a costly one.
    if (entries < 2) return;
    const durationMs = this.#clock.nowMs() - startMs;
    // In a short turn with few entries, the work that every turn has would count as theirs.
    if (entries < BATCH_ENTRIES_MIN && durationMs < BUDGET_MS) return;
    const weight = Math.min(entries / AVERAGED_ENTRIES, WEIGHT_MAX);
    const entryMs = (1 - weight) * WORK_MS / this.#entriesMax + weight * durationMs / entries;
    this.#entriesMax = Math.min(Math.max(WORK_MS / entryMs, ENTRIES_MIN), ENTRIES_MAX);
    this.#measuredAtMs = startMs;
  }
}

/** The time in which the node applies its writes. With all other work, they take several times as long. */
const WORK_MS = 15;
const ENTRIES_MIN = 128;
/** A follower forwards at most 10,000 requests, and renewals need room among them. */
const ENTRIES_MAX = 8_000;
const BATCH_ENTRIES_MIN = 8;
const AVERAGED_ENTRIES = 512;
/** An installed snapshot looks like a turn with very many entries. */
const WEIGHT_MAX = 0.5;
/** The time after which a measurement no longer counts, so that a pause of the process leaves no trace. */
const FORGOTTEN_MS = 10_000;

// Keys that are written once each. The final state then shows the fate and the revision of every write,
// and so judges each outcome, count and watch that a client was told.

import type { Outcome } from "@raftkv/client";
import type { Dice } from "../world/dice.ts";
import type { World } from "../world/world.ts";
import type { Entry, Keyspace } from "./store_client.ts";

/** The only write of a key. */
export interface LedgerWrite {
  readonly key: string;
  readonly value: number;
  readonly keyspace: Keyspace;
  /** The client, for messages. */
  readonly by: string;
  /** The revision that the client was told, or the outcome of the failure. */
  end: number | Outcome;
  /** The revision with which a linearizable read has shown it; null until one has. */
  readRevision: number | null;
}

/** The number of keys that a read has shown at a revision. */
export interface Count {
  readonly by: string;
  readonly revision: number;
  readonly count: number;
}

/** The events of a watch since its start. */
export interface Watched {
  readonly by: string;
  readonly startRevision: number;
  /** Each revision that it was told as its progress, with the number of its events by then. */
  readonly progress: { readonly revision: number; readonly count: number }[];
  readonly events: { readonly key: string; readonly revision: number }[];
}

/** The entries of a ledger in each keyspace. */
export type LedgerState = Readonly<Record<Keyspace, readonly Entry[]>>;

/** The answers that clients got about the keys with one prefix. */
export class Ledger {
  readonly prefix: string;
  readonly counts: Count[] = [];
  readonly watches: Watched[] = [];
  /** The highest revision that a client has seen in the response to a write or a linearizable read. */
  revision = 0;
  readonly #world: World;
  readonly #writes: LedgerWrite[] = [];

  constructor(world: World, prefix: string) {
    this.#world = world;
    this.prefix = prefix;
  }

  /** Returns a new write, whose outcome is unknown until the caller sets it. */
  begin(by: string, keyspace: Keyspace): LedgerWrite {
    const value = this.#writes.length;
    const write: LedgerWrite = {
      key: `${this.prefix}${value}`,
      value,
      keyspace,
      by,
      end: "unknown",
      readRevision: null,
    };
    this.#writes.push(write);
    return write;
  }

  /** Returns the revision of the last acknowledged write to a keyspace, or 0. */
  lastRevisionIn(keyspace: Keyspace): number {
    const ends = this.#writes.filter((each) => each.keyspace === keyspace).map(({ end }) => end);
    return Math.max(0, ...ends.filter((end) => typeof end === "number"));
  }

  /** Returns one of the last writes to a keyspace. */
  recent(keyspace: Keyspace, dice: Dice): LedgerWrite | undefined {
    return dice.pick(
      this.#writes.slice(-RECENT_WRITES).filter((each) => each.keyspace === keyspace),
    );
  }

  /** Checks a linearizable read of a key against what was known of its write when the read began. */
  check({ key, value, by, end, readRevision }: LedgerWrite, found: Entry | null): void {
    const write = `The write of ${key} by ${by}`;
    const shown = JSON.stringify(found);
    if (found !== null && end === "not_applied") {
      this.#world.fail(
        "phantom",
        `${write} was reported as not applied, and the store has ${shown}`,
      );
    } else if (found !== null && found.version !== 1) {
      this.#world.fail("exactlyOnce", `${write} took effect ${found.version} times`);
    } else if (typeof end === "number" && found?.revision !== end) {
      this.#world.fail("acknowledged", `${write} got revision ${end}, and a read shows ${shown}`);
    } else if (readRevision !== null && found?.revision !== readRevision) {
      this.#world.fail(
        "fresh",
        `${write} was read at revision ${readRevision}, and then as ${shown}`,
      );
    } else if (found !== null && found.value !== value) {
      this.#world.fail("phantom", `${write} had the value ${value}, and a read shows ${shown}`);
    }
  }

  /** Checks everything against the final state. */
  judge(state: LedgerState): void {
    const found = new Map([...state.keys, ...state.deno_kv].map((entry) => [entry.key, entry]));
    for (const write of this.#writes) {
      this.check(write, found.get(write.key) ?? null);
      if (write.end === "not_applied") this.#world.hit("a write is reported as not applied");
      if (write.end === "unknown" && found.has(write.key)) {
        this.#world.hit("a write of unknown outcome took effect");
      }
    }
    const [unwritten] = new Set(found.keys()).difference(
      new Set(this.#writes.map(({ key }) => key)),
    );
    if (unwritten !== undefined) this.#world.fail("phantom", `No client has written ${unwritten}`);
    const history = state.keys.toSorted((a, b) => a.revision - b.revision);
    for (const count of this.counts) this.#judgeCount(count, history);
    for (const watch of this.watches) this.#judgeWatch(watch, history);
  }

  #judgeCount({ by, revision, count }: Count, history: readonly Entry[]): void {
    const { length } = history.filter((entry) => entry.revision <= revision);
    if (count === length) return;
    this.#world.fail(
      "serializable",
      `${by} saw ${count} keys at revision ${revision}, of ${length}`,
    );
  }

  #judgeWatch(watch: Watched, history: readonly Entry[]): void {
    const { by, startRevision, events, progress } = watch;
    const due = history.filter(({ revision }) => revision > startRevision);
    for (const { revision, count } of progress) {
      if (due.filter((entry) => entry.revision <= revision).length === count) continue;
      this.#world.fail("watch", `${by} was told revision ${revision} after ${count} events`);
    }
    const at = events.findIndex(({ key, revision }, at) =>
      key !== due[at]?.key || revision !== due[at].revision
    );
    if (events.length > 0) this.#world.hit("a watch delivers events");
    if (at < 0) return;
    const [got, wanted] = [events[at], due[at]].map((each) => JSON.stringify(each));
    this.#world.fail(
      "watch",
      `${by} watched after revision ${startRevision}: ${got} for ${wanted}`,
    );
  }
}

const RECENT_WRITES = 4;

// The keys of one queue. Those of the default queue are below `["raftkv:queue"]`, and those of a named
// one below `["raftkv:queue", "named", NAME]`. Each message is at exactly one place, and moves to the
// next in one atomic write.
//
// ```text
// "ready",   time, serial, versionstamp   a message that waits for a consumer since that time
// "delayed", time, serial, versionstamp   a message that is due at that time
// "running", lease, index                 a message that a consumer has claimed
// "leases",  lease                        the length of that claim; written again to renew it
// "failed",  time, serial, versionstamp   a message without attempts left, until it expires
// "signal"                                written with each waiting message; consumers watch it
// "schedule"                              in the queue of a schedule: its record (../cron/scheduler.ts)
// ```
//
// A message without a delay is ready whatever the clock of a consumer says. Serial and versionstamp
// make keys unique, and keep the order of one database handle's messages with the same time.

import { ENCODING, type KvValue, type Mutation, MUTATION_TYPE } from "@raftkv/core/kv-connect";
import type { KvKey } from "../deno_kv.ts";
import { decodeKey, encodeKey } from "../key_codec.ts";
import { type Bounds, rangeUnderPrefix } from "../key_range.ts";
import { type QueueEntry, setMutation } from "./layout.ts";
import {
  formatTimeKeyPart,
  type QueueKeyCategory,
  rootPartsOf,
  WAKE_CONSUMERS_KEY_PART,
} from "./names.ts";

/** How long a message that has failed for good is kept before it expires. */
const FAILED_MESSAGE_RETENTION_MS = 7 * 86_400_000;

/** The sources of the time and the serial in the keys of new messages. */
interface QueueClock {
  readonly dateMs: () => number;
  /** Returns a greater number at each call. */
  readonly nextSerial: () => number;
}

/** Builds the keys of a queue, and the mutations that add messages to it. */
export class Queue {
  /** The first parts of all its keys. */
  readonly root: readonly string[];
  /** The key that consumers watch to learn of new messages. */
  readonly signalKey: string;
  /** The mutation that wakes the consumers. Every write that adds a waiting message includes it. */
  readonly wake: Mutation;
  readonly #clock: QueueClock;

  /** @param name Undefined for the default queue. */
  constructor(name: string | undefined, clock: QueueClock) {
    this.root = rootPartsOf(name);
    this.signalKey = encodeKey([...this.root, WAKE_CONSUMERS_KEY_PART]);
    this.wake = setMutation(this.signalKey, { data: new Uint8Array(), encoding: ENCODING.bytes });
    this.#clock = clock;
  }

  /** Returns an encoded key of the queue. */
  keyOf(folder: QueueKeyCategory, ...parts: readonly string[]): string {
    return encodeKey([...this.root, folder, ...parts]);
  }

  /** Returns the range of all keys below a key of the queue. */
  rangeOf(folder: QueueKeyCategory, ...parts: readonly string[]): Bounds {
    return rangeUnderPrefix(this.keyOf(folder, ...parts));
  }

  /** Splits the range of the delayed messages into those that are due now, and the later ones. */
  delayedRanges(): { readonly due: Bounds; readonly later: Bounds } {
    const { start, end } = this.rangeOf("delayed");
    const border = this.keyOf("delayed", formatTimeKeyPart(this.#clock.dateMs() + 1));
    return { due: { start, end: border }, later: { start: border, end } };
  }

  /** Returns the parts of an entry's key that follow its folder. */
  partsOf({ key }: QueueEntry): KvKey {
    return decodeKey(key).slice(this.root.length + 1);
  }

  /** Returns the time in the key of a waiting or failed message. */
  timeMsOf(entry: QueueEntry): number {
    return Date.parse(String(this.partsOf(entry)[0]));
  }

  /**
   * Returns the mutation that enqueues an encoded message: as `delayed` if it has a delay, else as
   * `ready`.
   */
  waiting(value: KvValue, delayMs: number): Mutation {
    return this.#append(delayMs > 0 ? "delayed" : "ready", { value, delayMs });
  }

  /** Returns the mutation that stores an encoded message as `failed`, with an expiry. */
  failed(value: KvValue): Mutation {
    const expireAtMs = Math.ceil(this.#clock.dateMs() + FAILED_MESSAGE_RETENTION_MS);
    return { ...this.#append("failed", { value, delayMs: 0 }), expireAtMs };
  }

  #append(
    folder: QueueKeyCategory,
    { value, delayMs }: { value: KvValue; delayMs: number },
  ): Mutation {
    const serial = this.#clock.nextSerial().toString(36).padStart(8, "0");
    const key = this.keyOf(folder, formatTimeKeyPart(this.#clock.dateMs() + delayMs), serial);
    return { mutationType: MUTATION_TYPE.setVersionstampedKey, key, value };
  }
}

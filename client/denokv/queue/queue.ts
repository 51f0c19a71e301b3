// The keys of one queue, as `names.ts` of the core's queues describes them.

import { ENCODING, type KvValue, type Mutation, MUTATION_TYPE } from "@raftkv/core/kv-connect";
import {
  DELAYED_FOLDERS,
  formatTimeKeyPart,
  type IdRecord,
  type QueueFolder,
  type QueueMarker,
  rootPartsOf,
  SCHEDULE_QUEUE_PREFIX,
} from "@raftkv/core/queues";
import { decodeKey, encodeKey } from "../key_codec.ts";
import { type Bounds, rangeUnderPrefix } from "../key_range.ts";
import { type QueueEntry, recordMutation, setMutation } from "./layout.ts";

/** The value of a key that matters only by its presence or its version. */
export const EMPTY_VALUE: KvValue = { data: new Uint8Array(), encoding: ENCODING.bytes };

/** The sources of the time and the serial in the keys of new messages. */
interface QueueClock {
  readonly dateMs: () => number;
  /** Returns a greater number at each call. */
  readonly nextSerial: () => number;
}

type Keyed = Pick<QueueEntry, "key">;

/** Builds the keys of a queue, and the mutations that add messages to it. */
export class Queue {
  /** The first parts of all its keys. */
  readonly root: readonly string[];
  /** Whether its messages are the runs of a schedule. */
  readonly isSchedule: boolean;
  /** The key that consumers watch to learn of new messages. */
  readonly signalKey: string;
  /** The mutation that wakes the consumers. Every write that adds a waiting message includes it. */
  readonly wake: Mutation;
  readonly #clock: QueueClock;
  readonly #rootKey: string;

  /** @param name Undefined for the default queue. */
  constructor(name: string | undefined, clock: QueueClock) {
    this.root = rootPartsOf(name);
    this.#rootKey = encodeKey(this.root);
    this.isSchedule = name?.startsWith(SCHEDULE_QUEUE_PREFIX) ?? false;
    this.signalKey = this.keyOf("signal");
    this.wake = setMutation(this.signalKey, EMPTY_VALUE);
    this.#clock = clock;
  }

  /** Returns an encoded key of the queue. */
  keyOf(folder: QueueFolder | QueueMarker, ...parts: readonly string[]): string {
    return this.keyOfParts([folder, ...parts]);
  }

  /** Returns the encoded key that has these parts after the queue's root. */
  keyOfParts(parts: readonly string[]): string {
    return this.#rootKey + encodeKey(parts);
  }

  /** Returns the range of all keys below a key of the queue. */
  rangeOf(folder: QueueFolder, ...parts: readonly string[]): Bounds {
    return rangeUnderPrefix(this.keyOf(folder, ...parts));
  }

  /** Returns the range of a folder and of its counterpart for messages with ids. */
  rangeWithIdsOf(folder: "running" | "leases"): Bounds {
    return { start: this.rangeOf(folder).start, end: this.rangeOf(`${folder}+ids`).end };
  }

  /** Returns the range of the running messages of a lease. */
  rangeOfClaim(leaseKey: string): Bounds {
    const lease = { key: leaseKey };
    return this.rangeOf(this.hasId(lease) ? "running+ids" : "running", this.partsOf(lease)[1]!);
  }

  /** Splits the ranges of the delayed messages into those that are due now, and the later ones. */
  delayedRanges(): { readonly due: readonly Bounds[]; readonly later: readonly Bounds[] } {
    const time = formatTimeKeyPart(this.#clock.dateMs() + 1);
    const all = DELAYED_FOLDERS.map((folder) => ({
      ...this.rangeOf(folder),
      border: this.keyOf(folder, time),
    }));
    return {
      due: all.map(({ start, border }) => ({ start, end: border })),
      later: all.map(({ border, end }) => ({ start: border, end })),
    };
  }

  /** Returns the parts of a key that follow the queue's root, beginning with its folder. */
  partsOf({ key }: Keyed): readonly string[] {
    return decodeKey(key.slice(this.#rootKey.length)).map(String);
  }

  /** Returns the time in the key of a waiting or failed message; 0 if it has none. */
  timeMsOf(entry: Keyed): number {
    return Date.parse(this.partsOf(entry)[1]!) || 0;
  }

  /** Whether a key is in one of the folders for messages with ids. */
  hasId({ key }: Keyed): boolean {
    return key.endsWith("+ids", key.indexOf("\0", this.#rootKey.length));
  }

  /** Returns the id in the key of a waiting or running message, and the time at which it was due. */
  idOf(entry: Keyed): { readonly id: string; readonly time: string } | undefined {
    if (!this.hasId(entry)) return undefined;
    const [time = "", id = ""] = this.partsOf(entry).slice(-2);
    return { id, time };
  }

  /**
   * Returns the mutation that enqueues an encoded message: as `delayed` if it has a delay, else as
   * `ready`.
   */
  waiting(value: KvValue, delayMs: number): Mutation {
    return this.#append(delayMs > 0 ? "delayed" : "ready", { value, delayMs });
  }

  /** Returns the mutations that enqueue an encoded message under an id that has no other. */
  waitingWithId(
    value: KvValue,
    { id, time }: { readonly id: string; readonly time: string },
  ): Mutation[] {
    return [setMutation(this.keyOf("delayed+ids", time, id), value), this.idRecord(id, { time })];
  }

  /** Returns the mutation that sets the record of an id. */
  idRecord(id: string, record: IdRecord): Mutation {
    return recordMutation(this.keyOf("ids", id), record);
  }

  /** Returns the mutation that stores an encoded message as `failed`. */
  failed(value: KvValue): Mutation {
    return this.#append("failed", { value, delayMs: 0 });
  }

  #append(folder: QueueFolder, { value, delayMs }: { value: KvValue; delayMs: number }): Mutation {
    const serial = this.#clock.nextSerial().toString(36).padStart(8, "0");
    const key = this.keyOf(folder, formatTimeKeyPart(this.#clock.dateMs() + delayMs), serial);
    return { mutationType: MUTATION_TYPE.setVersionstampedKey, key, value };
  }
}

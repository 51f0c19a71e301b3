// The queue of a database as keys below `["raftkv:queue"]`. Each message is at exactly one place,
// and moves to the next in one atomic write.
//
// ```text
// "ready",   time, serial, versionstamp   a message that waits for a consumer since that time
// "delayed", time, serial, versionstamp   a message that is due at that time
// "running", lease, index                 a message that a consumer has claimed
// "leases",  lease                        the length of that claim; written again to renew it
// "failed",  time, serial, versionstamp   a message without attempts left, until it expires
// "signal"                                written with each waiting message; consumers watch it
// ```
//
// A message without a delay is ready whatever the clock of a consumer says. Serial and versionstamp
// make keys unique, and keep the order of one database handle's messages with the same time.

import {
  type Check,
  type KvEntry,
  type KvValue,
  type Mutation,
  MUTATION_TYPE,
  RELATIONS,
} from "@raftkv/core/kv-connect";
import type { KvKey } from "../deno_kv.ts";
import { decodeKey, encodeKey } from "../key_codec.ts";
import { type Bounds, rangeUnderPrefix } from "../key_range.ts";
import { decodeValue, encodeValue } from "../value_codec.ts";
import {
  formatTimeKeyPart,
  QUEUE_ROOT_KEY_PART,
  type QueueKeyCategory,
  UNREADABLE_ERROR_PREFIX,
  WAKE_CONSUMERS_KEY_PART,
} from "./names.ts";

/** A message as it is stored. */
export interface Message {
  readonly value: unknown;
  /** The pauses between attempts; the default ones if not given. */
  readonly backoffSchedule?: readonly number[];
  readonly keysIfUndelivered?: readonly KvKey[];
  /** The number of attempts that have failed. */
  readonly attempts?: number;
  /**
   * The number of times that the message's claim expired without a result, as when its listener
   * died. It counts only expiries of leases with `usesAttempt`, so not one after a clean close.
   */
  readonly losses?: number;
  /**
   * The error of the last attempt if the message has failed for good, or the reason why it cannot
   * be decoded.
   */
  readonly error?: string;
  /** Marks the stand-in for a message that this runtime cannot decode. It must never be stored. */
  readonly isUnreadable?: true;
}

/** An encoded queue entry that was read from the store, with all fields present. */
export type QueueEntry = Required<Pick<KvEntry, "key" | "value" | "encoding" | "versionstamp">>;

/** The key that every enqueue writes. Consumers watch it to learn of new messages. */
export const WAKE_CONSUMERS_KEY: string = encodeKey([QUEUE_ROOT_KEY_PART, WAKE_CONSUMERS_KEY_PART]);
/** The range that contains all keys of the queue. */
export const QUEUE_RANGE: Bounds = rangeUnderPrefix(encodeKey([QUEUE_ROOT_KEY_PART]));

/**
 * Whether a range extends beyond the queue at both ends, so that a list or count must hide the
 * queue's keys. Any other range shows those that it contains.
 */
export function spansQueue({ start, end }: Bounds): boolean {
  return start < QUEUE_RANGE.start && end > QUEUE_RANGE.end;
}

/** Returns an encoded key of the queue. */
export function encodeQueueKey(folder: QueueKeyCategory, ...parts: readonly string[]): string {
  return encodeKey([QUEUE_ROOT_KEY_PART, folder, ...parts]);
}

/** Returns the range of all keys below a key of the queue. */
export function queueFolderRange(folder: QueueKeyCategory, ...parts: readonly string[]): Bounds {
  return rangeUnderPrefix(encodeQueueKey(folder, ...parts));
}

/**
 * Splits the key range of the delayed messages into those that are due at a time, and the later ones.
 */
export function splitDelayedRange(
  dateMs: number,
): { readonly due: Bounds; readonly later: Bounds } {
  const { start, end } = queueFolderRange("delayed");
  const border = encodeQueueKey("delayed", formatTimeKeyPart(dateMs + 1));
  return { due: { start, end: border }, later: { start: border, end } };
}

/** Returns the time in the key of a waiting or failed message. */
export function timeMsOf({ key }: QueueEntry): number {
  return Date.parse(String(decodeKey(key)[2]));
}

/** Returns the entries of a range's response, with defaults for the fields that protobuf omits. */
export function queueEntriesIn(
  range: { readonly values?: readonly KvEntry[] } = {},
): readonly QueueEntry[] {
  const defaults = { key: "", value: new Uint8Array(), encoding: 0, versionstamp: "" };
  return (range.values ?? []).map((entry) => ({ ...defaults, ...entry }));
}

/**
 * Decodes the message in an entry. If that fails, returns a stand-in with an `error`. Its value is the
 * raw bytes if this runtime cannot decode them, or the decoded value if that is not a message.
 */
export function decodeMessageOrMarkUnreadable({ value, encoding }: QueueEntry): Message {
  const standIn = (value: unknown, reason: unknown): Message => ({
    value,
    error: `${UNREADABLE_ERROR_PREFIX}: ${reason}`,
    isUnreadable: true,
  });
  try {
    const message = decodeValue(value, encoding);
    return "value" in Object(message)
      ? message as Message
      : standIn(message, "It has another form");
  } catch (error) {
    return standIn(new Uint8Array(value), error);
  }
}

/** Returns the value of an entry as it is stored. */
export function storedValueOf({ value: data, encoding }: QueueEntry): KvValue {
  return { data, encoding };
}

/** The decoded value of a claim's lease key. */
interface LeaseTerms {
  /** The time without a renewal after which a reaper ends the lease. */
  readonly leaseMs: number;
  /**
   * Whether the lease's expiry uses up an attempt of its messages. It does not after a clean close,
   * or if the consumer abandoned the claim before any handler ran.
   */
  readonly usesAttempt: boolean;
}

/**
 * Encodes the value of a lease key: `leaseMs` as a string if `usesAttempt`, and otherwise as a number.
 * Both forms are in stored data, so neither can change its meaning.
 */
export async function encodeLeaseTerms({ leaseMs, usesAttempt }: LeaseTerms): Promise<KvValue> {
  return await encodeValue(usesAttempt ? `${leaseMs}` : leaseMs);
}

/** Decodes the value of a lease key. */
export function decodeLeaseTerms({ value, encoding }: QueueEntry): LeaseTerms {
  const length = decodeValue(value, encoding);
  return { leaseMs: Number(length), usesAttempt: typeof length === "string" };
}

/** Returns the check that a key exists. It is used to confirm that no reaper has deleted a lease. */
export function keyExistsCheck(key: string): Check {
  return { key, versionstamp: "", relation: RELATIONS.indexOf("!=") };
}

/** Returns the mutation that sets a key. */
export function setMutation(key: string, value: KvValue): Mutation {
  return { mutationType: MUTATION_TYPE.set, key, value };
}

/** Returns the mutation that copies the value of an entry to a key. */
export function copyMutation(entry: QueueEntry, key: string): Mutation {
  return setMutation(key, storedValueOf(entry));
}

/** Returns the mutation that deletes a key. */
export function remove(key: string): Mutation {
  return { mutationType: MUTATION_TYPE.delete, key };
}

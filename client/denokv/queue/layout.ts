// The stored form of the messages and leases of a queue, and the mutations that change them.

import { unwrapOpaque, wrapOpaque } from "@raftkv/core/deno-kv";
import { parseStoredObject } from "@raftkv/core/deno-kv/object";
import {
  type Check,
  ENCODING,
  type KvEntry,
  type KvValue,
  type Mutation,
  MUTATION_TYPE,
  type ReadRange,
  RELATIONS,
} from "@raftkv/core/kv-connect";
import { QUEUE_ROOT_KEY_PART, UNREADABLE_ERROR_PREFIX } from "@raftkv/core/queues";
import type { KvKey } from "../deno_kv.ts";
import { encodeKey } from "../key_codec.ts";
import { type Bounds, rangeUnderPrefix } from "../key_range.ts";
import { decodeValue, encodeValue } from "../value_codec.ts";

/** A message as it is stored. */
export interface Message {
  readonly value: unknown;
  /** The pauses between attempts; the default ones if not given. */
  readonly backoffSchedule?: readonly number[];
  readonly keysIfUndelivered?: readonly KvKey[];
  /** The interval at which a message with an id repeats. */
  readonly repeatMs?: number;
  /** The time for which this run of a repeating message was due, once it awaits a retry. */
  readonly dueMs?: number;
  /** The error of the last attempt of a message that waits again. Listeners refuse one with `error`. */
  readonly lastError?: string;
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

/** The range that contains all keys of all queues. */
export const QUEUE_RANGE: Bounds = rangeUnderPrefix(encodeKey([QUEUE_ROOT_KEY_PART]));

/**
 * Whether a range extends beyond the queues at both ends, so that a list, count or watch must hide
 * their keys. Any other range shows those that it contains.
 */
export function spansQueue({ start, end }: Bounds): boolean {
  return start < QUEUE_RANGE.start && end > QUEUE_RANGE.end;
}

/** Whether a list or watch of a range hides a key, because it belongs to a queue. */
export function isHiddenIn(range: Bounds, key: string): boolean {
  return spansQueue(range) && key >= QUEUE_RANGE.start && key < QUEUE_RANGE.end;
}

/** Returns the entries of a range's response, with defaults for the fields that protobuf omits. */
export function queueEntriesIn(
  range: { readonly values?: readonly KvEntry[] } = {},
): readonly QueueEntry[] {
  const defaults = { key: "", value: new Uint8Array(), encoding: 0, versionstamp: "" };
  return (range.values ?? []).map((entry) => ({ ...defaults, ...entry }));
}

/** Returns the range to read for one key. */
export function rangeOfEncodedKey(key: string): ReadRange {
  return { start: key, end: `${key}\0`, limit: 1 };
}

/** Decodes the value of an entry, if there is one. */
export function valueOf(entry: QueueEntry | undefined): unknown {
  return entry && decodeValue(entry.value, entry.encoding);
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

/**
 * Encodes the message of an entry with other counts and errors, or without its keys. Its value keeps its
 * bytes: V8 may serialize a decoded array at twice the size, which a full store would refuse.
 */
export async function reencodeMessage(
  entry: QueueEntry,
  message: Message,
): Promise<Required<KvValue>> {
  const { attempts, losses, error, lastError, dueMs, keysIfUndelivered } = message;
  const keys = keysIfUndelivered === undefined ? { keysIfUndelivered } : {};
  const changed = entry.encoding === ENCODING.v8 &&
    parseStoredObject(wrapOpaque(entry.value, entry.encoding))
      ?.with({ attempts, losses, error, lastError, dueMs, ...keys });
  return changed ? unwrapOpaque(changed.value) : await encodeValue(message);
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

/** Returns the check that a key still has the entry that was read, or still has none. */
export function unchangedCheck(key: string, entry?: Pick<QueueEntry, "versionstamp">): Check {
  return { key, versionstamp: entry?.versionstamp ?? "" };
}

/** Returns the mutation that sets a key to a record that is plain JSON. */
export function recordMutation(key: string, record: object): Mutation {
  return setMutation(key, encodeValue(record) as KvValue);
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

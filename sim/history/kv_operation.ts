// The requests and responses that make up a history of the key-value store, and helpers to inspect
// them. Clients record their operations in these types, and the checks in this folder read them.
// `operation.ts` defines the parts that do not depend on the store.

import { bytesEqual } from "@raftkv/core/bytes";
import {
  type Command,
  type CommandResult,
  type Key,
  keyAfter,
  type KeyRange,
  type KvRecord,
} from "@raftkv/core/kv";
import type { ReadProof } from "@raftkv/core/raft";
import type { Operation } from "./operation.ts";

/** A request to the store: a command, which goes through the log, or a read. */
export type KvRequest = Command | ReadRequest;

/** A read of one key or of a range. */
export interface ReadRequest extends KeyRange {
  /** Always `read`, which distinguishes this request from a command. */
  readonly kind: "read";
  /** The revision to read at; null for the current revision of the node that serves the read. */
  readonly revision: number | null;
  /** The largest number of records to return. */
  readonly limit: number;
  /** Whether the read must see every write that was acknowledged before the read began. */
  readonly isLinearizable: boolean;
}

/** The response to a command or to a read. */
export type KvAnswer = AppliedAnswer | ReadAnswer;

/** The response to a command that the store has applied. The result may be a refusal. */
interface AppliedAnswer {
  /** Always `applied`, which distinguishes this response from that to a read. */
  readonly kind: "applied";
  /** The command's index in the log, or any other number that grows with that index. */
  readonly index: number;
  /** The result of the command. */
  readonly result: CommandResult;
}

/** The response to a read. */
export interface ReadAnswer {
  /** Always `read`, which distinguishes this response from that to a command. */
  readonly kind: "read";
  /** The store's revision when it served the read, even if the read asked for another revision. */
  readonly revision: number;
  /** The records that were found, sorted by key. */
  readonly records: readonly KvRecord[];
  /**
   * How the leader confirmed that it still leads, such as by its lease. It is absent if the read
   * needed no confirmation, or if the method is unknown.
   */
  readonly proof?: ReadProof;
}

/** One request of a client to the key-value store, with its start, end and outcome. */
export type KvOperation = Operation<KvRequest, KvAnswer>;

/** The command that an operation carries, or null if it is a read. */
export function commandOf({ request }: KvOperation): Command | null {
  return request.kind === "read" ? null : request;
}

/** Returns the response to an operation's command; null for a read, or if there was no response. */
export function appliedOf({ outcome }: KvOperation): AppliedAnswer | null {
  if (outcome.kind !== "answered" || outcome.answer.kind !== "applied") return null;
  return outcome.answer;
}

/** Returns the store's revision in a response; null if the store refused the command. */
export function revisionOf(answer: KvAnswer): number | null {
  if (answer.kind === "read") return answer.revision;
  return answer.result.kind === "refused" ? null : answer.result.revision;
}

/** Whether a result is the cached result of an earlier attempt, which the store has replayed. */
export function isRepeated(result: CommandResult): boolean {
  return "replayed" in result && result.replayed === true;
}

/** Whether a range holds exactly one key. */
export function isOneKey({ start, end }: KeyRange): boolean {
  return end === keyAfter(start);
}

/** Whether `key` lies in the range. */
export function isWithin({ start, end }: KeyRange, key: Key): boolean {
  return key >= start && (end === null || key < end);
}

/** Whether two values are deeply equal, field by field and byte by byte. */
export function isSame(a: unknown, b: unknown): boolean {
  if (Object.is(a, b)) return true;
  if (typeof a !== "object" || typeof b !== "object" || a === null || b === null) return false;
  if (a instanceof Uint8Array || b instanceof Uint8Array) {
    const areBytes = a instanceof Uint8Array && b instanceof Uint8Array;
    return areBytes && bytesEqual(a, b);
  }
  if (Array.isArray(a) !== Array.isArray(b)) return false;
  const [left, right] = [a as Record<string, unknown>, b as Record<string, unknown>];
  for (const name of Object.keys(left)) if (!isSame(left[name], right[name])) return false;
  for (const name of Object.keys(right)) {
    // A field that is undefined counts as equal to a missing field.
    if (right[name] !== undefined && left[name] === undefined) return false;
  }
  return true;
}

// Requests to the node that serves the page. Reads of keys are stale, so that they work without a
// leader. The writes of `commit` are conditional, so that a stale read cannot lose a change.

import {
  KvError,
  NodeConnection,
  RawValue,
  type StoredBytes,
} from "@raftkv/client/node-connection";
import type { FailureCode, OperationName, RequestOf, ResponseOf } from "@raftkv/core/api";
import { type Value, valueFields } from "../keys/value.ts";
import { token } from "./token.ts";

const NODE_TIMEOUT_MS = 5_000;
/** The timeout of `readStaleWithScanTimeout`. A busy node needs seconds to read a million keys. */
const SCAN_TIMEOUT_MS = 30_000;

/** Returns a connection that sends the current token. */
function connection(nodeTimeoutMs = NODE_TIMEOUT_MS): NodeConnection {
  // The client's timeout is longer than the node's, because the node's timeout error is more
  // informative.
  const options = { token: token ?? undefined, timeoutMs: nodeTimeoutMs + 2_000 };
  return new NodeConnection(new URL(".", location.href).href, options);
}

/** A key's stored bytes and encoding, with its `modRevision`, version and lease. */
export type Entry = StoredBytes;

/** A write of one key. */
interface ConditionalWrite {
  readonly key: string;
  /** The `modRevision` that the key must have; 0 if it must not exist. */
  readonly expected: number;
  /** The new value; null deletes the key. Its `ttl` is in seconds. */
  readonly value: (Value & Pick<Entry, "lease"> & { readonly ttl?: number | undefined }) | null;
}

/** A committed transaction. */
export interface Commit {
  readonly revision: number;
  /**
   * The `Server-Timing` header of the response, which holds the duration of each phase of the write.
   */
  readonly timing: string;
  /** The id of the node that responded. */
  readonly nodeId: string;
}

/** Whether `error` is a `KvError` with this code. */
export function hasCode(error: unknown, code: FailureCode): boolean {
  return error instanceof KvError && error.code === code;
}

/**
 * Waits for a deletion, and counts it as done if it fails with the code `notFound`. That is the
 * response to a repeat after a lost response.
 */
export async function ensureDeleted(
  deletion: Promise<unknown>,
  notFound: FailureCode,
): Promise<undefined> {
  try {
    await deletion;
  } catch (error) {
    if (!hasCode(error, notFound)) throw error;
  }
}

/** Sends an API operation to the node that serves the page, and returns the body of the response. */
export async function send<Name extends OperationName>(
  op: Name,
  fields: RequestOf<Name>,
): Promise<ResponseOf<Name>> {
  return (await connection().send(op, fields)).body;
}

/** Sends a read with stale consistency, which the serving node handles from its local state. */
export function readStale<Name extends OperationName>(
  op: Name,
  fields: RequestOf<Name>,
): Promise<ResponseOf<Name>> {
  return send(op, { ...fields, consistency: "stale" });
}

/** Like `readStale`, but with a longer timeout, for operations that scan all keys of a folder. */
export async function readStaleWithScanTimeout<Name extends "folder" | "sizes" | "search">(
  op: Name,
  fields: RequestOf<Name>,
): Promise<ResponseOf<Name>> {
  return (await connection(SCAN_TIMEOUT_MS).send(op, {
    ...fields,
    consistency: "stale",
    timeout: SCAN_TIMEOUT_MS,
  }))
    .body;
}

/**
 * Reads the exact bytes of a key; null if it does not exist at the revision.
 *
 * @param options `known` is an earlier result. If the key is unchanged, the node does not send it
 * again.
 */
export async function readEntry(
  key: string,
  revision?: number,
  { known }: { readonly known?: Entry | null | undefined } = {},
): Promise<Entry | null> {
  try {
    return await connection().getBytes({ key, revision, consistency: "stale" }, known);
  } catch (error) {
    if (hasCode(error, "key_not_found")) return null;
    throw error;
  }
}

/**
 * Commits all writes, or none.
 *
 * @param options `conflict` is the reason to give if a key does not have its expected revision. If
 *   the only write creates a key, the reason is "This key exists" instead.
 * @throws {Error} if a key does not have its expected revision, or the request fails
 */
export async function commit(
  writes: readonly ConditionalWrite[],
  idempotencyKey: string,
  { conflict = "Another write has changed the key in the meantime" } = {},
): Promise<Commit> {
  const compare = writes.map(({ key, expected }) => ({ key, target: "mod", value: expected }));
  const success = writes.map((write) => new RawValue(writeAsTxnOperationJson(write)));
  const txn = { compare, success, idempotencyKey, explain: true };
  const { body: { succeeded, revision }, headers } = await connection().send("txn", txn);
  // A follower may respond before it has applied the write. Wait briefly for that, so that the next
  // stale reads see it.
  const applied = { prefix: writes[0]?.key, countOnly: true, minRevision: revision, timeout: 500 };
  if (writes.length > 0) await readStale("range", applied).catch(() => {});
  if (!succeeded) {
    const isCreation = writes.length === 1 && writes[0]!.expected === 0;
    const reason = isCreation ? "This key exists" : conflict;
    throw new Error(`Nothing was written: ${reason}`);
  }
  return {
    revision,
    timing: headers.get("server-timing") ?? "",
    nodeId: headers.get("raftkv-node")!,
  };
}

function writeAsTxnOperationJson({ key, value }: ConditionalWrite): string {
  if (value === null) return JSON.stringify({ delete: { key } });
  const lease = value.lease === null ? "" : `,"lease":"${value.lease}"`;
  const ttl = value.ttl === undefined ? "" : `,"ttl":${value.ttl}`;
  return `{"put":{"key":${JSON.stringify(key)},${valueFields(value)}${lease}${ttl}}}`;
}

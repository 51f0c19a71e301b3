/**
 * Reads and writes of the store. Reads are stale, so that they work without a leader.
 * Writes are conditional, so that a stale read cannot lose a change.
 *
 * @module
 */

import { type Encoding, type Value, valueFields } from "../keys/value.ts";
import type { Fields } from "../route.ts";
import { getJson, hasCode, NOT_MODIFIED, send } from "./request.ts";

/** A key's value and history. */
export interface Entry extends Value {
  readonly modRevision: number;
  readonly version: number;
  readonly lease: string | null;
}

/** A write of one key. */
export interface Write {
  readonly key: string;
  /** The `modRevision` that the key must have; 0 if it must not exist. */
  readonly expected: number;
  /** The new value; null deletes the key. */
  readonly value: (Value & Pick<Entry, "lease">) | null;
}

/** A committed transaction. */
export interface Commit {
  readonly revision: number;
  /** The header `Server-Timing`. */
  readonly timing: string;
  /** The node that answered. */
  readonly nodeId: string;
}

/** Reads JSON from the state of this node. */
export function read<Answer>(path: string, query: Fields = {}): Promise<Answer> {
  return getJson(path, { ...query, consistency: "stale" });
}

/**
 * Reads the exact bytes of a key; null if it does not exist at the revision.
 *
 * @param options `known` is an earlier result, which the node does not send again.
 */
export async function readEntry(
  key: string,
  revision?: number,
  { known }: { readonly known?: Entry | null | undefined } = {},
): Promise<Entry | null> {
  try {
    const response = await send("/v1/key", {
      query: { key, revision, consistency: "stale" },
      headers: {
        accept: "application/octet-stream",
        "if-none-match": `"${known?.modRevision ?? 0}"`,
      },
    });
    if (known && response.status === NOT_MODIFIED) return known;
    const header = (name: string) => response.headers.get(`raftkv-${name}`);
    return {
      bytes: await response.bytes(),
      encoding: header("encoding") as Encoding,
      modRevision: Number(header("mod-revision")),
      version: Number(header("version")),
      lease: header("lease"),
    };
  } catch (error) {
    if (hasCode(error, "key_not_found")) return null;
    throw error;
  }
}

/**
 * Commits all writes, or none.
 *
 * @throws {Error} if a key does not have its expected revision, or the request fails
 */
export async function commit(writes: readonly Write[], idempotencyKey: string): Promise<Commit> {
  const compare = writes.map(({ key, expected }) => ({ key, target: "mod", value: expected }));
  const response = await send("/v1/txn", {
    query: { explain: 1 },
    headers: { "idempotency-key": idempotencyKey },
    body: `{"compare":${JSON.stringify(compare)},"success":[${writes.map(operationOf)}]}`,
  });
  const { succeeded, revision } = await response.json();
  // A follower answers before it has applied the write, which the next reads should see.
  const applied = { prefix: writes[0]?.key, countOnly: true, minRevision: revision, timeout: 500 };
  if (writes.length > 0) await read("/v1/kv", applied).catch(() => {});
  if (!succeeded) throw new Error("Nothing was written: Another write to the key came first");
  const { headers } = response;
  return {
    revision,
    timing: headers.get("server-timing") ?? "",
    nodeId: headers.get("raftkv-node")!,
  };
}

function operationOf({ key, value }: Write): string {
  if (value === null) return JSON.stringify({ delete: { key } });
  const lease = value.lease === null ? "" : `,"lease":"${value.lease}"`;
  return `{"put":{"key":${JSON.stringify(key)},${valueFields(value)}${lease}}}`;
}

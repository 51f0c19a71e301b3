// Deletes a prefix with any number of keys.

import type { TypeOf } from "@raftkv/core/api";
import { nullOnErrorCode } from "../kv_error.ts";
import { under } from "../txn/selection.ts";
import { KEY_BYTES_MAX } from "../wire/operation.ts";
import {
  BULK_OPTIONS,
  type BulkOptions,
  KEYS_PER_PAGE_MAX,
  type Send,
  withCombinedOutcome,
} from "./send.ts";
import { checkOptionNames } from "../option_names.ts";

/** The result of the deletion of a prefix. */
export interface PrefixDeleted {
  /** The number of deleted keys. */
  readonly deleted: number;
  /** The number of transactions. The deletion was atomic only if it is 1. */
  readonly batches: number;
  /**
   * The revision of the first transaction. If that deleted any key, the revision before it shows
   * the state before the deletion.
   */
  readonly firstRevision: number;
  /** The revision of the last transaction. */
  readonly revision: number;
}

/**
 * Deletes all keys with a prefix. It uses one transaction if they fit, and otherwise several, in
 * the order of the keys. At the returned `revision`, no key has the prefix.
 *
 * @throws {TypeError} if the prefix is empty
 */
export async function deletePrefix(
  send: Send,
  prefix: string,
  options: BulkOptions = {},
): Promise<PrefixDeleted> {
  checkOptionNames(options, BULK_OPTIONS);
  return await withCombinedOutcome(send, (send) => deleteInBatches(send, prefix, options));
}

async function deleteInBatches(
  send: Send,
  prefix: string,
  { signal, onProgress }: BulkOptions,
): Promise<PrefixDeleted> {
  const all = under(prefix);
  let deleted = 0;
  let batches = 0;
  let firstRevision = Infinity;
  let limit = KEYS_PER_PAGE_MAX;
  for (let isFirst = true;; isFirst = false) {
    signal?.throwIfAborted();
    const end = isFirst ? null : await findBatchEndKey(send, { prefix, limit });
    const deleting = send("deleteRange", end === null ? all : { start: prefix, end });
    const done = limit === 1 ? await deleting : await nullOnErrorCode("range_too_large", deleting);
    if (done === null) {
      // The range is too large because its keys are long, so try fewer of them.
      if (!isFirst) limit = Math.ceil(limit / 2);
      continue;
    }
    deleted += done.deleted;
    batches++;
    firstRevision = Math.min(firstRevision, done.revision);
    onProgress?.(deleted);
    if (end === null) return { deleted, batches, firstRevision, revision: done.revision };
  }
}

/**
 * Returns an exclusive range end that covers about the first `limit` keys of a prefix. Returns null
 * if the prefix has no more keys than that, or if no valid bound lies between them.
 */
async function findBatchEndKey(
  send: Send,
  { prefix, limit }: { readonly prefix: string; readonly limit: number },
): Promise<string | null> {
  const page = await send("range", { prefix, limit, keysOnly: true }) as TypeOf<"KeyPage">;
  if (page.cursor === null) return null;
  // Keys written through Deno KV or etcd's API can be longer than a bound may be. Keys of etcd's
  // API also need not be UTF-8.
  const [key = ""] = page.items.at(-1)!.key.split(/\p{Surrogate}/u, 1);
  const bound = key.slice(0, new TextEncoder().encodeInto(key, new Uint8Array(KEY_BYTES_MAX)).read);
  return page.items[0]!.key.startsWith(bound) ? null : bound;
}

// The interface through which the bulk operations send their requests, and helpers that they share.

import type { RequestOf, ResponseOf } from "@raftkv/core/api";
import { KvError } from "../kv_error.ts";
import type { OptionNames } from "../option_names.ts";
import { REQUEST_OPTIONS, type RequestOptions } from "../request_options.ts";
import { isWrite } from "../wire/operation.ts";

/** The operations that a rollback or the deletion of a prefix sends. */
type BulkOperation = "range" | "txn" | "deleteRange" | "leaseTimeToLive";

/** Sends an operation, and resolves to its response. Rejects with a `KvError`. */
export type Send = <Name extends BulkOperation>(
  op: Name,
  fields: RequestOf<Name>,
) => Promise<ResponseOf<Name>>;

/** The options of an operation that takes many requests. `timeoutMs` limits each of them. */
export interface BulkOptions extends Omit<RequestOptions, "signal"> {
  /** Ends the work between two requests. It then rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined;
  /** Called from time to time with the number of keys processed so far. */
  readonly onProgress?: (keys: number) => void;
}

export const BULK_OPTIONS: OptionNames<BulkOptions> = { ...REQUEST_OPTIONS, onProgress: true };

/** The greatest number of keys in one page of a range read. */
export const KEYS_PER_PAGE_MAX = 1_000;

/**
 * Runs `work` for all items, `width` at a time. After a failure it starts no more items, waits for
 * the running ones, and then rejects.
 */
export async function forEachConcurrently<T>(
  items: Iterable<T>,
  { width, signal, work }: {
    readonly width: number;
    readonly signal: AbortSignal | undefined;
    readonly work: (item: T) => Promise<void>;
  },
): Promise<void> {
  // All workers read from one generator. A worker that throws closes it, which stops the others.
  const shared = (function* () {
    yield* items;
  })();
  const results = await Promise.allSettled(Array.from({ length: width }, async () => {
    for (const item of shared) {
      signal?.throwIfAborted();
      await work(item);
    }
  }));
  for (const result of results) if (result.status === "rejected") throw result.reason;
}

/**
 * Runs work that sends many requests, and corrects the outcome of its error. The error stays
 * `not_applied` only if none of the writes can have had an effect, and otherwise becomes `unknown`.
 */
export async function withCombinedOutcome<T>(
  send: Send,
  work: (send: Send) => Promise<T>,
): Promise<T> {
  let mayBeApplied = false;
  const isNotApplied = (error: unknown): error is KvError =>
    error instanceof KvError && error.outcome === "not_applied";
  try {
    return await work(async (op, fields) => {
      try {
        const response = await send(op, fields);
        mayBeApplied ||= isWrite(op);
        return response;
      } catch (error) {
        mayBeApplied ||= isWrite(op) && !isNotApplied(error);
        throw error;
      }
    });
  } catch (error) {
    if (!mayBeApplied || !isNotApplied(error)) throw error;
    throw new KvError(error.message, { ...error, outcome: "unknown" });
  }
}

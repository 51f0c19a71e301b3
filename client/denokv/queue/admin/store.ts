// The requests that the tools for queues send.

import type { KeyValueJson, RequestOf, ResponseOf } from "@raftkv/core/api";

/** The keys with a prefix, or those from `start` up to `end`. */
export type StoreKeyRange = { readonly prefix: string } | {
  readonly start: string;
  readonly end: string;
};

/** A transaction, as in the body of the request. */
export interface TxnJson {
  readonly compare: readonly object[];
  readonly success: readonly object[];
}

/** The requests to the key-value store that the queue tools need. */
export interface QueueStore {
  /** Lists the keys and folders directly below a prefix. */
  folder(
    fields: Pick<RequestOf<"folder">, "limit" | "startAfter"> & { readonly prefix: string },
  ): Promise<ResponseOf<"folder">>;
  /** Reads the first entries of a range. The result's `cursor` is null if there are no more. */
  listPage(
    range: StoreKeyRange & { readonly limit: number; readonly reverse?: boolean },
  ): Promise<{ readonly items: readonly KeyValueJson[]; readonly cursor: string | null }>;
  /** Counts the keys of a range. */
  count(range: StoreKeyRange): Promise<number>;
  /** Executes transactions at one revision. Returns for each whether its comparisons held. */
  commitEach(txns: readonly TxnJson[]): Promise<readonly boolean[]>;
}

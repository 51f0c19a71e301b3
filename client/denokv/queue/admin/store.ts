// The requests that the tools for queues send.

import type { KeyValueJson } from "@raftkv/core/api";
import type { QueueReader, StoreKeyRange } from "@raftkv/core/queues";

/** A transaction, as in the body of the request. */
export interface TxnJson {
  readonly compare: readonly object[];
  readonly success: readonly object[];
}

/** The requests to the key-value store that the queue tools need. */
export interface QueueStore extends QueueReader {
  /** Reads the first entries of a range. The result's `cursor` is null if there are no more. */
  listPage(
    range: StoreKeyRange & { readonly limit: number; readonly reverse?: boolean },
  ): Promise<{ readonly items: readonly KeyValueJson[]; readonly cursor: string | null }>;
  /** Executes transactions at one revision. Returns for each whether its comparisons held. */
  commitEach(txns: readonly TxnJson[]): Promise<readonly boolean[]>;
}

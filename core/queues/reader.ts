// The reads that show the state of queues. Nodes answer them from their memory, and tools by requests.

/** The keys with a prefix, or those from `start` up to `end`. */
export type StoreKeyRange = { readonly prefix: string } | {
  readonly start: string;
  readonly end: string;
};

/** The first keys and folders directly below a prefix. */
interface FolderListing {
  /** The folders, each with the number of all its keys. */
  readonly folders: readonly { readonly prefix: string; readonly count: number }[];
  /** The keys. */
  readonly items: readonly { readonly key: string }[];
  /** The number of all keys with the prefix. */
  readonly count: number;
  /** The `startAfter` with which this reader lists the next page; null if there is none. */
  readonly next: string | null;
  /** The revision that was read. */
  readonly revision: number;
}

/** Reads the keys of the store. */
export interface QueueReader {
  /** Lists the keys and folders directly below a prefix. */
  folder(
    fields: { readonly prefix: string; readonly limit: number; readonly startAfter?: string },
  ): Promise<FolderListing>;
  /** Counts the keys of a range. */
  count(range: StoreKeyRange): Promise<number>;
  /** Returns the value of a key that holds JSON; undefined if the key is missing. */
  valueAt(key: string): Promise<unknown>;
}

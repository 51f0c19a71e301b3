// Public types for folder listings, searches and diffs. They repeat the fields of the table in
// operations/, for the reason that json.ts gives.

import type { ResponseOf, TypeOf } from "./shape.ts";

/** A folder in a listing: it stands for all keys that share a prefix ending in the delimiter. */
export interface FolderJson extends TypeOf<"Folder"> {
  /** The prefix that all keys in the folder share, including the closing delimiter. */
  readonly prefix: string;
  /** The number of keys in the folder, at any depth. */
  readonly count: number;
  /** The total size of the values. Needs `details` for a key, and `sizes` for a folder. */
  readonly sizeBytes?: number;
  /** The estimated memory quota that the keys and values use. Present if `sizeBytes` is. */
  readonly memoryBytes?: number;
}

/** Response to `GET /v1/folder`: one page of the keys and folders directly below a prefix. */
export interface FolderAnswer extends ResponseOf<"folder"> {
  /** The revision of the store that the response reflects. */
  readonly revision: number;
  /** With details: the start of the history, in ms since 1970. Keys without `timeMs` are older. */
  readonly earliestMs?: number;
  /** The keys on this page, in ascending order. */
  readonly items: readonly {
    /** The name of the key. */
    readonly key: string;
    /** The revision at which the key was last created. */
    readonly createRevision: number;
    /** The revision at which the key was last written. */
    readonly modRevision: number;
    /** The number of writes to the key since it was created; 1 for a new key. */
    readonly version: number;
    /** The id of the key's lease, if it has one. The key is deleted when the lease ends. */
    readonly lease?: string;
    /** The total size of the values. Needs `details` for a key, and `sizes` for a folder. */
    readonly sizeBytes?: number;
    /** The estimated memory quota that the keys and values use. Present if `sizeBytes` is. */
    readonly memoryBytes?: number;
    /** With `details`, when the key was last written, in ms since 1970; absent if unknown. */
    readonly timeMs?: number;
    /** With `details`, a one-line excerpt of the value: its start, or the match of a search. */
    readonly preview?: string;
  }[];
  /** Pass this as `startAfter` to read the next page; null on the last page. */
  readonly next: string | null;
  /** Pass this as `endBefore` to read the previous page; absent on the first page. */
  readonly previous?: string;
  /**
   * The folders on this page, sorted by prefix.
   * @see {@linkcode FolderJson}
   */
  readonly folders: readonly TypeOf<"Folder">[];
  /** The number of keys with the requested prefix, on all pages and at any depth. */
  readonly count: number;
}

/** Response to `GET /v1/search`: one page of the keys that match the search. */
export interface SearchAnswer extends ResponseOf<"search"> {
  /** The revision of the store that the response reflects. */
  readonly revision: number;
  /** With details: the start of the history, in ms since 1970. Keys without `timeMs` are older. */
  readonly earliestMs?: number;
  /** The keys on this page, in ascending order. */
  readonly items: readonly {
    /** The name of the key. */
    readonly key: string;
    /** The revision at which the key was last created. */
    readonly createRevision: number;
    /** The revision at which the key was last written. */
    readonly modRevision: number;
    /** The number of writes to the key since it was created; 1 for a new key. */
    readonly version: number;
    /** The id of the key's lease, if it has one. The key is deleted when the lease ends. */
    readonly lease?: string;
    /** The total size of the values. Needs `details` for a key, and `sizes` for a folder. */
    readonly sizeBytes?: number;
    /** The estimated memory quota that the keys and values use. Present if `sizeBytes` is. */
    readonly memoryBytes?: number;
    /** With `details`, when the key was last written, in ms since 1970; absent if unknown. */
    readonly timeMs?: number;
    /** With `details`, a one-line excerpt of the value: its start, or the match of a search. */
    readonly preview?: string;
  }[];
  /** Pass this as `startAfter` to read the next page; null on the last page. */
  readonly next: string | null;
  /** Pass this as `endBefore` to read the previous page; absent on the first page. */
  readonly previous?: string;
}

/** A key that differs between two revisions. */
export interface ChangeJson extends TypeOf<"Change"> {
  /** The name of the key. */
  readonly key: string;
  /** The key's `modRevision` at the earlier revision; 0 if the key did not exist then. */
  readonly before: number;
  /** The key's `modRevision` at the later revision; 0 if the key did not exist then. */
  readonly after: number;
}

/** Response to `GET /v1/diff`: the keys below a prefix that differ between two revisions. */
export interface DiffAnswer extends ResponseOf<"diff"> {
  /** The later of the two revisions that are compared. */
  readonly revision: number;
  /** When `revision` was written, in milliseconds since 1970; absent if unknown. */
  readonly timeMs?: number;
  /**
   * The keys that differ: at most `limit` for `/v1/diff`, and at most five for `/v1/changes`.
   * @see {@linkcode ChangeJson}
   */
  readonly changes: readonly TypeOf<"Change">[];
  /** The total number of keys that differ, including those not listed in `changes`. */
  readonly count: number;
}

/** Response to `GET /v1/changes`: one page of the revisions that changed keys below a prefix. */
export interface ChangesAnswer extends ResponseOf<"changes"> {
  /** The revision of the store that the response reflects. */
  readonly revision: number;
  /** The changes that each revision made below the prefix, newest revision first. */
  readonly revisions: readonly {
    /** The later of the two revisions that are compared. */
    readonly revision: number;
    /** When `revision` was written, in milliseconds since 1970; absent if unknown. */
    readonly timeMs?: number;
    /**
     * The keys that differ: at most `limit` for `/v1/diff`, and at most five for `/v1/changes`.
     * @see {@linkcode ChangeJson}
     */
    readonly changes: readonly TypeOf<"Change">[];
    /** The total number of keys that differ, including those not listed in `changes`. */
    readonly count: number;
  }[];
  /** Pass this as `revision` to read the next (older) page; null on the last page. */
  readonly next: number | null;
}

// The types of folders, searches and differences. They repeat the fields of the table in operations/.

import type { ResponseOf, TypeOf } from "./shape.ts";

/** The keys with a common prefix that ends in the delimiter. */
export interface FolderJson extends TypeOf<"Folder"> {
  /** The prefix, with the delimiter. */
  readonly prefix: string;
  /** The number of keys with the prefix, at any depth. */
  readonly count: number;
  /** The size of the values, if the request asks for it. */
  readonly sizeBytes?: number;
  /** An estimate of the part of the quota that keys and values take, in the same case. */
  readonly memoryBytes?: number;
}

/** Response to `GET /v1/folder`. */
export interface FolderAnswer extends ResponseOf<"folder"> {
  /** The revision of the store that the response reflects. */
  readonly revision: number;
  /** With details, the time at which the history begins. A key without `timeMs` is older. */
  readonly earliestMs?: number;
  /** The keys of this page, in order. */
  readonly items: readonly {
    /** The key. */
    readonly key: string;
    /** The revision at which the key was last created. */
    readonly createRevision: number;
    /** The revision of its last change. */
    readonly modRevision: number;
    /** The number of writes since it was created; 1 for a new key. */
    readonly version: number;
    /** The lease that the key is attached to, if any. The key is deleted when the lease ends. */
    readonly lease?: string;
    /** The size of the values, if the request asks for it. */
    readonly sizeBytes?: number;
    /** An estimate of the part of the quota that keys and values take, in the same case. */
    readonly memoryBytes?: number;
    /** The time of the revision, in milliseconds since 1970; left out if it is not known. */
    readonly timeMs?: number;
    /** With details, the beginning of the value as one line for people. */
    readonly preview?: string;
  }[];
  /** The `startAfter` of the next page; null on the last. */
  readonly next: string | null;
  /** The `endBefore` of the previous page; left out on the first. */
  readonly previous?: string;
  /**
   * The folders of this page, in order.
   * @see {@linkcode FolderJson}
   */
  readonly folders: readonly TypeOf<"Folder">[];
  /** The number of keys with the requested prefix, on all pages and at any depth. */
  readonly count: number;
}

/** Response to `GET /v1/search`. */
export interface SearchAnswer extends ResponseOf<"search"> {
  /** The revision of the store that the response reflects. */
  readonly revision: number;
  /** With details, the time at which the history begins. A key without `timeMs` is older. */
  readonly earliestMs?: number;
  /** The keys of this page, in order. */
  readonly items: readonly {
    /** The key. */
    readonly key: string;
    /** The revision at which the key was last created. */
    readonly createRevision: number;
    /** The revision of its last change. */
    readonly modRevision: number;
    /** The number of writes since it was created; 1 for a new key. */
    readonly version: number;
    /** The lease that the key is attached to, if any. The key is deleted when the lease ends. */
    readonly lease?: string;
    /** The size of the values, if the request asks for it. */
    readonly sizeBytes?: number;
    /** An estimate of the part of the quota that keys and values take, in the same case. */
    readonly memoryBytes?: number;
    /** The time of the revision, in milliseconds since 1970; left out if it is not known. */
    readonly timeMs?: number;
    /** With details, the beginning of the value as one line for people. */
    readonly preview?: string;
  }[];
  /** The `startAfter` of the next page; null on the last. */
  readonly next: string | null;
  /** The `endBefore` of the previous page; left out on the first. */
  readonly previous?: string;
}

/** A key that differs between two revisions. */
export interface ChangeJson extends TypeOf<"Change"> {
  /** The key. */
  readonly key: string;
  /** Its `modRevision` at the earlier revision; 0 if it did not exist. */
  readonly before: number;
  /** Its `modRevision` at the later revision; 0 if it did not exist. */
  readonly after: number;
}

/** Response to `GET /v1/diff`. Its `revision` is the later of the two. */
export interface DiffAnswer extends ResponseOf<"diff"> {
  /** The revision of the store that the response reflects. */
  readonly revision: number;
  /** The time of the revision, in milliseconds since 1970; left out if it is not known. */
  readonly timeMs?: number;
  /**
   * The keys that differ, or as many of them as the limit allows.
   * @see {@linkcode ChangeJson}
   */
  readonly changes: readonly TypeOf<"Change">[];
  /** The number of all keys that differ. */
  readonly count: number;
}

/** Response to `GET /v1/changes`. */
export interface ChangesAnswer extends ResponseOf<"changes"> {
  /** The revision of the store that the response reflects. */
  readonly revision: number;
  /** The difference that each revision made, newest first. */
  readonly revisions: readonly {
    /** The revision of the store that the response reflects. */
    readonly revision: number;
    /** The time of the revision, in milliseconds since 1970; left out if it is not known. */
    readonly timeMs?: number;
    /**
     * The keys that differ, or as many of them as the limit allows.
     * @see {@linkcode ChangeJson}
     */
    readonly changes: readonly TypeOf<"Change">[];
    /** The number of all keys that differ. */
    readonly count: number;
  }[];
  /** The `revision` of the next page; null on the last. */
  readonly next: number | null;
}

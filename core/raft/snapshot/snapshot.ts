// The description of a snapshot (§7).

import type { Configuration } from "../membership/configuration.ts";
import type { LogPosition } from "../ids.ts";

/** The first entry of a term. */
export interface TermStart extends LogPosition {
  /** The timestamp of that entry, in milliseconds since 1970. */
  readonly timeMs: number;
}

/**
 * What a snapshot records about the entries that it replaces, so that two logs can still be
 * compared.
 */
export interface LogHistory {
  /**
   * The timestamp of the first entry that was recorded: the store's first entry, or the first after
   * a snapshot without a history, such as one from before cluster version 9.
   */
  readonly sinceMs: number;
  /** The most recent terms that have entries, in order and without a gap. */
  readonly terms: readonly TermStart[];
}

/** The position of a snapshot in the log, and the configuration there. */
export interface SnapshotPoint {
  /** The last entry that the snapshot covers. */
  readonly last: LogPosition;
  /** The configuration that applied after that entry. */
  readonly configuration: Configuration;
  /** The recent terms of the log up to that entry, from cluster version 9 on. */
  readonly history?: LogHistory;
}

/** A snapshot that is complete and durable. */
export interface SnapshotMeta extends SnapshotPoint {
  /** Size of the state in bytes. */
  readonly sizeBytes: number;
  /** SHA-256 of the state as 64 lower-case hex digits. */
  readonly digest: string;
}

/** One part of a snapshot as it is sent to a follower. */
export interface SnapshotChunk {
  /** The snapshot it belongs to. */
  readonly meta: SnapshotMeta;
  /** The offset of the chunk within the snapshot's state. */
  readonly offsetBytes: number;
  /** The bytes of the chunk; empty only if the state is empty. */
  readonly data: Uint8Array;
}

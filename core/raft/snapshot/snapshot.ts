// The description of a snapshot (§7).

import type { Configuration } from "../membership/configuration.ts";
import type { LogPosition } from "../ids.ts";

/** The first entry of a term. */
export interface TermStart extends LogPosition {
  /** The time that the leader gave it, in milliseconds since 1970. */
  readonly timeMs: number;
}

/** The record that a snapshot keeps of the entries that it replaces. */
export interface LogHistory {
  /** The time of the first recorded entry. That is the store's first, unless the store was upgraded. */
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
  /** The record of the log up to that entry, from cluster version 9 on. */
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
  /** Its offset in the state. */
  readonly offsetBytes: number;
  /** Its bytes; empty only if the state is empty. */
  readonly data: Uint8Array;
}

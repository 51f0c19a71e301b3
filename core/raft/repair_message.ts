// The messages that repair corrupt entries. They carry no term, since any node can supply a copy.

import type { Entry } from "./entry.ts";
import type { LogIndex, LogPosition } from "./ids.ts";
import type { SnapshotChunk } from "./snapshot/snapshot.ts";

/** Requests copies of entries that are corrupt on the sender's disk. */
export interface EntriesRequest {
  /** The type of the message. */
  readonly type: "entries_request";
  /** The corrupt entries, at most 1,024. If empty, the sender lost the state before its log. */
  readonly positions: readonly LogPosition[];
  /**
   * The snapshot chunk to send if the entries are compacted: the next one of a snapshot that the
   * sender already receives, or the first one of any snapshot if the index is 0. Null if the sender
   * needs none, because it receives one from another node or knows a leader.
   */
  readonly snapshot: SnapshotOffset | null;
}

/** An offset in a snapshot. */
export interface SnapshotOffset {
  /** The last entry of the snapshot. */
  readonly index: LogIndex;
  /** The offset of the first byte needed. */
  readonly offsetBytes: number;
}

/** Returns copies of the requested entries, as many as the sender has and one message can carry. */
export interface EntriesResponse {
  /** The type of the message. */
  readonly type: "entries_response";
  /** The copies. */
  readonly entries: readonly Entry[];
}

/** Returns a chunk of the sender's newest snapshot, because the requested entries are compacted. */
export interface RepairSnapshotChunk {
  /** The type of the message. */
  readonly type: "snapshot_supply";
  /** The chunk. */
  readonly chunk: SnapshotChunk;
}

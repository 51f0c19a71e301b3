// The interfaces to storage and transport. A node implements them with files and sockets, and the
// simulator with virtual ones. Each has a contract test that every implementation passes.

import type { LogIndex, LogPosition, NodeId } from "./raft/ids.ts";
import type { Member } from "./raft/membership/configuration.ts";
import type { StoredEntry } from "./raft/entry.ts";
import type { DurableState, EntryRange, PersistBatch } from "./raft/persist.ts";
import type { SnapshotChunk, SnapshotMeta, SnapshotPoint } from "./raft/snapshot/snapshot.ts";
import type { StateRestorer } from "./replica/state_machine.ts";

/**
 * The durable state of a node: log, term, vote and snapshots.
 *
 * The host calls `append`, `reclaimRoom` and `installSnapshot` one at a time; other
 * calls may run concurrently with them. If a call fails with another error than
 * {@linkcode StorageFullError}, `DecodeError` or `RetryableReadError`, the host must stop the node,
 * since the state on disk is unknown.
 */
export interface Storage {
  /**
   * The state that was recovered when the storage was opened. The host must read it before the
   * first write, which frees its memory.
   */
  readonly recovered: DurableState;

  /** Writes a batch. Resolves only after it would survive a power failure. */
  append(batch: PersistBatch): Promise<void>;

  /**
   * Reads durable entries, contiguous from `range.first` on, and checks their checksums and terms. An
   * entry that is damaged or cannot be read is returned as corrupt, and does not make the call fail.
   * An error that says nothing about the disk does, as a `RetryableReadError`. So it is for `readSnapshot`.
   *
   * @returns At least one entry. None if the log does not have the first one, or lost it to a
   *   concurrent call.
   */
  readEntries(range: EntryRange): Promise<readonly StoredEntry[]>;

  /**
   * The position that `recordApplied` had last stored when the storage was opened. Null or absent
   * if there is none.
   */
  readonly lastApplied?: LogPosition | null;

  /**
   * Stores the position of the last applied entry. Resolves once that record would survive a power
   * failure or, if the disk is full, once no record is left. It may run concurrently with any call,
   * including itself; the last call wins. Without this method, a node needs a leader after each
   * start before it can serve stale reads.
   */
  recordApplied?(applied: LogPosition): Promise<void>;

  /**
   * Rejects if the log's files were deleted or replaced since the first call of this method. All
   * later calls on this storage then fail too. It may run concurrently with other calls. If it cannot
   * read the log, it rejects with a `RetryableReadError`.
   */
  checkInPlace?(): Promise<void>;

  /** The state version that a release must support in order to open this log. Default: 1. */
  readonly stateVersion?: number;

  /** Raises `stateVersion`. The new value becomes durable before the next batch does. */
  raiseStateVersion?(version: number): void;

  /**
   * Whether the disk is full, so that the last batch used reserved space. The host should then
   * write only commands that free space.
   */
  readonly isShortOfRoom: boolean;

  /**
   * Tries to restore the reserved disk space after the disk was full. Returns whether there was
   * enough free space.
   */
  reclaimRoom(): Promise<boolean>;

  /**
   * Frees the reserved disk space for another write that a start needs. Returns whether there was
   * any.
   */
  releaseRoom?(): Promise<boolean>;

  /** Removes entries up to and including `through`; some may stay. */
  compact(through: LogIndex): Promise<void>;

  /**
   * Writes a snapshot of the state machine and makes it durable. It writes one slice at a time and
   * pauses between them, so that other work is not delayed. Of the older snapshots, only the newest
   * is kept. The host must not start another call of it before this one has ended.
   *
   * @param slices The state's bytes, produced lazily.
   * @param isUrgent Whether to finish soon even if that delays other work, such as by leaving out
   *   the pauses. It may be called repeatedly, or not at all. Default: not urgent.
   * @throws {DecodeError} if `slices` throws it; nothing has changed then
   */
  saveSnapshot(
    point: SnapshotPoint,
    slices: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
    isUrgent?: () => boolean,
  ): Promise<SnapshotMeta>;

  /** The bytes that the running `saveSnapshot` has written so far; 0 if none runs. */
  readonly savedBytes: number;

  /**
   * Reads a part of a snapshot.
   *
   * @returns The bytes, fewer than `maxBytes` only at the end, or null if there is no snapshot that
   *   ends at `index`.
   */
  readSnapshot(
    index: LogIndex,
    offsetBytes: number,
    maxBytes: number,
  ): Promise<Uint8Array | null>;

  /**
   * Stores a received chunk of a snapshot. A chunk at offset 0 starts again.
   *
   * @returns The offset of the next byte that the sender must send.
   */
  stageSnapshot(chunk: SnapshotChunk): Promise<number>;

  /**
   * Verifies the received snapshot and replaces the log by it. Entries after it stay if the log has
   * the last entry that the snapshot covers.
   *
   * @returns false if the digest does not match. The received bytes are then deleted.
   * @throws {DecodeError} if the verifier refuses the bytes, or the storage gives up on a snapshot
   *   that keeps arriving corrupt; the received bytes are deleted, and nothing else changes
   */
  installSnapshot(meta: SnapshotMeta, verifier?: StateRestorer): Promise<boolean>;

  /** Closes the files and unlocks the directory, after all other calls but reads have ended. */
  close(): Promise<void>;
}

/** The events that a transport reports to its host. */
export interface TransportEvents {
  /** Receives a complete and unaltered message from an authenticated peer. */
  readonly onMessage: (from: NodeId, message: Uint8Array) => void;
  /** Reports that a peer is connected; `incarnation` is the id of its data directory, if known. */
  readonly onPeerUp: (peer: NodeId, incarnation: string | null) => void;
  /**
   * Reports that a connection broke, or an attempt to open one failed. The peer may still be running.
   */
  readonly onPeerDown: (peer: NodeId, reason: string) => void;
  /**
   * Called repeatedly while a large message is in transit, when a part of it has arrived. With
   * `inbound` the part has reached this node, and with `outbound` the peer.
   */
  readonly onPartArrived?: (peer: NodeId, direction: "inbound" | "outbound") => void;
  /**
   * Called when `peer` refuses this process because an earlier process with the same node id is
   * still running. This process must then stop.
   */
  readonly onRunsTwice?: (peer: NodeId) => void;
  /**
   * Called when this node has refused an incoming connection that claims the id `peer`, at most once
   * for each id and reason. A transport may leave out routine refusals, and limit the number of
   * reports.
   */
  readonly onPeerRefused?: (peer: string, reason: string) => void;
}

/** A member to connect to, with instructions for dialing it in addition to its configured URL. */
export interface Peer extends Member {
  /** Further URLs to dial; none if not given. The handshake checks which node responds. */
  readonly otherUrls?: readonly string[];
  /**
   * True if the peer does not know this node's current URL, so that this node must dial it.
   * Default: false.
   */
  readonly isUnaware?: boolean;
  /**
   * If true, only a link that this node has dialed at `url` is accepted. Such a link proves that
   * the URL leads to the process at its other end. Default: false.
   */
  readonly mustBeDialed?: boolean;
}

/** Connections to the other members. They may lose, delay, duplicate and reorder messages. */
export interface Transport {
  /**
   * Connects to `peers`, without this node itself, and disconnects all others. A peer whose
   * incarnation (the id of its data directory) is known is refused if it connects with a different
   * one.
   */
  setPeers(peers: readonly Peer[]): void;

  /**
   * Sends a message, or drops it if the peer is not connected or the send buffer is full.
   *
   * @returns Whether the message was not dropped. It may still be lost.
   */
  send(to: NodeId, message: Uint8Array): boolean;

  /** Returns whether the peer is connected. */
  isUp(peer: NodeId): boolean;

  /** Closes all connections. No event is reported after it resolves. */
  close(): Promise<void>;
}

/** The disk is full. Nothing of the batch was written, and storage can still be used. */
export class StorageFullError extends Error {
  /** Always `"StorageFullError"`. */
  override readonly name = "StorageFullError";
}

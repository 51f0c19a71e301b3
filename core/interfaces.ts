// The interfaces to storage and transport. A node implements them with files and sockets, and the
// simulator with virtual ones. Each has a contract test that every implementation passes.

import type { LogIndex, LogPosition, NodeId } from "./raft/ids.ts";
import type { Member } from "./raft/membership/configuration.ts";
import type { DurableState, PersistBatch } from "./raft/persist.ts";
import type { SnapshotChunk, SnapshotMeta, SnapshotPoint } from "./raft/snapshot/snapshot.ts";
import type { StateRestorer } from "./replica/state_machine.ts";

/**
 * The durable state of a node: log, term, vote and snapshots.
 *
 * The host calls `append`, `reclaimRoom`, `compact` and `installSnapshot` one at a time; other
 * calls may run beside them. If a call fails with another error than {@linkcode StorageFullError}
 * or `DecodeError`, the host must stop the node, since the state on disk is unknown.
 */
export interface Storage {
  /** The state at opening. The host reads it before the first write, which frees it. */
  readonly recovered: DurableState;

  /** Writes a batch. Resolves only after it would survive a power failure. */
  append(batch: PersistBatch): Promise<void>;

  /** The entry that `recordApplied` had recorded at opening; none if null or not given. */
  readonly lastApplied?: LogPosition | null;

  /**
   * Records the last applied entry. Resolves once the record would survive a power failure, or, on a
   * full disk, once there is none. It may run beside all other calls, also of itself; the last one
   * counts. Without this method a node needs a leader after each start to serve stale reads.
   */
  recordApplied?(applied: LogPosition): Promise<void>;

  /**
   * Rejects if the log was deleted or replaced since the first call. All later calls of the store then fail
   * too. It may run beside them.
   */
  checkInPlace?(): Promise<void>;

  /** The version of the state that a release must read to open the log; 1 if not given. */
  readonly stateVersion?: number;

  /** Raises that version. It is durable before the next batch is. */
  raiseStateVersion?(version: number): void;

  /**
   * Whether the disk is full, so that the last batch used reserved space. The host should then
   * write only commands that free space.
   */
  readonly isShortOfRoom: boolean;

  /** Tries to reserve space again; returns whether the disk had enough. */
  reclaimRoom(): Promise<boolean>;

  /** Removes entries up to and including `through`; some may stay. */
  compact(through: LogIndex): Promise<void>;

  /**
   * Writes a snapshot of the state machine and makes it durable. It writes one slice at a time and
   * pauses between them, so that other work is not delayed. Only the last snapshot before it is
   * kept.
   *
   * @param slices The state's bytes, produced lazily.
   * @param isUrgent Whether to finish soon even if that delays other work, such as by leaving out the
   *   pauses. It is called for each slice; never if not given.
   * @throws {DecodeError} if `slices` throws it; nothing has changed then
   */
  saveSnapshot(
    point: SnapshotPoint,
    slices: Iterable<Uint8Array>,
    isUrgent?: () => boolean,
  ): Promise<SnapshotMeta>;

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
   * @throws {DecodeError} if the verifier refuses the bytes, or the store gives up on a snapshot that
   *   keeps arriving damaged; they are deleted, and nothing else changes
   */
  installSnapshot(meta: SnapshotMeta, verifier?: StateRestorer): Promise<boolean>;

  /** Closes the files and unlocks the directory, after all other calls have ended. */
  close(): Promise<void>;
}

/** The events that a transport reports to its host. */
export interface TransportEvents {
  /** Receives a complete and unaltered message from an authenticated peer. */
  readonly onMessage: (from: NodeId, message: Uint8Array) => void;
  /** Reports that a peer is connected; `incarnation` is the id of its data directory, if known. */
  readonly onPeerUp: (peer: NodeId, incarnation: string | null) => void;
  /** Reports that a connection broke or was refused. The peer may still be running. */
  readonly onPeerDown: (peer: NodeId, reason: string) => void;
  /**
   * Reports, again and again, that a part of a message has arrived and the rest takes a while. The part
   * has reached this node if it is `inbound`, else the peer.
   */
  readonly onPartArrived?: (peer: NodeId, direction: "inbound" | "outbound") => void;
  /** Reports that an earlier process of this node is still running, so that this one must stop. */
  readonly onRunsTwice?: (peer: NodeId) => void;
  /** Reports a refused node that claims this id, at most once for each reason. */
  readonly onPeerRefused?: (peer: string, reason: string) => void;
}

/** A peer, with addresses beside its URL in the configuration. */
export interface Peer extends Member {
  /** Further URLs to dial; none if not given. The handshake checks which node answers. */
  readonly otherUrls?: readonly string[];
  /** Whether this node must dial, since the peer does not know its URL; false if not given. */
  readonly isUnaware?: boolean;
  /**
   * Whether the only link to accept is one that this node dialed at `url`; false if not given. Such
   * a link proves that the URL leads to the process at its other end.
   */
  readonly mustBeDialed?: boolean;
}

/** Connections to the other members. They may lose, delay, duplicate and reorder messages. */
export interface Transport {
  /**
   * Connects to `peers`, without this node itself, and disconnects all others. A peer with a known
   * incarnation is refused if it connects with another.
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
  /** The name of the class. */
  override readonly name = "StorageFullError";
}

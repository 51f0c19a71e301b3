// The output of a Raft node. It separates messages that may be sent at once from those that must
// wait until the next batch is durable.

import { unreachable } from "../assert.ts";
import type { Entry } from "./entry.ts";
import type { LogIndex, NodeId, Term } from "./ids.ts";
import type { Envelope, RaftMessage } from "./message.ts";
import type { EntryReader } from "./log/entry_reads.ts";
import type { EntryRange, PersistBatch } from "./persist.ts";
import type { ReadState } from "./reads/pending_reads.ts";
import type { SnapshotChunk, SnapshotMeta } from "./snapshot/snapshot.ts";

/** Work for storage. When it is done, the host calls a method of {@linkcode RaftNode}. */
export type RaftTask =
  /** Read entries that have left memory, then call `onEntriesRead`. */
  | { readonly kind: "read_entries"; readonly reader: EntryReader } & EntryRange
  /** Read a chunk for the follower `to`, then call `onChunkRead`. */
  | {
    readonly kind: "read_chunk";
    readonly to: NodeId;
    readonly meta: SnapshotMeta;
    readonly offsetBytes: number;
  }
  /** Store a received chunk, then call `onChunkStaged`. */
  | { readonly kind: "stage_chunk"; readonly from: NodeId; readonly chunk: SnapshotChunk }
  /** Install the stored snapshot in storage and state machine, then call `onInstalled`. */
  | { readonly kind: "install"; readonly from: NodeId; readonly meta: SnapshotMeta };

/**
 * All output of a node since the last {@linkcode RaftNode.drain}, like `Ready` in etcd. The host
 * handles the fields in this order, and each item once. It may pass further input to the node
 * meanwhile.
 */
export interface Ready<Token> {
  /** The transport sends these messages at once, before `persist` is durable. They may be lost. */
  readonly sendNow: readonly Envelope<RaftMessage>[];
  /**
   * Storage writes and syncs this batch, then the host calls {@linkcode RaftNode.onPersisted} with
   * its ticket. Until then `persist` is null in each further output.
   */
  readonly persist: PersistBatch | null;
  /**
   * The transport sends these messages only after `persist` is durable, since they depend on its
   * term, vote or entries. If the write fails, the host must not send them.
   */
  readonly sendAfterPersist: readonly Envelope<RaftMessage>[];
  /**
   * The state machine applies these committed entries at once, in order. They are durable on a
   * quorum, but perhaps not yet on this node's own disk.
   */
  readonly committed: readonly Entry[];
  /** Whether more entries are committed. The host then drains again without waiting for input. */
  readonly hasMore: boolean;
  /** Confirmed reads. The host serves each one once the state machine has applied its index. */
  readonly grants: readonly ReadState<Token>[];
  /** The host passes these reads to the new leader or fails them: this node no longer leads. */
  readonly abandoned: readonly Token[];
  /** Work for storage, to be done in order. It need not wait for `persist`. */
  readonly tasks: readonly RaftTask[];
}

/** Collects the output of a node until it is drained. */
export class OutboxBuilder<Token> {
  grants: ReadState<Token>[] = [];
  abandoned: Token[] = [];
  tasks: RaftTask[] = [];
  #now: Envelope<RaftMessage>[] = [];
  #held: Envelope<RaftMessage>[] = [];

  /** Queues a message for `to`. */
  send(to: NodeId, message: RaftMessage): void {
    if (mustWaitForDisk(message)) holdUntilDurable(this.#held, { to, message });
    else this.#now.push({ to, message });
  }

  /**
   * Drops the held messages of terms before `term`. One of them may acknowledge entries that the new
   * leader replaces before they are durable, and the old leader would then count entries that this
   * node never stored.
   */
  dropOlderThan(term: Term): void {
    this.#held = this.#held.filter(({ message }) => message.term >= term);
  }

  /** Returns all fields as plain data. */
  toJSON(): object {
    return { ...this, now: this.#now, held: this.#held };
  }

  /**
   * Drops vote requests that were not sent, because the node is no longer a candidate. The leader
   * of the term may have truncated the log that they describe.
   */
  dropVoteRequests(): void {
    this.#held = this.#held.filter(({ message }) => message.type !== "vote_request");
  }

  /** Returns the messages to send now and those to send after `persist`, given what is durable. */
  takeMessages(
    durable: DurabilityWatermark,
    persist: PersistBatch | null,
  ): { now: Envelope<RaftMessage>[]; after: Envelope<RaftMessage>[] } {
    const now: Envelope<RaftMessage>[] = [];
    const early: Envelope<RaftMessage>[] = [];
    const held: Envelope<RaftMessage>[] = [];
    for (const envelope of this.#now) {
      (isTermDurable(envelope.message, durable) ? now : early).push(envelope);
    }
    for (const envelope of this.#held) {
      if (isGrantOrAckDurable(envelope.message, durable)) now.push(envelope);
      else holdUntilDurable(held, envelope);
    }
    for (const envelope of early) holdUntilDurable(held, envelope);
    this.#now = [];
    this.#held = persist === null ? held : [];
    return { now, after: persist === null ? [] : held };
  }
}

/**
 * Adds a message to those that wait for the disk, and replaces an earlier one of the same type to
 * the same peer. The newest supersedes the others, unless it acknowledges fewer entries. Repeated
 * requests must not fill the memory while a disk hangs.
 */
function holdUntilDurable(waiting: Envelope<RaftMessage>[], envelope: Envelope<RaftMessage>): void {
  const { message, to } = envelope;
  const at = waiting.findIndex((each) => each.to === to && each.message.type === message.type);
  const earlier = waiting[at]?.message;
  if (earlier === undefined) waiting.push(envelope);
  else if (!acknowledgesFewerEntries(message, earlier)) waiting[at] = envelope;
}

/**
 * Whether `message` acknowledges fewer entries than `earlier`, because it responds to a delayed
 * request.
 */
function acknowledgesFewerEntries(message: RaftMessage, earlier: RaftMessage): boolean {
  return message.type === "append_accepted" && earlier.type === "append_accepted" &&
    message.matchIndex < earlier.matchIndex;
}

/** How much of the node's state is durable, which decides the messages that may be sent. */
interface DurabilityWatermark {
  readonly term: Term;
  /** Whether the present vote is durable. */
  readonly vote: boolean;
  readonly index: LogIndex;
}

/** Whether the message grants or acknowledges something that must be durable first. */
function mustWaitForDisk(message: RaftMessage): boolean {
  switch (message.type) {
    case "vote_request": // It implies the sender's vote for itself.
    case "vote_response":
    case "append_accepted":
      return true;
    case "snapshot_response":
      return message.installed;
    case "pre_vote_request":
    case "pre_vote_response":
    case "append_request":
    case "append_rejected":
    case "heartbeat_request":
    case "heartbeat_response":
    case "snapshot_request":
    case "timeout_now":
      return false;
    default:
      return unreachable(message);
  }
}

/** Whether the term of a message is durable on this node's disk, or need not be. */
function isTermDurable(message: RaftMessage, durable: DurabilityWatermark): boolean {
  // No node has entered the term of a pre-vote.
  if (message.type === "pre_vote_request") return true;
  if (message.type === "pre_vote_response" && message.granted) return true;
  return message.term <= durable.term;
}

/** Whether what a waiting message grants or acknowledges has become durable. */
function isGrantOrAckDurable(message: RaftMessage, durable: DurabilityWatermark): boolean {
  if (message.term > durable.term) return false;
  switch (message.type) {
    case "append_accepted":
      return message.matchIndex <= durable.index;
    case "snapshot_response":
      // The log may already hold the last entry of the snapshot, and not yet on disk.
      return !message.installed || message.index <= durable.index;
    default:
      return durable.vote;
  }
}

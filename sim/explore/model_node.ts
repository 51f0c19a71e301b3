// One node of the explored cluster: the production Raft core on a disk that keeps synced data. It
// takes one input at a time and returns the outcome.

import {
  type Configuration,
  configurationOf,
  DEFAULT_FLOW_CONTROL,
  type Entry,
  type Envelope,
  type HardState,
  type NodeId,
  type PersistBatch,
  POSITION_ZERO,
  type RaftMessage,
  RaftNode,
  type RaftTiming,
  type ReadState,
  TERM_ZERO,
} from "@raftkv/core/raft";
import { ELECTION_TIMEOUT_MS } from "./canonical.ts";
import { EXPLORED_NODE_IDS } from "./fingerprint.ts";

/** The durable state of an explored node, which survives a crash. */
export interface DurableNodeState {
  /** The durable term and vote. */
  readonly hardState: HardState;
  /** The durable log, from index 1. */
  readonly entries: readonly Entry[];
}

/** The disk of a node that was never started. */
export const EMPTY_DISK: DurableNodeState = {
  hardState: { term: TERM_ZERO, votedFor: null },
  entries: [],
};

/** An input that the search can give to a node. */
export type Input =
  | { readonly kind: "message"; readonly from: NodeId; readonly message: RaftMessage }
  /** The node's timer expires: a leader sends heartbeats, and other nodes campaign. */
  | { readonly kind: "timer" }
  /** The node receives nothing for longer than any timeout. */
  | { readonly kind: "silence" }
  /** A client proposes the command with this number. */
  | { readonly kind: "propose"; readonly command: number }
  /**
   * A client requests a read. `committed` is the number of entries that are committed at that time.
   */
  | { readonly kind: "read"; readonly committed: number }
  /** The batch that the node is writing becomes durable. */
  | { readonly kind: "persisted" };

/**
 * A message that a node has sent, with the durable state that the node had when it sent the
 * message.
 */
export interface SentMessageWithDisk extends Envelope<RaftMessage> {
  readonly disk: DurableNodeState;
}

/**
 * The timing of the explored nodes. The heartbeat interval is so short that heartbeats alone never
 * add up to an election timeout. States that differ only in the number of heartbeats can thus be
 * merged.
 */
const TIMING: RaftTiming = {
  heartbeatMs: 1,
  electionTimeoutMsMin: ELECTION_TIMEOUT_MS,
  electionTimeoutMsMax: 2 * ELECTION_TIMEOUT_MS,
};

/** The cluster counts as founded, since a unanimous first election would use up the search's depth. */
const INITIAL_RAFT_CONFIGURATION: Configuration = {
  ...configurationOf(EXPLORED_NODE_IDS.map((id) => ({ id, url: `sim://${id}` }))),
  index: POSITION_ZERO.index,
};

/** One running node, with its disk and its clock. */
export class ModelNode {
  readonly id: NodeId;
  readonly node: RaftNode<number>;
  #disk: DurableNodeState;
  #batch: PersistBatch | null = null;
  #after: readonly Envelope<RaftMessage>[] = [];
  #nowMs = 0;
  #sent: SentMessageWithDisk[] = [];
  #grants: ReadState<number>[] = [];

  /** Starts a node from the durable state in `disk`. */
  constructor(id: NodeId, disk: DurableNodeState) {
    this.id = id;
    this.#disk = disk;
    this.node = new RaftNode({
      id,
      initialConfiguration: INITIAL_RAFT_CONFIGURATION,
      recovered: { ...disk, snapshot: null, base: POSITION_ZERO, entries: [...disk.entries] },
      timing: TIMING,
      // Each append carries one entry, so that logs are compared and repaired entry by entry.
      windows: { ...DEFAULT_FLOW_CONTROL, appendBytesMax: 1 },
      // All nodes draw the same timeout. The explorer chooses whose timer expires first.
      random: () => 0,
      now: { monotonicMs: 0, wallMs: 0 },
    });
    this.#drain();
  }

  /** The node's durable state, which would survive a crash now. */
  get disk(): DurableNodeState {
    return this.#disk;
  }

  /** The batch that is being written. */
  get batch(): PersistBatch | null {
    return this.#batch;
  }

  /** The current time of the node's monotonic clock. */
  get nowMs(): number {
    return this.#nowMs;
  }

  /** Returns the parts of the node that `toCanonicalText` serializes to tell its states apart. */
  toJSON(): Record<string, unknown> {
    const { batch, disk, id, node } = this;
    return { id, node, disk, batch, after: this.#after };
  }

  /**
   * Gives the node an input.
   *
   * @param keepsUp Whether the disk then finishes all its writes, even earlier ones.
   */
  take(input: Input, keepsUp: boolean): void {
    this.#apply(input);
    this.#drain();
    while (keepsUp && this.#batch !== null) {
      this.#persist();
      this.#drain();
    }
  }

  /** Returns the messages that were sent and the reads that were granted since the last call. */
  takeOutput(): {
    readonly sent: readonly SentMessageWithDisk[];
    readonly grants: readonly ReadState<number>[];
  } {
    const output = { sent: this.#sent, grants: this.#grants };
    this.#sent = [];
    this.#grants = [];
    return output;
  }

  #apply(input: Input): void {
    switch (input.kind) {
      case "message":
        return this.node.step(input.from, input.message);
      case "timer":
        return this.#tick(Math.max(this.#nowMs, this.node.wakeAtMs));
      case "silence":
        return this.#tick(this.#nowMs + TIMING.electionTimeoutMsMax);
      case "propose":
        this.node.propose(Uint8Array.of(input.command));
        return;
      case "read":
        return this.node.read(input.committed);
      case "persisted":
        return this.#persist();
    }
  }

  #tick(nowMs: number): void {
    this.#nowMs = nowMs;
    // The wall clock stands still, because the protocol treats entries alike whatever their time
    // is.
    this.node.tick({ monotonicMs: nowMs, wallMs: 0 });
  }

  #drain(): void {
    for (;;) {
      const out = this.node.drain();
      this.#send(out.sendNow);
      if (out.persist !== null) {
        this.#batch = out.persist;
        this.#after = out.sendAfterPersist;
      }
      this.#grants.push(...out.grants);
      if (!out.hasMore) return;
    }
  }

  #persist(): void {
    const batch = this.#batch;
    if (batch === null) return;
    this.#batch = null;
    this.#disk = diskAfter(this.#disk, batch);
    this.#send(this.#after);
    this.#after = [];
    this.node.onPersisted(batch.ticket);
  }

  #send(envelopes: readonly Envelope<RaftMessage>[]): void {
    for (const envelope of envelopes) this.#sent.push({ ...envelope, disk: this.#disk });
  }
}

/** Returns the disk as it is after a batch. */
export function diskAfter(disk: DurableNodeState, batch: PersistBatch): DurableNodeState {
  const first = batch.entries[0];
  return {
    hardState: batch.hardState ?? disk.hardState,
    entries: first === undefined
      ? disk.entries
      : [...disk.entries.slice(0, first.index - 1), ...batch.entries],
  };
}

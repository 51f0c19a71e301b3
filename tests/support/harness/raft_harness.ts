// One Raft node under test: a test delivers messages by hand, reads the messages sent line by line,
// and completes each batch of the disk.

import {
  type Configuration,
  DEFAULT_FLOW_CONTROL,
  DEFAULT_TIMING,
  type Entry,
  type Envelope,
  type NodeId,
  type PersistBatch,
  POSITION_ZERO,
  type RaftMessage,
  RaftNode,
  type RaftTask,
  type RaftTiming,
  type ReadState,
  type SnapshotMeta,
  type StoredEntry,
  type Term,
} from "@raftkv/core/raft";
import { pcg32 } from "../../../core/random.ts";
import { describeMessage, entries, members, type Pair, position } from "./raft_messages.ts";

/** Initial state of a node on the harness. */
export interface HarnessOptions {
  /** Its id; n1 by default. */
  readonly id?: string;
  /** Number of voters. */
  readonly size?: number;
  /** The initial configuration. By default, the cluster has `size` voters and counts as founded. */
  readonly configuration?: Configuration;
  readonly term?: number;
  readonly votedFor?: string;
  /** Terms of the stored entries. */
  readonly log?: readonly number[];
  /** Start of the stored log, and the snapshot that covers all before it. */
  readonly snapshot?: SnapshotMeta;
  readonly base?: Pair;
  readonly windows?: Partial<typeof DEFAULT_FLOW_CONTROL>;
  readonly logMemoryBytes?: number;
  readonly timing?: Partial<RaftTiming>;
  /** Stored entries of any kind, in place of `log`. */
  readonly stored?: readonly StoredEntry[];
  /** Incarnation of its data directory. */
  readonly incarnation?: string;
  readonly indexesConfigurations?: () => boolean;
  readonly mayPromote?: (learner: NodeId) => boolean;
}

/** A node under test. */
export class RaftHarness {
  readonly node: RaftNode<string>;
  /** Messages sent by the node and not taken yet. */
  sent: Envelope<RaftMessage>[] = [];
  #batch: PersistBatch | null = null;
  #after: readonly Envelope<RaftMessage>[] = [];
  #nowMs = 0;
  readonly committed: Entry[] = [];
  readonly grants: ReadState<string>[] = [];
  readonly abandoned: string[] = [];
  tasks: RaftTask[] = [];

  constructor(options: HarnessOptions = {}) {
    const { term = 0, votedFor = null, log = [], windows = {} } = options;
    const base = options.base === undefined
      ? options.snapshot?.last ?? POSITION_ZERO
      : position(options.base);
    this.node = new RaftNode({
      id: (options.id ?? "n1") as NodeId,
      ...options.incarnation === undefined ? {} : { incarnation: options.incarnation },
      initialConfiguration: options.configuration ??
        { ...members(options.size ?? 3), index: POSITION_ZERO.index },
      recovered: {
        hardState: { term: term as Term, votedFor: votedFor as NodeId | null },
        snapshot: options.snapshot ?? null,
        base,
        entries: options.stored ?? entries(base.index, log),
      },
      timing: { ...DEFAULT_TIMING, ...options.timing },
      windows: { ...DEFAULT_FLOW_CONTROL, ...windows },
      logMemoryBytes: options.logMemoryBytes,
      random: pcg32(1),
      indexesConfigurations: options.indexesConfigurations ?? (() => false),
      mayPromote: options.mayPromote ?? (() => true),
      now: { monotonicMs: 0, wallMs: 0 },
    });
  }

  /** The batch that the disk is writing. */
  get batch(): PersistBatch | null {
    return this.#batch;
  }

  /** Milliseconds since the start. */
  get nowMs(): number {
    return this.#nowMs;
  }

  /** Lets time pass in steps no longer than a heartbeat. */
  wait(ms: number): this {
    const endMs = this.#nowMs + ms;
    while (this.#nowMs < endMs) {
      this.#nowMs = Math.min(endMs, this.#nowMs + 50);
      this.node.tick({ monotonicMs: this.#nowMs, wallMs: this.#nowMs });
      this.drain();
    }
    return this;
  }

  /** Delivers messages in one turn of the host. */
  receive(from: string, ...messages: RaftMessage[]): this {
    for (const message of messages) this.node.step(from as NodeId, message);
    return this.drain();
  }

  /** Executes the node's requests, up to the sync. */
  drain(): this {
    const out = this.node.drain();
    this.sent.push(...out.sendNow);
    if (out.persist !== null) {
      this.#batch = out.persist;
      this.#after = out.sendAfterPersist;
    }
    this.committed.push(...out.committed);
    this.grants.push(...out.grants);
    this.abandoned.push(...out.abandoned);
    this.tasks.push(...out.tasks);
    return this;
  }

  /**
   * Completes the current batch and sends the messages that waited for it. The next batch stays
   * pending.
   */
  syncOnce(): this {
    const batch = this.#batch;
    if (batch === null) return this;
    this.#batch = null;
    this.sent.push(...this.#after);
    this.#after = [];
    this.node.onPersisted(batch.ticket);
    return this.drain();
  }

  /** Completes all batches. */
  sync(): this {
    while (this.#batch !== null) this.syncOnce();
    return this;
  }

  /** Returns the messages since the last call, as `to <- message`. */
  take(): string[] {
    const lines = this.sent.map(({ to, message }) => `${to} <- ${describeMessage(message)}`);
    this.sent = [];
    return lines;
  }

  /** Discards the messages sent so far. */
  quiet(): this {
    this.take();
    return this;
  }

  /** Makes the node win an election; its no-op entry stays pending. */
  becomeLeader(): this {
    const voters = this.node.configuration.voters.slice(1);
    while (this.node.role === "follower") this.wait(50);
    const asked = voters.length === 0 ? this.node.term : (this.node.term + 1) as Term;
    for (const voter of voters) {
      this.receive(voter, { type: "pre_vote_response", term: asked, granted: true });
    }
    this.sync();
    for (const voter of voters) {
      this.receive(voter, { type: "vote_response", term: asked, granted: true });
    }
    return this.quiet();
  }

  /** Returns the terms of the log from `first` on. */
  terms(first = 1): (number | null)[] {
    const terms = [];
    for (let index = first; index <= this.node.lastIndex; index++) {
      terms.push(this.node.termAt(position([index, 0]).index));
    }
    return terms;
  }
}

// One replica of a journal under test: a test passes inputs by hand, and reads replies and
// messages. Its disk completes each batch at once unless told to hang.

import {
  type BatchId,
  type Configuration,
  DEFAULT_FLOW_CONTROL,
  DEFAULT_TIMING,
  type Entry,
  type Envelope,
  type LogIndex,
  type LogPosition,
  type MembershipChange,
  type Message,
  type NodeId,
  POSITION_ZERO,
  type RaftTiming,
  type StoredEntry,
  type Term,
} from "@raftkv/core/raft";
import {
  type Input,
  type ReadMode,
  Replica,
  type Reply,
  type Reporting,
  type StorageTask,
} from "@raftkv/core/replica";
import { pcg32 } from "../../../core/random.ts";
import { JournalMachine, line } from "./journal_machine.ts";
import {
  accepted,
  entries,
  heartbeat,
  heartbeatAnswer,
  members,
} from "../harness/raft_messages.ts";

/** Initial state of a replica on the harness. */
export interface ReplicaHarnessOptions {
  readonly size?: number;
  /** The members at the beginning, in place of `size`. */
  readonly configuration?: Configuration;
  readonly term?: number;
  readonly log?: readonly number[];
  /** Entries that storage found after index 0, in place of `log`; some of them may be corrupt. */
  readonly stored?: readonly StoredEntry[];
  /** Start of the log, the state before it being lost unless that is at 0. */
  readonly base?: LogPosition;
  /** The record that storage found; without the option the host keeps none. */
  readonly lastApplied?: LogPosition | null;
  readonly snapshotLogBytesMin?: number;
  readonly logMemoryBytes?: number;
  readonly reporting?: Reporting;
  readonly seed?: number;
  readonly timing?: Partial<RaftTiming>;
}

/** A replica under test; it is n1. */
export class ReplicaHarness {
  readonly replica: Replica<number>;
  readonly machine: JournalMachine = new JournalMachine();
  /** Every reply so far. */
  readonly replies: Reply<number>[] = [];
  /** Every entry that the disk was given. */
  readonly written: Entry[] = [];
  sent: Envelope[] = [];
  tasks: StorageTask[] = [];
  /** The index of each entry that storage was to record as applied. */
  readonly recorded: number[] = [];
  /** Whether the disk completes no batch. */
  diskHangs = false;
  /** Whether a turn has time for one entry only, and the next turn waits for the test. */
  isBusy = false;
  hasMore = false;
  nowMs = 0;
  #requests = 0;
  #held: { readonly ticket: BatchId; readonly after: readonly Envelope[] }[] = [];

  constructor(options: ReplicaHarnessOptions = {}) {
    this.replica = new Replica<number>({
      id: "n1" as NodeId,
      // A leader would append a configuration that lacks its index again.
      initialConfiguration: {
        index: POSITION_ZERO.index,
        ...options.configuration ?? members(options.size ?? 3),
      },
      recovered: {
        hardState: { term: (options.term ?? 0) as Term, votedFor: null },
        snapshot: null,
        base: options.base ?? POSITION_ZERO,
        entries: options.stored ?? entries(options.base?.index ?? 0, options.log ?? []),
      },
      timing: { ...DEFAULT_TIMING, ...options.timing },
      windows: DEFAULT_FLOW_CONTROL,
      random: pcg32(options.seed ?? 1),
      now: this.#now(),
      machine: this.machine,
      ...options.lastApplied !== undefined && { lastApplied: options.lastApplied },
      ...options.reporting && { reporting: options.reporting },
      snapshotLogBytesMin: options.snapshotLogBytesMin ?? 1 << 30,
      logMemoryBytes: options.logMemoryBytes,
    });
  }

  /** Passes one input and executes the replica's requests. */
  step(input: Input): this {
    this.replica.step(this.#now(), input);
    return this.drain();
  }

  /** Executes the replica's requests. */
  drain(): this {
    const out = this.replica.drain(() => !this.isBusy);
    if (out.applied) this.recorded.push(out.applied.index);
    this.sent.push(...out.sendNow);
    this.replies.push(...out.replies);
    this.tasks.push(...out.tasks);
    this.hasMore = out.hasMore;
    if (out.persist !== null) {
      this.written.push(...out.persist.entries);
      this.#held.push({ ticket: out.persist.ticket, after: out.sendAfterPersist });
    }
    if (!this.diskHangs) this.sync();
    if (out.hasMore && !this.isBusy) this.drain();
    return this;
  }

  /** Completes all batches. */
  sync(): this {
    for (let batch = this.#held.shift(); batch !== undefined; batch = this.#held.shift()) {
      this.sent.push(...batch.after);
      this.step({ kind: "persisted", ticket: batch.ticket });
    }
    return this;
  }

  /** Lets time pass as a host would, with a tick whenever the replica requested one. */
  wait(ms: number): this {
    const endMs = this.nowMs + ms;
    while (this.replica.wakeAtMs <= endMs) {
      this.nowMs = Math.max(this.nowMs, this.replica.wakeAtMs);
      this.step({ kind: "tick" });
    }
    this.nowMs = endMs;
    return this;
  }

  /** Delivers a message. */
  receive(from: string, message: Message): this {
    return this.step({ kind: "message", from: from as NodeId, message });
  }

  /** Sends a client's command; returns the number of the request. */
  propose(text: string, timeoutMs = 1_000): number {
    const requestId = ++this.#requests;
    const deadlineMs = this.nowMs + timeoutMs;
    this.step({ kind: "propose", requestId, payload: line(text), deadlineMs });
    return requestId;
  }

  /** Sends a client's command that requests timings. */
  proposeTraced(text: string): number {
    const requestId = ++this.#requests;
    const deadlineMs = this.nowMs + 60_000;
    this.step({ kind: "propose", requestId, payload: line(text), deadlineMs, isTraced: true });
    return requestId;
  }

  /** Sends a client's read. */
  read(timeoutMs = 1_000, mode: ReadMode = "linearizable"): number {
    const requestId = ++this.#requests;
    this.step({ kind: "read", requestId, deadlineMs: this.nowMs + timeoutMs, mode });
    return requestId;
  }

  /** Sends a client's wait for the node's state. */
  awaitState(timeoutMs = 1_000): number {
    const requestId = ++this.#requests;
    this.step({ kind: "await_state", requestId, deadlineMs: this.nowMs + timeoutMs });
    return requestId;
  }

  /** Sends an operator's membership change. */
  changeMembership(content: Partial<MembershipChange>, timeoutMs = 1_000): number {
    const requestId = ++this.#requests;
    this.step({
      kind: "change_membership",
      requestId,
      change: { add: [], remove: [], promote: [], move: [], ...content },
      expectedIndex: null,
      deadlineMs: this.nowMs + timeoutMs,
    });
    return requestId;
  }

  /** Sends an operator's request for a leadership transfer. */
  transfer(target: NodeId | null, timeoutMs = 1_000): number {
    const requestId = ++this.#requests;
    const answer = { requestId, deadlineMs: this.nowMs + timeoutMs };
    this.step({ kind: "transfer_leadership", target, answer });
    return requestId;
  }

  /** Sends a client's request for the status of the cluster. */
  askStatus(timeoutMs = 1_000): number {
    const requestId = ++this.#requests;
    this.step({ kind: "cluster_status", requestId, deadlineMs: this.nowMs + timeoutMs });
    return requestId;
  }

  /** Returns the end of a request, in short; null if there is none yet. */
  end(requestId: number): string | null {
    const reply = this.replies.find((each) => each.requestId === requestId);
    return reply === undefined ? null : reply.kind === "failed" ? reply.reason : reply.kind;
  }

  /** Returns the messages of one type that were sent since the last call. */
  take<T extends Message["type"]>(type: T): (Message & { type: T })[] {
    const found = this.sent.map(({ message }) => message)
      .filter((message): message is Message & { type: T } => message.type === type);
    this.sent = this.sent.filter(({ message }) => message.type !== type);
    return found;
  }

  /** Opens the links to all members. */
  linked(): this {
    for (const { id } of this.replica.members) {
      if (id !== this.replica.id) this.step({ kind: "peer_up", peer: id });
    }
    return this;
  }

  /** Makes n2 the leader in `term`. */
  follow(term: number): this {
    return this.receive("n2", heartbeat(term));
  }

  /** Makes the replica win an election. */
  elect(): this {
    this.linked();
    const others = this.replica.members.map(({ id }) => id).filter((id) => id !== this.replica.id);
    while (this.replica.role === "follower") this.wait(50);
    const term = (this.replica.term + 1) as Term;
    for (const id of others) this.receive(id, { type: "pre_vote_response", term, granted: true });
    for (const id of others) this.receive(id, { type: "vote_response", term, granted: true });
    return this;
  }

  /** Makes the replica win an election and commit its no-op. */
  lead(): this {
    this.elect().acknowledge();
    this.sent = [];
    return this;
  }

  /** Makes every follower acknowledge all entries and heartbeats that it received. */
  acknowledge(): this {
    const { lastIndex, term } = this.replica.status();
    const rounds = this.take("heartbeat_request").map(({ round }) => Number(round));
    for (const { id } of this.replica.members) {
      if (id === this.replica.id || this.replica.role !== "leader") continue;
      this.receive(id, accepted(term, lastIndex));
      for (const round of rounds) this.receive(id, heartbeatAnswer(term, round));
    }
    return this;
  }

  /** The last index of the log. */
  get lastIndex(): LogIndex {
    return this.replica.status().lastIndex;
  }

  #now() {
    return { monotonicMs: this.nowMs, wallMs: this.nowMs };
  }
}

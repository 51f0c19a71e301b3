// One node of a scenario: the production replica of a journal, on a disk that survives its crashes.
// The disk completes its batches at once, or only on request.

import { InvariantViolation, pcg32 } from "@raftkv/core";
import {
  type BatchId,
  type Configuration,
  DEFAULT_FLOW_CONTROL,
  DEFAULT_TIMING,
  type Entry,
  type Envelope,
  type NodeId,
  type PersistBatch,
  POSITION_ZERO,
  type Term,
} from "@raftkv/core/raft";
import {
  type Input,
  Replica,
  type Reply,
  type RequestId,
  type StorageTask,
} from "@raftkv/core/replica";
import { SimulatedDisk } from "@raftkv/sim";
import { JournalMachine } from "../journal_machine.ts";

/** Initial state of a player. */
export interface PlayerOptions {
  readonly id: NodeId;
  readonly configuration: Configuration;
  readonly term: number;
  readonly votedFor: NodeId | null;
  readonly entries: readonly Entry[];
  /** Whether each message has one entry, and one message is sent at a time. */
  readonly isNarrow: boolean;
  /** Whether lease reads are enabled; clocks drift by at most 100 ms in a second. */
  readonly hasLeases: boolean;
}

/** Bytes of a snapshot's chunk: few, so that there are several. */
const CHUNK_BYTES = 16;

/** The longest step of time: half a heartbeat. */
const STEP_MS = 50;

interface Write {
  readonly batch: PersistBatch;
  readonly after: readonly Envelope[];
}

/** A node controlled by a script, which can crash and restart. */
export class Player {
  readonly id: NodeId;
  readonly disk: SimulatedDisk = new SimulatedDisk();
  /** Messages sent by the node and not taken yet. */
  sent: Envelope[] = [];
  /** Other events. */
  seen: string[] = [];
  nowMs = 0;
  /** Whether the disk completes nothing on its own. */
  isHeld = false;
  readonly #options: PlayerOptions;
  #running: { readonly replica: Replica<number>; readonly machine: JournalMachine } | null = null;
  #writing: Write | null = null;
  #heldTasks: StorageTask[] = [];
  readonly #names = new Map<RequestId, string>();
  #requests = 0;
  #wallAheadMs = 0;

  constructor(options: PlayerOptions) {
    this.#options = options;
    this.id = options.id;
    this.disk.append({
      ticket: 0 as BatchId,
      hardState: { term: options.term as Term, votedFor: options.votedFor },
      entries: options.entries,
      repairs: [],
    });
    this.restart();
  }

  get isUp(): boolean {
    return this.#running !== null;
  }

  get replica(): Replica<number> {
    if (this.#running === null) throw new Error(`Cannot play the scene: ${this.id} is down`);
    return this.#running.replica;
  }

  /** Starts from the content of the disk. */
  restart(): void {
    const { id, configuration, isNarrow, hasLeases } = this.#options;
    const machine = new JournalMachine();
    const recovered = this.disk.recover();
    if (recovered.snapshot !== null) this.#restore(machine, recovered.snapshot.last.index);
    const replica = new Replica<number>({
      id,
      // A leader would append a configuration that lacks its index again.
      initialConfiguration: { index: POSITION_ZERO.index, ...configuration },
      recovered,
      timing: hasLeases ? { ...DEFAULT_TIMING, leaseDriftMs: 100 } : DEFAULT_TIMING,
      windows: isNarrow
        ? { ...DEFAULT_FLOW_CONTROL, appendBytesMax: 1, inFlightMessagesMax: 1 }
        : DEFAULT_FLOW_CONTROL,
      random: pcg32(Number(id.slice(1))),
      now: this.#now(),
      machine,
      snapshotLogBytesMin: Infinity,
    });
    this.#running = { replica, machine };
  }

  /** Ends at once and loses the unfinished writes. */
  crash(): void {
    const lost = this.#writing?.batch;
    if (lost !== undefined) this.seen.push(`${this.id} never wrote ${describeBatch(lost)}`);
    this.#running = null;
    this.#writing = null;
    this.#heldTasks = [];
    this.#names.clear();
  }

  /** Passes one input and executes the node's requests. */
  step(input: Input): void {
    try {
      this.replica.step(this.#now(), input);
      this.#carryOut();
    } catch (error) {
      if (!(error instanceof InvariantViolation)) throw error;
      this.seen.push(`${this.id} ends: ${error.message.split(": {")[0]}`);
      this.crash();
    }
  }

  /** Sends a client's request, with a name for the script. */
  ask(name: string, inputOf: (requestId: RequestId) => Input): void {
    const requestId = ++this.#requests;
    this.#names.set(requestId, name);
    this.step(inputOf(requestId));
  }

  /** Lets time pass. */
  wait(ms: number, until: () => boolean = () => false): void {
    const endMs = this.nowMs + ms;
    while (this.nowMs < endMs && this.isUp && !until()) {
      this.nowMs = Math.min(endMs, this.nowMs + STEP_MS);
      this.step({ kind: "tick" });
    }
  }

  /** Lets time pass that the node notices only when it resumes. */
  pause(ms: number): void {
    this.nowMs += ms;
  }

  /** Suspends the machine and its monotonic clock; the wall clock is corrected afterwards. */
  suspend(ms: number): void {
    this.#wallAheadMs += ms;
  }

  /** Completes the batch that the disk is writing, and none after it. */
  syncOnce(): void {
    const writing = this.#writing;
    if (writing === null) return;
    this.#finish(writing);
  }

  /** Completes all batches, and from now on each new one at once. */
  release(): void {
    this.isHeld = false;
    if (this.#writing !== null) this.#finish(this.#writing);
    for (const task of this.#heldTasks.splice(0)) this.#perform(task);
  }

  /** Saves a snapshot of the state; the log is kept back to the previous snapshot. */
  snapshot(): void {
    const captured = this.replica.capture();
    if (captured === null) throw new Error(`Cannot play the scene: ${this.id} has no state`);
    this.#perform({ kind: "save_snapshot", ...captured });
  }

  /** Describes the node in one line. */
  describe(): string {
    const { hardState } = this.disk;
    const log = `[${this.#storedTerms()}]`;
    if (this.#running === null) {
      return `${this.id} down t${hardState.term} vote=${hardState.votedFor ?? "nobody"} ${log}`;
    }
    const { role, term, commitIndex, appliedIndex } = this.#running.replica.status();
    const applied = appliedIndex === commitIndex ? "" : ` applied=${appliedIndex}`;
    const writing = this.#writing === null ? "" : ` writing ${describeBatch(this.#writing.batch)}`;
    return `${this.id} ${role} t${term} ${log} commit=${commitIndex}${applied}${writing}`;
  }

  /** The members as the node sees them, in one line. */
  describeMembers(): string {
    const { replica } = this;
    const { voters, votersOutgoing, learners } = replica.configuration;
    const parts = [
      `voters ${voters.join(",")}`,
      ...(votersOutgoing.length > 0 ? [`and ${votersOutgoing.join(",")}`] : []),
      ...(learners.length > 0 ? [`learners ${learners.join(",")}`] : []),
      replica.isConfigurationCommitted ? "committed" : "not committed",
    ];
    return `${this.id} sees at ${replica.configurationIndex}: ${parts.join(" ")}`;
  }

  #now() {
    return { monotonicMs: this.nowMs, wallMs: this.nowMs + this.#wallAheadMs };
  }

  #storedTerms(): string {
    const terms: (number | string)[] = [];
    for (let index = 1; index <= this.disk.lastIndex; index++) {
      const at = index as Parameters<SimulatedDisk["termAt"]>[0];
      if (!this.disk.isCompacted(at)) terms.push(this.disk.termAt(at) as number);
      else if (terms.length === 0) terms.push("…");
    }
    return terms.join(",");
  }

  #carryOut(): void {
    for (let hasMore = true; hasMore && this.#running !== null;) {
      const out = this.#running.replica.drain();
      this.#send(out.sendNow);
      for (const reply of out.replies) this.#note(reply);
      if (out.persist !== null) {
        this.#writing = { batch: out.persist, after: out.sendAfterPersist };
      }
      for (const task of out.tasks) {
        if (this.isHeld) this.#heldTasks.push(task);
        else this.#perform(task);
      }
      hasMore = out.hasMore;
    }
    if (this.#writing !== null && !this.isHeld) this.#finish(this.#writing);
  }

  #finish({ batch, after }: Write): void {
    this.#writing = null;
    this.disk.append(batch);
    this.#send(after);
    this.step({ kind: "persisted", ticket: batch.ticket });
  }

  /** Sends messages without the hashes of states, which are not part of the protocol. */
  #send(envelopes: readonly Envelope[]): void {
    this.sent.push(...envelopes.filter(({ message }) => message.type !== "state_hash"));
  }

  #perform(task: StorageTask): void {
    const { disk } = this;
    switch (task.kind) {
      case "read_entries":
        return this.step({
          kind: "entries_read",
          reader: task.reader,
          entries: disk.readEntries(task),
        });
      case "read_chunk": {
        const { to, meta, offsetBytes } = task;
        const { index } = meta.last;
        const data = disk.readSnapshot(index, offsetBytes, CHUNK_BYTES);
        const chunk = data === null ? null : { meta, offsetBytes, data };
        return this.step({ kind: "chunk_read", to, index, chunk });
      }
      case "stage_chunk": {
        const { from, chunk } = task;
        const nextOffsetBytes = disk.stageSnapshot(chunk);
        return this.step({ kind: "chunk_staged", from, meta: chunk.meta, nextOffsetBytes });
      }
      case "install": {
        const { meta, restorer } = task;
        const ok = disk.installSnapshot(meta);
        if (ok) {
          restorer.push(disk.readSnapshot(meta.last.index, 0, meta.sizeBytes)!);
          restorer.finish();
        }
        return this.step({ kind: "installed", meta, ok });
      }
      case "save_snapshot": {
        const meta = disk.saveSnapshot(task.point, task.slices);
        return this.step({ kind: "snapshot_saved", meta });
      }
      case "compact":
        disk.compact(task.through);
        return;
    }
  }

  #restore(machine: JournalMachine, index: Parameters<SimulatedDisk["readSnapshot"]>[0]): void {
    const restorer = machine.restorer();
    restorer.push(this.disk.readSnapshot(index, 0, Number.MAX_SAFE_INTEGER)!);
    restorer.finish();
  }

  #note(reply: Reply<number>): void {
    const name = this.#names.get(reply.requestId);
    this.#names.delete(reply.requestId);
    this.seen.push(`${this.id} answers ${name}: ${this.#describeReply(reply)}`);
  }

  #describeReply(reply: Reply<number>): string {
    switch (reply.kind) {
      case "applied":
        return `applied at ${reply.index}`;
      case "readable":
        return `sees ${this.#running?.machine.lines.join(" ") || "nothing"}`;
      case "membership_changed":
        return `changed at ${reply.index}`;
      case "failed":
      case "membership_refused":
      case "transfer_refused":
        return reply.reason;
      default:
        return reply.kind;
    }
  }
}

function describeBatch({ hardState, entries }: PersistBatch): string {
  const parts = [];
  if (hardState !== null) parts.push(`t${hardState.term} vote=${hardState.votedFor ?? "nobody"}`);
  const [first] = entries;
  if (first !== undefined) parts.push(`${first.index}:[${entries.map(({ term }) => term)}]`);
  return parts.join(" ");
}

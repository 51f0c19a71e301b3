// One node of a simulated cluster: the production replica, in virtual time on simulated storage.
// `BaseCluster` creates the nodes, and faults crash, pause and slow them.
//
// The replica does no I/O, so this file plays the part of the server's event loop. In each cycle it
// gives the replica its inputs, and then carries out the replica's output: it sends messages,
// writes a batch to storage, replies to clients and sets the timer. It reports each of these events
// to the observers, which check the invariants.

import {
  type Input,
  Replica,
  StateDivergedError,
  type StateMachine,
  type StateSnapshot,
  type StorageTask,
} from "@raftkv/core/replica";
import { decodeMessage, encodeMessage } from "@raftkv/core/codec";
import {
  type Configuration,
  type Envelope,
  type LogIndex,
  LogSetBackError,
  type Member,
  type NodeId,
  type NodeStatus,
  type PersistBatch,
  type SnapshotMeta,
  type StoredEntry,
} from "@raftkv/core/raft";
import { NodeClock } from "../clock/clock.ts";
import { SimulatedDisk } from "../storage/disk.ts";
import type { NodeReport, SimulatedNodeOptions } from "../node_options.ts";
import type { NodeStorage } from "../storage/node_storage.ts";
import type { ObservableNode } from "../observe/observable_node.ts";
import { SimulatedProcess } from "./process.ts";
import { SaveQueue } from "./save_queue.ts";

/** The shortest timer delay. It keeps a rounding error from waking a node before its deadline. */
const TIMER_MS_MIN = 0.001;

/** A simulated node, which can crash and restart. */
export class SimulatedNode<Result> implements ObservableNode {
  /** The record of the node's durable state, which the invariant checks read. */
  readonly disk: SimulatedDisk = new SimulatedDisk();
  /** The node's clocks. */
  readonly clock: NodeClock;
  /** The storage that carries out the node's reads and writes. */
  readonly storage: NodeStorage;
  /** The queue of this node's snapshots that are being saved or wait to be saved. */
  readonly saves: SaveQueue;
  /**
   * Simulates a busy CPU: an input waits up to this many milliseconds before the node handles it.
   * If this is above 0, the node also applies only one entry in each cycle of its event loop.
   */
  turnMs: number = 0;
  /** The version and quota that the node reports; null for no reports. */
  report: NodeReport | null = null;
  /**
   * The entries that turn out corrupt whenever the node reads them back, until it writes them again or
   * restarts.
   */
  readonly unreadable: Set<LogIndex> = new Set();
  readonly #options: SimulatedNodeOptions<Result>;
  /** The replica and state machine that the last start created; null while the node is down. */
  #running: {
    readonly replica: Replica<Result>;
    readonly machine: StateMachine<Result>;
  } | null = null;
  readonly #process = new SimulatedProcess();
  #isStarting = false;
  #isStopping = false;
  #wakeMs = Infinity;
  /** The total time of all finished pauses, and the start of the current pause. */
  #pausedTime = { forMs: 0, sinceMs: 0 };
  /** The inputs that wait for the CPU; see `turnMs`. */
  #inbox: Input[] = [];
  /** The peers that have connected since the last start. Messages from other nodes are dropped. */
  readonly #connectedPeers = new Set<NodeId>();
  #lastConfiguration: Configuration;

  /** Makes a node that is down; {@linkcode SimulatedNode.start} brings it up. */
  constructor(options: SimulatedNodeOptions<Result>) {
    this.#options = options;
    this.#lastConfiguration = options.configuration;
    this.clock = new NodeClock(options.queue);
    this.storage = options.createStorage(this.disk, {
      onPersisted: (batch) => this.#onPersisted(batch),
      onRoom: (isShort) => this.step({ kind: "disk_room", isShort }),
      onEvent: (event) => options.witnesses.onDiskEvent(this.id, event),
      onFailed: (error) => options.onHalted(this.id, error),
    });
    this.saves = new SaveQueue(this.storage, (meta) => this.#onSaved(meta));
  }

  /** The id of the node. */
  get id(): NodeId {
    return this.#options.id;
  }

  /** The id of the node's data directory. */
  get incarnation(): string {
    return this.storage.incarnation;
  }

  /** Whether the node is running. A paused node counts as running. */
  get isUp(): boolean {
    return this.#running !== null;
  }

  /** Whether the node was started and is still reading its disk. */
  get isStarting(): boolean {
    return this.#isStarting;
  }

  /** Whether the node was told to shut down, and is still running. */
  get isStopping(): boolean {
    return this.#isStopping;
  }

  /** Whether the node's process is paused; see {@linkcode SimulatedNode.pause}. */
  get isPaused(): boolean {
    return this.#process.isPaused;
  }

  /** A counter that grows at each start and each crash. Compare two readings to detect either. */
  get life(): number {
    return this.#process.life;
  }

  /** The state machine of the running node, or null if it is down. */
  get machine(): StateMachine<Result> | null {
    return this.#running?.machine ?? null;
  }

  /** The node's replica, for a caller that serves an API from it; null while the node is down. */
  get replica(): Replica<Result> | null {
    return this.#running?.replica ?? null;
  }

  /** Returns the node's own status, or null if it is down. */
  status(): NodeStatus | null {
    return this.#running?.replica.status() ?? null;
  }

  /** Whether the node is running and believes that it is the leader. */
  get isLeader(): boolean {
    return this.#running?.replica.role === "leader";
  }

  /** The configuration that the node currently uses, or null if it is down. */
  get configuration(): Configuration | null {
    return this.#running?.replica.configuration ?? null;
  }

  /** Peers of the running node; none while it is down. */
  get peers(): readonly Member[] {
    return this.#running?.replica.peers ?? [];
  }

  /** The voters with which the cluster was created. */
  get initialMembers(): readonly NodeId[] {
    return this.#options.configuration.voters;
  }

  /** The node's current configuration or, while the node is down, the last one that it used. */
  get lastConfiguration(): Configuration {
    return this.configuration ?? this.#lastConfiguration;
  }

  /** The log index of the node's current configuration; null while the node is down. */
  get configurationIndex(): number | null {
    return this.#running?.replica.configurationIndex ?? null;
  }

  /** Whether the node knows that its current configuration is committed; false while it is down. */
  get isConfigurationCommitted(): boolean {
    return this.#running?.replica.isConfigurationCommitted ?? false;
  }

  /** The hash of the running node's state, or null if it is down or its machine has none. */
  get stateHash(): string | null {
    return this.#running?.machine.stateHash ?? null;
  }

  /**
   * Captures the applied state for a snapshot. Returns null while the node is down, or while its
   * replica has no state to capture, as when a received snapshot is replacing it.
   */
  capture(): StateSnapshot | null {
    return this.#running?.replica.capture() ?? null;
  }

  /** The number of requests that the replica has not ended, including those that peers forward. */
  get pendingCount(): number {
    return this.#running?.replica.pendingCount ?? 0;
  }

  /** Starts the node from the state on its disk. Calls `onUp` once the node is running. */
  start(onUp: () => void = () => {}): void {
    const { random } = this.#options;
    this.#process.beginNewLife();
    this.clock.restart(random() * 1_000);
    const machine = this.#options.createMachine();
    this.#isStarting = true;
    this.storage.open(() => machine.restorer(), (recovered) => {
      this.#isStarting = false;
      const replica = new Replica<Result>({
        id: this.id,
        incarnation: this.storage.incarnation,
        initialConfiguration: this.#options.configuration,
        recovered,
        lastApplied: this.disk.lastApplied,
        timing: this.#options.timing,
        windows: this.#options.windows,
        random,
        now: this.clock.now(),
        machine,
        snapshotLogBytesMin: this.#options.snapshotLogBytesMin,
        // Some nodes believe in a disk with room, even when it is about to be full.
        freeDiskBytes: () => /[13579]$/.test(this.id) ? Infinity : 0,
        logMemoryBytes: this.#options.logMemoryBytes,
        ...this.report === null ? {} : { reporting: this.report },
      });
      this.#running = { replica, machine };
      this.#wakeMs = Infinity;
      this.#options.witnesses.onStarted(this);
      this.#options.queue.after(0, this.#process.guard(() => this.#drain()));
      onUp();
    });
  }

  /** Stops the node at once. The storage decides at random which unsynced writes survive. */
  crash(): void {
    this.storage.crash();
    this.#isStarting = false;
    this.#isStopping = false;
    this.#lastConfiguration = this.lastConfiguration;
    this.#running = null;
    this.#inbox = [];
    this.#connectedPeers.clear();
    this.unreadable.clear();
    this.saves.crash();
    this.#process.beginNewLife();
    this.#options.witnesses.onCrashed(this.id);
  }

  /** Pauses the node's process, as SIGSTOP does. Its clocks keep running. */
  pause(): void {
    if (!this.isPaused) this.#pausedTime.sinceMs = this.clock.monotonicMs;
    this.#process.pause();
  }

  /** Resumes the node after a pause. */
  resume(): void {
    if (this.isPaused) this.#pausedTime.forMs += this.clock.monotonicMs - this.#pausedTime.sinceMs;
    this.#process.resume();
  }

  /** Feeds one input to the running node. */
  step(input: Input): void {
    if (input.kind === "stop") this.#isStopping = true;
    this.#process.run(() => {
      if (this.#running === null) return;
      if (this.turnMs > 0 || this.#inbox.length > 0) return this.#enqueue(input);
      this.#take(this.#running.replica, input);
      this.#drain();
    });
  }

  /** Gives the node an encoded message. The node drops it if `from` has not connected yet. */
  deliver(from: NodeId, bytes: Uint8Array): void {
    if (this.#running === null || !this.#connectedPeers.has(from)) return;
    this.#options.witnesses.onDelivered(this, from, bytes);
    const message = decodeMessage(bytes);
    if (message.type === "malformed") return;
    this.step({ kind: "message", from, message });
  }

  #take(replica: Replica<Result>, input: Input): void {
    const { witnesses } = this.#options;
    if (input.kind === "message") witnesses.onReceived(this, input.from, input.message);
    else witnesses.onTold(this, input);
    if (input.kind === "peer_up") this.#connectedPeers.add(input.peer);
    this.#orHalt(() => replica.step(this.clock.now(), input));
  }

  /** Queues an input of a busy node, which later takes all queued inputs in one cycle. */
  #enqueue(input: Input): void {
    if (this.#inbox.push(input) > 1) return;
    const cycle = () => {
      const inputs = this.#inbox;
      this.#inbox = [];
      for (const each of inputs) {
        if (this.#running !== null) this.#take(this.#running.replica, each);
      }
      this.#drain();
    };
    this.#options.queue.after(this.turnMs, this.#process.guard(cycle));
  }

  /** Takes the replica's output and carries it out. */
  #drain(): void {
    if (this.#running === null) return;
    const { witnesses, queue } = this.#options;
    const { replica } = this.#running;
    const out = this.#orHalt(() => replica.drain(() => this.turnMs === 0));
    if (out === undefined) return;
    witnesses.onStepped(this);
    this.#send(out.sendNow);
    if (out.persist !== null) {
      const { ticket } = out.persist;
      witnesses.onWriting(this, out.persist);
      this.storage.append(
        out.persist,
        this.#process.guard(() => {
          witnesses.onReleased(this, out.sendAfterPersist);
          this.#send(out.sendAfterPersist);
          this.step({ kind: "persisted", ticket });
        }),
      );
    }
    for (const reply of out.replies) this.#options.onReply(reply);
    const nowMs = this.clock.monotonicMs;
    this.#options.onTurn({ nowMs, runningMs: nowMs - this.#pausedTime.forMs });
    if (out.applied) this.storage.recordApplied?.(out.applied);
    for (const task of out.tasks) this.#startTask(task);
    if (out.hasMore) queue.after(0, this.#process.guard(() => this.#drain()));
    this.#armTimer();
  }

  /**
   * Runs `work`, and halts the node if the replica finds that its state has diverged or that its
   * log was rolled back.
   */
  #orHalt<T>(work: () => T): T | undefined {
    try {
      return work();
    } catch (error) {
      if (!(error instanceof StateDivergedError || error instanceof LogSetBackError)) throw error;
      this.#options.onHalted(this.id, error);
    }
  }

  #send(envelopes: readonly Envelope[]): void {
    const { network, witnesses } = this.#options;
    // The envelopes of a broadcast share one message object, which is encoded only once.
    let message: Envelope["message"] | null = null;
    let bytes: Uint8Array = new Uint8Array(0);
    for (const envelope of envelopes) {
      witnesses.onSent(this, envelope);
      if (envelope.message !== message) {
        message = envelope.message;
        bytes = encodeMessage(message);
      }
      witnesses.onPosted(this, envelope.to, bytes);
      network.send(this.id, envelope.to, bytes);
    }
  }

  #onPersisted(batch: PersistBatch): void {
    const { witnesses } = this.#options;
    witnesses.onPersisting(this, batch);
    this.disk.append(batch);
    for (const { index } of [...batch.repairs, ...batch.entries]) this.unreadable.delete(index);
    witnesses.onPersisted(this, batch);
  }

  #armTimer(): void {
    const wakeMs = this.#running?.replica.wakeAtMs ?? Infinity;
    if (wakeMs >= this.#wakeMs && this.#wakeMs > this.clock.monotonicMs) return;
    this.#wakeMs = wakeMs;
    this.#options.queue.after(
      Math.max(TIMER_MS_MIN, this.clock.trueMsUntil(wakeMs)),
      this.#process.guard(() => {
        if (this.#wakeMs !== wakeMs) return;
        this.#wakeMs = Infinity;
        this.step({ kind: "tick" });
      }),
    );
  }

  #onSaved(meta: SnapshotMeta | null): void {
    if (meta === null) return this.step({ kind: "snapshot_failed" });
    this.#options.witnesses.onSnapshot(this, meta);
    this.step({ kind: "snapshot_saved", meta });
  }

  /** Saves, sends, stages or installs a snapshot, or reads or compacts the log. */
  #startTask(task: StorageTask): void {
    const { witnesses, snapshotChunkBytes: bytesMax } = this.#options;
    switch (task.kind) {
      case "compact":
        return this.storage.compact(task.through);
      case "save_snapshot":
        return this.saves.add(task);
      case "read_entries":
        return this.storage.readEntries(task, (stored) => {
          const entries = stored.map((entry): StoredEntry =>
            this.unreadable.has(entry.index)
              ? { kind: "lost", index: entry.index, term: entry.term }
              : entry
          );
          this.step({ kind: "entries_read", reader: task.reader, entries });
        });
      case "read_chunk": {
        const { to, meta, offsetBytes } = task;
        const { index } = meta.last;
        return this.storage.readChunk({ index, offsetBytes, bytesMax }, (data) => {
          const chunk = data === null ? null : { meta, offsetBytes, data };
          this.step({ kind: "chunk_read", to, index, chunk });
        });
      }
      case "stage_chunk":
        return this.storage.stage(task.chunk, (nextOffsetBytes) => {
          this.step({
            kind: "chunk_staged",
            from: task.from,
            meta: task.chunk.meta,
            nextOffsetBytes,
          });
        });
      case "install":
        return this.storage.install(task.meta, task.restorer, (ok) => {
          if (ok) witnesses.onInstalled(this, task.meta);
          this.step({ kind: "installed", meta: task.meta, ok });
        });
    }
  }
}

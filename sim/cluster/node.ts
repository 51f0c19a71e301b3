// One simulated node: the production replica, in virtual time on a simulated disk. This file does
// what the event loop does in a real process.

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
  LogSetBackError,
  type Member,
  type NodeId,
  type NodeStatus,
  type PersistBatch,
  type SnapshotMeta,
} from "@raftkv/core/raft";
import { NodeClock } from "../clock/clock.ts";
import { SimulatedDisk } from "../storage/disk.ts";
import type { NodeReport, SimulatedNodeOptions } from "../node_options.ts";
import type { NodeStorage } from "../storage/node_storage.ts";
import type { ObservableNode } from "../observe/observable_node.ts";
import { SimulatedProcess } from "./process.ts";
import { SaveQueue } from "./save_queue.ts";

/** Wakes a little late rather than a rounding error early. */
const TIMER_MS_MIN = 0.001;

/** A node that can crash and come back. */
export class SimulatedNode<Result> implements ObservableNode {
  /** State that survives a crash, as the rules see it. */
  readonly disk: SimulatedDisk = new SimulatedDisk();
  /** Its clocks. */
  readonly clock: NodeClock;
  /** Its disk at work. */
  readonly storage: NodeStorage;
  /** Queue of its snapshots for the disk. */
  readonly saves: SaveQueue;
  /** Milliseconds that a step waits for the processor. Unless it is 0, a turn applies one entry. */
  turnMs: number = 0;
  /** Its report from its next start on; null if it exchanges no reports. */
  report: NodeReport | null = null;
  readonly #options: SimulatedNodeOptions<Result>;
  /** State since the last start; null while the node is down. */
  #running: {
    readonly replica: Replica<Result>;
    readonly machine: StateMachine<Result>;
  } | null = null;
  readonly #process = new SimulatedProcess();
  #isStarting = false;
  #isStopping = false;
  #wakeMs = Infinity;
  /** Total time of all pauses, and the start of the present one. */
  #still = { forMs: 0, sinceMs: 0 };
  /** Inputs since the last step, if steps wait. */
  #inbox: Input[] = [];
  /** Peers to which a link was up since the last start: messages of others are dropped. */
  readonly #met = new Set<NodeId>();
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

  /** Its name. */
  get id(): NodeId {
    return this.#options.id;
  }

  /** The id of its data directory. */
  get incarnation(): string {
    return this.storage.incarnation;
  }

  /** Whether it runs. */
  get isUp(): boolean {
    return this.#running !== null;
  }

  /** Whether it reads its disk and will run soon. */
  get isStarting(): boolean {
    return this.#isStarting;
  }

  /** Whether it was told to stop and has not ended yet. */
  get isStopping(): boolean {
    return this.#isStopping;
  }

  /** Whether it is paused. */
  get isPaused(): boolean {
    return this.#process.isPaused;
  }

  /** A number that changes at each start and each stop. */
  get life(): number {
    return this.#process.life;
  }

  /** The state machine of the running node, or null if it is down. */
  get machine(): StateMachine<Result> | null {
    return this.#running?.machine ?? null;
  }

  /** Replica of the running node, for a server in front of it; null while the node is down. */
  get replica(): Replica<Result> | null {
    return this.#running?.replica ?? null;
  }

  /** Returns the node's own status, or null if it is down. */
  status(): NodeStatus | null {
    return this.#running?.replica.status() ?? null;
  }

  /** Whether it runs and believes that it leads. */
  get isLeader(): boolean {
    return this.#running?.replica.role === "leader";
  }

  /** The members in force for the running node, or null if it is down. */
  get configuration(): Configuration | null {
    return this.#running?.replica.configuration ?? null;
  }

  /** Peers of the running node; none while it is down. */
  get peers(): readonly Member[] {
    return this.#running?.replica.peers ?? [];
  }

  /** The voters of the new cluster. */
  get initialMembers(): readonly NodeId[] {
    return this.#options.configuration.voters;
  }

  /** The members that were in force for it when it last ran. */
  get lastConfiguration(): Configuration {
    return this.configuration ?? this.#lastConfiguration;
  }

  /** Index of the configuration in force; null while the node is down. */
  get configurationIndex(): number | null {
    return this.#running?.replica.configurationIndex ?? null;
  }

  /** Whether the configuration in force is known to be committed; false while the node is down. */
  get isConfigurationCommitted(): boolean {
    return this.#running?.replica.isConfigurationCommitted ?? false;
  }

  /** The hash of the running node's state, or null if it is down or its machine has none. */
  get stateHash(): string | null {
    return this.#running?.machine.stateHash ?? null;
  }

  /** Returns the present state, or null if there is none. */
  capture(): StateSnapshot | null {
    return this.#running?.replica.capture() ?? null;
  }

  /** Number of its clients' requests without an end. */
  get pendingCount(): number {
    return this.#running?.replica.pendingCount ?? 0;
  }

  /** Starts from what the disk holds; `onUp` is called once that is read. */
  start(onUp: () => void = () => {}): void {
    const { random, hasReports: isUnderstoodBy = () => false, readsProposalIds } = this.#options;
    this.#process.renew();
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
        ...this.report === null ? {} : { reporting: { ...this.report, isUnderstoodBy } },
        ...readsProposalIds?.(this.id) === true ? { readsProposalIds } : {},
      });
      this.#running = { replica, machine };
      this.#wakeMs = Infinity;
      this.#options.witnesses.onStarted(this);
      this.#options.queue.after(0, this.#process.during(() => this.#drain()));
      onUp();
    });
  }

  /** Stops the node at once. Chance decides which unsynced writes survive. */
  crash(): void {
    this.storage.crash();
    this.#isStarting = false;
    this.#isStopping = false;
    this.#lastConfiguration = this.lastConfiguration;
    this.#running = null;
    this.#inbox = [];
    this.#met.clear();
    this.saves.crash();
    this.#process.renew();
    this.#options.witnesses.onCrashed(this.id);
  }

  /** Pauses the node, but not its clock. */
  pause(): void {
    if (!this.isPaused) this.#still.sinceMs = this.clock.monotonicMs;
    this.#process.pause();
  }

  /** Resumes the node after a pause. */
  resume(): void {
    if (this.isPaused) this.#still.forMs += this.clock.monotonicMs - this.#still.sinceMs;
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

  /** Bytes arrived from a peer; they are lost if there is no link to it yet. */
  deliver(from: NodeId, bytes: Uint8Array): void {
    if (this.#running === null || !this.#met.has(from)) return;
    this.#options.witnesses.onDelivered(this, from, bytes);
    const message = decodeMessage(bytes);
    if (message.type === "malformed") return;
    this.step({ kind: "message", from, message });
  }

  #take(replica: Replica<Result>, input: Input): void {
    const { witnesses } = this.#options;
    if (input.kind === "message") witnesses.onReceived(this, input.from, input.message);
    else witnesses.onTold(this, input);
    if (input.kind === "peer_up") this.#met.add(input.peer);
    this.#orHalt(() => replica.step(this.clock.now(), input));
  }

  /** Queues an input of a busy node, which later takes all queued inputs in one turn. */
  #enqueue(input: Input): void {
    if (this.#inbox.push(input) > 1) return;
    const turn = () => {
      const inputs = this.#inbox;
      this.#inbox = [];
      for (const each of inputs) {
        if (this.#running !== null) this.#take(this.#running.replica, each);
      }
      this.#drain();
    };
    this.#options.queue.after(this.turnMs, this.#process.during(turn));
  }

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
        this.#process.during(() => {
          witnesses.onReleased(this, out.sendAfterPersist);
          this.#send(out.sendAfterPersist);
          this.step({ kind: "persisted", ticket });
        }),
      );
    }
    for (const reply of out.replies) this.#options.onReply(reply);
    const nowMs = this.clock.monotonicMs;
    this.#options.onTurn({ nowMs, runningMs: nowMs - this.#still.forMs });
    if (out.applied) this.storage.recordApplied?.(out.applied);
    for (const task of out.tasks) this.#startTask(task);
    if (out.hasMore) queue.after(0, this.#process.during(() => this.#drain()));
    this.#armTimer();
  }

  /** Runs work, and halts the node if it finds that its state or its log is unreliable. */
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
    // A broadcast is one message object under several addresses: it is encoded once.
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
    witnesses.onPersisted(this, batch);
  }

  #armTimer(): void {
    const wakeMs = this.#running?.replica.wakeAtMs ?? Infinity;
    if (wakeMs >= this.#wakeMs && this.#wakeMs > this.clock.monotonicMs) return;
    this.#wakeMs = wakeMs;
    this.#options.queue.after(
      Math.max(TIMER_MS_MIN, this.clock.trueMsUntil(wakeMs)),
      this.#process.during(() => {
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

  /** Saves, sends, stages or installs a snapshot, or compacts the log. */
  #startTask(task: StorageTask): void {
    const { witnesses, snapshotChunkBytes: bytesMax } = this.#options;
    switch (task.kind) {
      case "compact":
        return this.storage.compact(task.through);
      case "save_snapshot":
        return this.saves.add(task);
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

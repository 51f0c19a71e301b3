// Reports the events of one process of a real node to the checkers of sim/invariants.
// `../site/virtual_cluster.ts` creates one for each process that starts.
//
// It wraps the methods that the event loop calls, so it sees their true order. A message counts as
// sent when the transport gets its bytes.
//
// Most checkers compare the nodes with each other. They are left out in three cases:
// - The node is a stray: its directory does not belong to the current store.
// - The node is a clone of one that still runs. `history.admit` then returns no checkers.
// - A mistake of the operator has broken Raft's assumptions (`Store.isBreached`).
//
// Such a node is only compared with its own disk. It must vote once in a term (I2), store a term
// before it sends it (I3), and promise only what it has stored (I19). `disk_ledger.ts` still checks
// that storage keeps what it has reported as durable (I31 to I35).

import { decodeMessage, encodeMessage } from "@raftkv/core/codec";
import {
  type BatchId,
  type Configuration,
  type DurableState,
  type Entry,
  isCorrupt,
  type NodeId,
  type NodeStatus,
} from "@raftkv/core/raft";
import { type ReplicaLoopParts, timingOf } from "@raftkv/server";
import {
  DurableBeforePromisedRule,
  DurableTermRule,
  type NodeObserver,
  type ObservableDisk,
  type ObservableNode,
  OneVotePerTermRule,
  SimulationObservers,
} from "@raftkv/sim";
import type { Machine } from "../site/machine.ts";
import type { NodeRun } from "../site/node_run.ts";
import type { Store } from "../site/store.ts";
import type { World } from "../world/world.ts";
import type { DiskLedger } from "./disk_ledger.ts";

/** A node that has opened its storage, and whose event loop is about to start. */
interface StartingNodeContext {
  readonly machine: Machine;
  readonly parts: ReplicaLoopParts;
  readonly ledger: DiskLedger;
}

/** Reports the events of one process of a real node to the checkers of Raft's invariants. */
export class ObservedNode implements ObservableNode {
  readonly id: NodeId;
  readonly incarnation: string;
  readonly disk: ObservableDisk;
  /** The time of the last input. Reading the node's own clock would advance virtual time. */
  readonly clock = { monotonicMs: 0 };
  readonly #world: World;
  readonly #store: Store;
  readonly #run: NodeRun;
  readonly #parts: ReplicaLoopParts;
  readonly #ledger: DiskLedger;
  readonly #recovered: DurableState;
  readonly #allRules: NodeObserver | null;
  readonly #ownRules = new SimulationObservers([
    new OneVotePerTermRule(),
    new DurableTermRule(),
    new DurableBeforePromisedRule(),
  ]);
  /**
   * After each `drain` of the replica, the event loop first sends the messages that need not wait
   * for the disk. This counts them down. A message that takes it below zero has waited.
   */
  #immediateCount = 0;

  constructor(
    { world, begun, store }: {
      readonly world: World;
      /** The names of the faults and procedures that have begun; see `VirtualCluster.begun`. */
      readonly begun: ReadonlySet<string>;
      readonly store: Store;
    },
    { machine, parts, ledger }: StartingNodeContext,
  ) {
    this.id = parts.replica.id;
    this.incarnation = parts.incarnation!;
    this.disk = ledger.disk;
    this.#world = world;
    this.#store = store;
    this.#run = machine.run!;
    this.#parts = parts;
    this.#ledger = ledger;
    this.#recovered = machine.wholeLog!;
    const timing = timingOf(this.#run.config);
    const start = parts.store.recovered.snapshot?.last;
    this.#allRules = machine.isStray ? null : store.history.admit(this, { begun, timing, start });
  }

  get replica(): ReplicaLoopParts["replica"] | null {
    return this.#run.process.isAlive ? this.#parts.replica : null;
  }

  get configuration(): Configuration | null {
    return this.replica?.configuration ?? null;
  }

  get configurationIndex(): number | null {
    return this.replica?.configurationIndex ?? null;
  }

  get stateHash(): string | null {
    return this.#parts.machine.stateHash ?? null;
  }

  status(): NodeStatus | null {
    return this.replica?.status() ?? null;
  }

  /**
   * Reports the node's start to the checkers, and from then on all its events until the process
   * ends.
   */
  start(): void {
    this.#followStorage();
    this.#followSaving();
    this.#followReplica();
    this.#followStateMachine();
    this.#followTransport();
    this.#check((rules) => rules.onStarted(this));
    this.#run.process.resources.add({ release: () => this.#allRules?.onCrashed(this.id) });
  }

  #followStorage(): void {
    const { store } = this.#parts;
    this.#ledger.follow(store, this.#recovered, {
      onPersisting: (batch) => this.#check((rules) => rules.onPersisting(this, batch)),
      onPersisted: (batch) => this.#check((rules) => rules.onPersisted(this, batch)),
      onSnapshot: (meta) => this.#check((rules) => rules.onSnapshot(this, meta)),
      onInstalled: (meta) => this.#check((rules) => rules.onInstalled(this, meta)),
    });
    // Report the recovered log as a batch. The checkers then compare it with what was written, and
    // learn of a batch that survived a crash.
    const { hardState } = this.#recovered;
    const entries = this.#recovered.entries.filter((entry): entry is Entry => !isCorrupt(entry));
    const found = { ticket: 0 as BatchId, hardState, entries, repairs: [] };
    this.#check((rules) => rules.onPersisted(this, found));
  }

  /** Counts the snapshots that begin before the node is told to stop, and end after that. */
  #followSaving(): void {
    const { store } = this.#parts;
    const save = store.saveSnapshot.bind(store);
    store.saveSnapshot = async (...args) => {
      if (this.#run.isStopping) return await save(...args);
      this.#run.onSaving();
      try {
        const meta = await save(...args);
        if (this.#run.isStopping) this.#world.hit("a stopping node finishes its snapshot");
        return meta;
      } catch (error) {
        const isAbandoned = (error as Error).name === "SnapshotAbandonedError";
        if (isAbandoned) this.#world.hit("a stopping node abandons its snapshot");
        throw error;
      }
    };
  }

  #followReplica(): void {
    const { replica } = this.#parts;
    const step = replica.step.bind(replica);
    replica.step = (now, input) => {
      this.clock.monotonicMs = now.monotonicMs;
      this.#check((rules) => {
        if (input.kind !== "message") return rules.onTold(this, input);
        const { from, message } = input;
        rules.onDelivered(this, from, this.#store.history.intern(from, encodeMessage(message)));
        rules.onReceived(this, from, message);
      });
      step(now, input);
    };
    const drain = replica.drain.bind(replica);
    replica.drain = (hasTime) => {
      const ready = drain(hasTime);
      this.#immediateCount = ready.sendNow.length;
      this.#check((rules) => {
        rules.onStepped(this);
        if (ready.persist !== null) rules.onWriting(this, ready.persist);
      });
      return ready;
    };
  }

  #followStateMachine(): void {
    const { machine } = this.#parts;
    const apply = machine.apply.bind(machine);
    machine.apply = (entry) => {
      this.#check((rules) => rules.onApplied(this.id, entry));
      const result = apply(entry);
      this.#check((rules) => rules.onCarriedOut(this.id, entry, result));
      return result;
    };
  }

  #followTransport(): void {
    const { transport } = this.#parts;
    const send = transport.send.bind(transport);
    transport.send = (to, bytes) => {
      const hasWaited = --this.#immediateCount < 0;
      this.#check((rules) => {
        const message = decodeMessage(bytes);
        if (message.type === "malformed") throw new Error(`Cannot decode: ${message.reason}`);
        const envelope = { to, message };
        if (hasWaited) rules.onReleased(this, [envelope]);
        rules.onSent(this, envelope);
        rules.onPosted(this, to, this.#store.history.intern(this.id, bytes));
      });
      return send(to, bytes);
    };
  }

  #check(report: (rules: NodeObserver) => void): void {
    if (!this.#run.process.isAlive) return;
    const rules = this.#store.isBreached ? this.#ownRules : this.#allRules ?? this.#ownRules;
    this.#world.check(() => report(rules));
  }
}

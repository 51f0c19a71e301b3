// A simulated cluster: nodes, network and disks in virtual time. Tests and faults call its methods
// to crash nodes, cut the network, send requests and run until a condition holds. The seed
// determines every random choice, and the invariant checker observes every node.
//
// The caller supplies the members and the storage, and starts the nodes. `Cluster` does that for
// the usual case, and the playground in the browser uses this class directly.

import { invariant, LIMITS, pcg32, type Random } from "@raftkv/core";
import {
  DEFAULT_FLOW_CONTROL,
  DEFAULT_TIMING,
  type Entry,
  LogSetBackError,
  type Member,
  type MembershipChange,
  type NodeId,
  type NodeStatus,
  type RaftTiming,
} from "@raftkv/core/raft";
import type { Input, ReadMode, Reply, RequestId, StateMachine } from "@raftkv/core/replica";
import type { SimulatedDisk } from "../storage/disk.ts";
import { randomIncarnation } from "../clock/chance.ts";
import { EventQueue } from "../clock/event_queue.ts";
import { CALM_NETWORK, Network } from "./network.ts";
import type { BaseClusterOptions, ClusterParts } from "./options.ts";
import { SimulatedNode } from "./node.ts";
import type { NodeStorage, StorageEvents } from "../storage/node_storage.ts";
import { InvariantChecker } from "../invariants/invariant_checker.ts";
import { type OpenRequest, type RequestOptions, Requests } from "./requests.ts";
import { Trace } from "../observe/trace.ts";
import { SimulationObservers } from "../observe/observer.ts";

/** A simulated cluster whose initial members and storage the caller chooses. */
export class BaseCluster<Result> {
  /** The event queue, which keeps virtual time. */
  readonly queue: EventQueue = new EventQueue();
  /** The network that carries messages between the nodes. */
  readonly network: Network;
  /** The seeded random generator that the nodes, their disks and the network share. */
  readonly random: Random;
  /** The checker of the invariants. */
  readonly observer: InvariantChecker;
  /** All observers, beginning with the checker of the invariants. */
  readonly witnesses: SimulationObservers;
  /**
   * The trace of the run, which records every message between nodes and other events such as
   * crashes.
   */
  readonly trace: Trace = new Trace(this.queue);
  /** Tracks the requests that clients have sent to the nodes, and checks that each ends in time. */
  readonly requests: Requests<Result> = new Requests<Result>(this.queue, this.trace);
  /** The longest time that a disk sync takes, in milliseconds. A test may change it at any time. */
  syncMsMax: number;
  /** The nodes that have halted on a disk error or on inconsistent state, with their errors. */
  readonly halted: { readonly id: NodeId; readonly error: unknown }[] = [];
  /** The nodes whose disk is destroyed or unusable. They never start again. */
  readonly lost: Set<NodeId> = new Set();
  readonly #options: BaseClusterOptions<Result>;
  readonly #parts: ClusterParts;
  readonly #byId = new Map<NodeId, SimulatedNode<Result>>();
  readonly #all: SimulatedNode<Result>[] = [];
  readonly #started = new Set<NodeId>();

  /** Creates a node for each member of `parts.configuration`. It starts none of them. */
  constructor(options: BaseClusterOptions<Result>, parts: ClusterParts) {
    const { statesMayDiffer = false, timing = DEFAULT_TIMING, windows = DEFAULT_FLOW_CONTROL } =
      options;
    this.observer = new InvariantChecker(() => this.nodes, { statesMayDiffer, timing, windows });
    this.witnesses = new SimulationObservers([parts.wrapChecker?.(this.observer) ?? this.observer]);
    const random = pcg32(options.seed);
    this.random = random;
    this.#options = options;
    this.syncMsMax = options.syncMsMax ?? 1;
    this.network = new Network(this.queue, {
      random,
      options: options.network ?? CALM_NETWORK,
      deliver: (from, to, bytes) => this.node(to).deliver(from, bytes),
      onMalformed: ({ from, to }) => {
        this.trace.note(`${to} drops a frame of ${from} and ends the link`);
        this.witnesses.onFrameDropped(from, to);
        this.breakLink(from, to);
      },
      trace: this.trace,
    });
    this.#parts = parts;
    for (const { id } of parts.configuration.members) this.addNode(id);
  }

  /** All nodes, running or not, in the order in which they were added. */
  get nodes(): readonly SimulatedNode<Result>[] {
    return this.#all;
  }

  /** Every reply that a node has sent to a client so far, by request id. */
  get replies(): ReadonlyMap<RequestId, Reply<Result>> {
    return this.requests.replies;
  }

  /** The heartbeat interval and election timeouts that all nodes use. */
  get timing(): RaftTiming {
    return this.#options.timing ?? DEFAULT_TIMING;
  }

  /** Returns the node with this id. Throws an `InvariantViolation` if there is none. */
  node(id: NodeId | string): SimulatedNode<Result> {
    const node = this.#byId.get(id as NodeId);
    invariant(node !== undefined, "the node exists", () => id);
    return node;
  }

  /** Adds a node with an empty disk. It is down, and belongs to no cluster yet. */
  addNode(id: NodeId = `n${this.#all.length + 1}` as NodeId): NodeId {
    const { windows = DEFAULT_FLOW_CONTROL } = this.#options;
    const report = this.#options.reportOf?.(this.#all.length) ?? null;
    const node = new SimulatedNode<Result>({
      id,
      configuration: this.#parts.configuration,
      timing: this.timing,
      windows,
      logMemoryBytes: this.#options.logMemoryBytes,
      snapshotLogBytesMin: this.#options.snapshotLogBytesMin ?? 1024 * 1024,
      createMachine: () => this.#withObservers(id, this.#options.createMachine()),
      random: this.random,
      queue: this.queue,
      network: this.network,
      createStorage: (ledger, events) => this.#createStorage(id, { ledger, events }),
      snapshotChunkBytes: this.#options.snapshotChunkBytes ?? LIMITS.snapshotChunkBytes,
      onReply: (reply) => {
        this.witnesses.onReplied(node, reply);
        this.requests.onReply(reply);
      },
      onTurn: (turn) => this.requests.onTurn(id, turn),
      onHalted: (id, error) => {
        this.trace.note(`${id} cannot go on: ${error}`);
        this.halted.push({ id, error });
        // The node can never start on this data directory again, so it must be replaced.
        if (this.#parts.isCorruption?.(error) || error instanceof LogSetBackError) {
          this.lost.add(id);
        }
        this.crash(id);
      },
      witnesses: this.witnesses,
    });
    node.report = report;
    this.#byId.set(id, node);
    this.#all.push(node);
    return id;
  }

  /** Whether a node was ever started. */
  hasStarted(id: NodeId | string): boolean {
    return this.#started.has(this.node(id).id);
  }

  /**
   * Starts a node and connects it to all running nodes. Does nothing if the node is running,
   * starting or lost.
   */
  start(id: NodeId | string): void {
    const node = this.node(id);
    if (node.isUp || node.isStarting || this.lost.has(node.id)) return;
    this.#started.add(node.id);
    this.trace.note(`${id} starts`);
    node.start(() => {
      for (const peer of this.#all) {
        if (peer.id !== node.id && peer.isUp) this.#link(node.id, peer.id);
      }
    });
  }

  /** Stops a node without warning. Its peers and its clients soon see their connections break. */
  crash(id: NodeId | string): void {
    const node = this.node(id);
    this.trace.note(`${id} ends`);
    node.crash();
    this.requests.onNodeEnded(node.id);
    for (const peer of this.#all) {
      if (peer.id !== node.id) this.#notifyLinkChange(peer.id, "peer_down", node.id);
    }
  }

  /** Destroys a node's disk. The node crashes and never starts again. */
  lose(id: NodeId | string): void {
    const node = this.node(id);
    if (node.isUp || node.isStarting) this.crash(node.id);
    this.lost.add(node.id);
  }

  /**
   * Breaks the connection between two running nodes. Both get `peer_down` at once, and `peer_up` a
   * few milliseconds later.
   */
  breakLink(a: NodeId, b: NodeId): void {
    if (a === b || !this.node(a).isUp || !this.node(b).isUp) return;
    this.node(a).step({ kind: "peer_down", peer: b });
    this.node(b).step({ kind: "peer_down", peer: a });
    this.#link(a, b);
  }

  /** Cuts every link between the two groups, in both directions, without any node being told. */
  partition(left: readonly string[], right: readonly string[]): void {
    for (const a of left) {
      for (const b of right) {
        this.network.cut(a as NodeId, b as NodeId);
        this.network.cut(b as NodeId, a as NodeId);
      }
    }
  }

  /** Cuts a node off from all others. */
  isolate(id: NodeId | string): void {
    const others = this.nodes.map((node) => node.id).filter((other) => other !== id);
    this.partition([id], others);
  }

  /** Proposes a command at a node. The reply will appear in {@linkcode BaseCluster.replies}. */
  propose(
    id: NodeId | string,
    payload: Uint8Array,
    options: RequestOptions<Result> = {},
  ): RequestId {
    return this.#request(
      id,
      { kind: "propose", timeoutMs: 5_000, ...options },
      (requestId, deadlineMs) => ({ kind: "propose", requestId, payload, deadlineMs }),
    );
  }

  /**
   * Requests a read at a node, linearizable by default. The reply will appear in
   * {@linkcode BaseCluster.replies}.
   */
  read(
    id: NodeId | string,
    options: RequestOptions<Result> & { readonly mode?: ReadMode } = {},
  ): RequestId {
    const { mode = "linearizable" } = options;
    return this.#request(
      id,
      { kind: "read", timeoutMs: 5_000, ...options },
      (requestId, deadlineMs) => ({ kind: "read", requestId, deadlineMs, mode }),
    );
  }

  /**
   * Requests a membership change at a node. The reply will appear in
   * {@linkcode BaseCluster.replies}.
   */
  changeMembership(
    id: NodeId | string,
    change: Partial<MembershipChange>,
    options: RequestOptions<Result> & { readonly expectedIndex?: number } = {},
  ): RequestId {
    const asked = { kind: "change_membership", timeoutMs: 10_000, ...options } as const;
    return this.#request(id, asked, (requestId, deadlineMs) => ({
      kind: "change_membership",
      requestId,
      change: { add: [], remove: [], promote: [], move: [], ...change },
      expectedIndex: options.expectedIndex ?? null,
      deadlineMs,
    }));
  }

  /** Returns the id and URL under which a configuration lists this node. */
  member(id: NodeId | string): Member {
    return memberOf(this.node(id).id);
  }

  /** Returns the status of each running node that believes it is leader, highest term first. */
  leaders(): NodeStatus[] {
    return this.nodes.filter(({ isLeader }) => isLeader)
      .map((node) => node.status()!)
      .sort((a, b) => b.term - a.term);
  }

  /** Runs the simulation for `ms` milliseconds of virtual time. */
  runFor(ms: number): void {
    const endMs = this.queue.nowMs + ms;
    while (this.queue.nextMs <= endMs) this.queue.step();
    this.queue.advanceTo(endMs);
  }

  /**
   * Runs the simulation until `condition` holds. `what` describes the condition in the error.
   *
   * @throws {InvariantViolation} if it does not hold within `limitMs` of virtual time
   */
  runUntil(what: string, condition: () => boolean, limitMs = 30_000): void {
    const endMs = this.queue.nowMs + limitMs;
    while (!condition()) {
      invariant(
        this.queue.nextMs <= endMs,
        `${what} within ${limitMs} virtual ms`,
        () => this.nodes.map((node) => node.status()),
      );
      this.queue.step();
    }
  }

  /** Runs until a leader exists that a majority follows; returns its id. */
  runUntilLed(limitMs?: number): NodeId {
    const led = () => {
      const leader = this.leaders()[0];
      if (leader === undefined) return null;
      const voters = this.node(leader.id).configuration?.voters ?? [];
      const followers = voters.filter((id) => this.node(id).status()?.leaderId === leader.id);
      return followers.length * 2 > voters.length ? leader.id : null;
    };
    this.runUntil(
      "a leader is followed by a majority",
      () => led() !== null,
      limitMs,
    );
    return led() as NodeId;
  }

  #request(
    id: NodeId | string,
    options: RequestOptions<Result> & Pick<OpenRequest, "kind" | "timeoutMs">,
    inputOf: (requestId: RequestId, deadlineMs: number) => Input,
  ): RequestId {
    const node = this.node(id);
    const deadlineMs = node.clock.monotonicMs + options.timeoutMs;
    const requestId = this.requests.begin(node.id, { ...options, deadlineMs });
    if (node.isUp) node.step(inputOf(requestId, deadlineMs));
    else this.requests.onNodeEnded(node.id);
    return requestId;
  }

  #createStorage(
    id: NodeId,
    { ledger, events }: { readonly ledger: SimulatedDisk; readonly events: StorageEvents },
  ): NodeStorage {
    return this.#parts.createStorage(id, {
      ledger,
      incarnation: randomIncarnation(this.random),
      queue: this.queue,
      random: this.random,
      syncMs: () => this.random() * this.syncMsMax,
      events,
    });
  }

  #link(a: NodeId, b: NodeId): void {
    this.#notifyLinkChange(a, "peer_up", b);
    this.#notifyLinkChange(b, "peer_up", a);
  }

  /**
   * Tells the node `to`, after a short delay, that its link to `peer` is down or up. `peer_down`
   * takes less time, so it arrives before the `peer_up` of an immediate restart. A `peer_up` is
   * dropped if the peer crashes or restarts meanwhile.
   */
  #notifyLinkChange(to: NodeId, kind: "peer_up" | "peer_down", peer: NodeId): void {
    const { life } = this.node(peer);
    const delayMs = this.random() + (kind === "peer_up" ? 2 : 1);
    this.queue.after(delayMs, () => {
      const { incarnation } = this.node(peer).storage;
      if (kind === "peer_down") this.node(to).step({ kind, peer });
      else if (this.node(peer).life === life) this.node(to).step({ kind, peer, incarnation });
    });
  }

  /**
   * Patches a state machine so that the observers see each entry that it applies. Changing it in
   * place is safe, because every start of a node creates a new state machine.
   */
  #withObservers(id: NodeId, machine: StateMachine<Result>): StateMachine<Result> {
    const apply = machine.apply.bind(machine);
    machine.apply = (entry: Entry): Result => {
      this.witnesses.onApplied(id, entry);
      const result = apply(entry);
      this.witnesses.onCarriedOut(id, entry, result);
      return result;
    };
    return machine;
  }
}

/** Returns the id and URL under which a configuration lists a simulated node. */
export function memberOf(id: NodeId): Member {
  return { id, url: `sim://${id}` };
}

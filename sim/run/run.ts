// Runs one seed, for `deno task sim` and for tests. The seed chooses a cluster, its clients and its
// faults, and the faults happen for a while. The run then heals a connected majority of the nodes,
// called the core, and crashes or cuts off the rest. It checks these rules:
//
// - I38: The core elects one leader, leaves any joint configuration, and serves a new write and
//   read at each member.
// - I39: Every request ends.
// - I45: The members of the core reach states that are equal to the byte.
// - A node halts only if a fault explains it.
// - A node that has had an I/O error halts.
// - The history of the clients passes the workload's own checks.
//
// A violation:
// 1. The leader crashes during a joint configuration, and stays outside the core.
// 2. The core elects a new leader.
// 3. That leader never appends the final configuration, which breaks I38.
//
// Exceptions:
// - A cluster that has committed no configuration needs all its founders, so all are in its core.
//   If it has lost a node, it need not serve.
// - A member that a pending change removes meanwhile need not serve.
// - With the `full_disk` fault, the members get more time to serve. A leader whose snapshot did not
//   fit learns of free space only at its next attempt.
// - A node may halt if a fault has made its disk fail, corrupted it, or rolled it back.

import { bytesEqual, concatBytes } from "@raftkv/core/bytes";
import { invariant, InvariantViolation, pcg32, type Random } from "@raftkv/core";
import { isJoint, LogSetBackError, type NodeId } from "@raftkv/core/raft";
import { SNAPSHOT_RETRY_MS, StateDivergedError, type StateMachine } from "@raftkv/core/replica";
import { yieldToEventLoop } from "@raftkv/storage/memory";
import { randomExponentialMs } from "../clock/chance.ts";
import { Cluster } from "../cluster/cluster.ts";
import { drawSurvivingMajority, endFaultsAndRestartNodes } from "./healed_nodes.ts";
import { FaultPhase, type FaultState, type World } from "../faults/fault.ts";
import { FAULT_CLASSES } from "../faults/faults.ts";
import { WritesSurviveLeaderChangeRule } from "../invariants/decided_proposals.ts";
import { CoverageMarks } from "./coverage_marks.ts";
import { Marks } from "../observe/marks.ts";
import { FileStorage } from "../storage/file_storage.ts";
import { describePlan, memoryQuotaOfNode, type Plan, type PlanLimits, planOf } from "./plan.ts";
import { SnapshotChecker } from "./snapshot_checker.ts";
import type { Violation, Workload, WorkloadKind } from "./workload.ts";

/** The probability that the faults begin before the first election. */
const FAULTS_BEFORE_FOUNDING_PROBABILITY = 0.25;

/** Share of runs in which all nodes restart once the faults are over. */
const FINAL_RESTART_PROBABILITY = 0.3;

/**
 * The number of client actions that a run makes after the cluster has recovered from the faults.
 * `FINAL_ACTION_PAUSE_MS` is the time between them.
 */
const FINAL_ACTION_COUNT = 40;
const FINAL_ACTION_PAUSE_MS = 20;

/** Options of a run. */
export interface RunOptions<Result> extends PlanLimits {
  /** The state machine and its clients. */
  readonly workload: WorkloadKind<Result>;
  /** Receives every event of the trace as a line of text. */
  readonly onLine?: (line: string) => void;
  /** Receives the cluster before its first event, so that the caller can add observers. */
  readonly onCluster?: (cluster: Cluster<Result>) => void;
}

/** The result of one simulated run, as {@linkcode runSeed} returns it. */
export interface SeedReport {
  /** The seed of the run. */
  readonly seed: number;
  /** A one-line description of the run's settings and faults. */
  readonly plan: string;
  /** The duration of the run, in milliseconds of virtual time. */
  readonly virtualMs: number;
  /**
   * The number of events in the run's trace, and their hash. It is equal in every run of the seed.
   */
  readonly digest: string;
  /** The coverage marks (noteworthy situations) that the run reached, and how often. */
  readonly marks: ReadonlyMap<string, number>;
  /**
   * The number of client requests that got a response. In `sim/nodes`, a successful step of a
   * workload counts as one, however many requests it makes.
   */
  readonly answered: number;
  /** The first violation of an invariant, or null if the run passed. */
  readonly violation: Violation | null;
  /** The last events of the trace if the run failed; otherwise empty. */
  readonly lastEvents: readonly string[];
}

/** Runs one seed. A violation of an invariant is returned in the report, not thrown. */
export async function runSeed<Result>(
  seed: number,
  options: RunOptions<Result>,
): Promise<SeedReport> {
  const plan = planOf(seed, options);
  const run = new Run(plan, options);
  options.onCluster?.(run.world);
  const violation = await run.carryOut();
  const { world } = run;
  return {
    seed,
    plan: describePlan(plan),
    virtualMs: world.queue.nowMs,
    digest: world.trace.digest,
    marks: run.marks.counts,
    answered: run.answeredCount,
    violation,
    lastEvents: violation === null ? [] : world.trace.lastLines,
  };
}

/** A run in progress. */
class Run<Result> {
  readonly world: Cluster<Result>;
  readonly marks = new Marks();
  readonly #plan: Plan;
  readonly #kind: WorkloadKind<Result>;
  readonly #workload: Workload;
  readonly #coverage: CoverageMarks;
  readonly #snapshots: SnapshotChecker<Result>;
  readonly #random: Random;
  readonly #faults: FaultState = {
    isOver: false,
    leaving: new Set(),
    harmed: new Set(),
    doubtful: new Set(),
    setBack: new Set(),
  };

  constructor(plan: Plan, { workload, onLine }: RunOptions<Result>) {
    this.#plan = plan;
    this.#kind = workload;
    // Each part of a run has its own random generator. Disabling one part, as shrinking does, then
    // changes the others as little as possible.
    this.#random = pcg32(16 * plan.seed + 2);
    this.#snapshots = new SnapshotChecker(workload);
    const createMachine = () => this.#snapshots.createMachine();
    const { stateVersion } = workload;
    const reportOf = (place: number) =>
      stateVersion === undefined ? null : { stateVersion, ...memoryQuotaOfNode(plan, place) };
    this.world = new Cluster<Result>({ ...plan, createMachine, reportOf });
    this.world.trace.onLine = onLine ?? null;
    this.#coverage = new CoverageMarks(this.world, this.marks);
    this.world.witnesses.add(this.#coverage);
    this.world.witnesses.add(new WritesSurviveLeaderChangeRule());
    this.#workload = workload.create({
      world: this.world,
      random: pcg32(16 * plan.seed + 3),
      marks: this.marks,
      isHeavy: plan.isHeavy,
      isTight: plan.quota === "tight",
    });
  }

  /** The number of client requests that got a response. */
  get answeredCount(): number {
    return this.#workload.answeredCount;
  }

  /**
   * Injects the faults, ends them, and checks that a majority of the nodes recovers. Returns the
   * first violation, or null.
   */
  async carryOut(): Promise<Violation | null> {
    try {
      await this.#injectFaults();
      const core = await this.#heal();
      const lacksFounder = !this.world.observer.isFounded && this.world.lost.size > 0;
      if (lacksFounder) return this.#snapshots.violation ?? this.#findUnexplainedHalt();
      await this.#converge(core);
      const violation = this.#check(core);
      return this.#snapshots.violation ?? violation;
    } catch (error) {
      // Prefer a bad snapshot or an unexplained halt, since either would cause the later failures.
      return this.#snapshots.violation ?? this.#findUnexplainedHalt() ?? violationFrom(error);
    }
  }

  async #injectFaults(): Promise<void> {
    const { world, marks } = this;
    this.#workload.begin();
    // Many storms never let all founders meet, and would then test nothing else.
    if (this.#random() >= FAULTS_BEFORE_FOUNDING_PROBABILITY) {
      await this.#runUntil(
        "I38 the founders elect a leader",
        60_000,
        () => world.observer.isFounded,
      );
    }
    for (const [at, fault] of FAULT_CLASSES.entries()) {
      if (!this.#plan.faults.includes(fault.name)) continue;
      const random = pcg32(16 * this.#plan.seed + 1_000_003 * (at + 1));
      fault.begin(new FaultPhase({ world, random, marks, state: this.#faults }));
    }
    this.#act();
    await this.#runFor(this.#plan.stormMs);
    this.#faults.isOver = true;
  }

  #act(): void {
    this.world.queue.after(randomExponentialMs(this.#random, this.#plan.actMsMean), () => {
      if (this.#faults.isOver) return;
      this.#workload.act();
      this.#act();
    });
  }

  /**
   * Ends the faults, and picks and returns a set of nodes that includes a majority (the "core").
   * The other nodes are crashed or cut off from that set.
   */
  async #heal(): Promise<ReadonlySet<NodeId>> {
    const { world } = this;
    endFaultsAndRestartNodes(world);
    const failed = nodeIdsWithIoError(world);
    // Even an empty wait would let pending disk operations go first, and change the seed's run.
    if (failed.length > 0) await this.#restartFailed(failed);
    if (this.#random() < FINAL_RESTART_PROBABILITY) this.#restartAll();
    await this.#endChanges();
    // The choice of the core depends on each node's log, so the nodes must have read their disks.
    await this.#runUntil("every disk is read again", 60_000, () => {
      return world.nodes.every(({ id, isUp }) =>
        isUp || world.lost.has(id) || !world.hasStarted(id)
      );
    });
    const core = world.observer.isFounded
      ? drawSurvivingMajority(world, this.#random)
      : new Set(world.nodes.filter(({ isUp }) => isUp).map(({ id }) => id));
    const others = world.nodes.map(({ id }) => id).filter((id) => !core.has(id));
    world.trace.note(`core: ${[...core].join(" ")}`);
    for (const id of others) {
      if (world.node(id).isUp && this.#random() < 0.5) world.crash(id);
    }
    world.partition([...core], others);
    return core;
  }

  /**
   * Waits for each node that has had an I/O error to halt, and restarts it. A hung disk can delay
   * the halt until the faults have ended, and with them the supervisor that restarts nodes.
   */
  async #restartFailed(ids: readonly NodeId[]): Promise<void> {
    const { world } = this;
    await this.#runUntil("a node halts after an I/O error", 60_000, () => {
      return nodeIdsWithIoError(world).length === 0;
    });
    for (const id of ids) world.start(id);
  }

  /** Restarts all running nodes, so that the cluster must recover from its disks alone. */
  #restartAll(): void {
    const { world } = this;
    world.trace.note("* all nodes start anew");
    this.marks.hit("all nodes started anew before they were healed");
    const running = world.nodes.filter(({ isUp }) => isUp);
    for (const { id } of running) world.crash(id);
    for (const { id } of running) world.start(id);
  }

  /**
   * Waits until no membership request is open and no leader is about to promote a learner. The
   * nodes are cut off from each other meanwhile, so that requests time out and leaders step down.
   * Otherwise a later change could take the majority away from the nodes that
   * `drawSurvivingMajority` picks.
   */
  async #endChanges(): Promise<void> {
    const { world } = this;
    const mayPromote = world.nodes.some((node) => (node.configuration?.candidates.length ?? 0) > 0);
    if (!mayPromote && !world.requests.isAnyOpen("change_membership")) return;
    const ids = world.nodes.map(({ id }) => id);
    const end = world.network.cutAll(ids.flatMap((from) => ids.map((to) => ({ from, to }))));
    await this.#runUntil("I39 a change of the membership ends by its deadline", 60_000, () => {
      return !world.requests.isAnyOpen("change_membership");
    });
    await this.#runFor(2 * this.#plan.timing.electionTimeoutMsMax);
    end();
  }

  /**
   * Waits until the members in `core` have one leader, each serve a new write and read, and have
   * equal logs.
   */
  async #converge(core: ReadonlySet<NodeId>): Promise<void> {
    const { world } = this;
    const limitMs = 5_000 + 20 * this.#plan.timing.electionTimeoutMsMax;
    const leads = () => world.leaders().filter(({ id }) => core.has(id));
    await this.#runUntil("I38 the core has one leader and no joint configuration", limitMs, () => {
      const [leader, ...rivals] = leads();
      if (leader === undefined || rivals.length > 0) return false;
      const configuration = world.node(leader.id).configuration!;
      return !isJoint(configuration) && this.#coreMembers(core).every((id) => {
        return world.node(id).status()?.leaderId === leader.id;
      });
    });
    for (const id of this.#coreMembers(core)) await this.#serves(id, core);
    // Send more requests, because a corrupt state shows only when clients use it.
    for (let count = 0; count < FINAL_ACTION_COUNT; count++) {
      this.#workload.act();
      await this.#runFor(FINAL_ACTION_PAUSE_MS);
    }
    this.#workload.settle();
    await this.#runUntil("I39 every request ends by its deadline", 120_000, () => {
      return this.#workload.openCount === 0 && world.requests.openCount === 0;
    });
    await this.#runUntil("I45 the members of the core come to the same state", 60_000, () => {
      const statuses = this.#coreMembers(core).map((id) => world.node(id).status()!);
      const [first] = statuses;
      // The list is empty while there is no leader, as after a leader has removed itself.
      return first !== undefined && statuses.every(({ appliedIndex, lastIndex }) => {
        return appliedIndex === first.lastIndex && lastIndex === appliedIndex;
      });
    });
  }

  /**
   * Waits until a new write and a new read succeed at a node. Meanwhile the leader may change, and
   * an earlier change of the membership may remove the node.
   */
  async #serves(id: NodeId, core: ReadonlySet<NodeId>): Promise<void> {
    const { world } = this;
    const ended = { write: false, read: false };
    let isOver = false;
    const again = (ask: () => void) => world.queue.after(10, () => isOver || ask());
    const write = () => {
      world.propose(id, this.#kind.probe(), {
        onEnd: ({ kind }) => kind === "applied" ? ended.write = true : again(write),
      });
    };
    const read = () => {
      world.read(id, {
        onEnd: ({ kind }) => kind === "readable" ? ended.read = true : again(read),
      });
    };
    write();
    read();
    // A leader whose snapshot did not fit learns of free space only by its next attempt.
    const retryMs = this.#plan.faults.includes("full_disk") ? SNAPSHOT_RETRY_MS : 0;
    const limitMs = 5_000 + retryMs + 10 * this.#plan.timing.electionTimeoutMsMax;
    await this.#runUntil(`I38 fresh writes and reads are served at ${id}`, limitMs, () => {
      return (ended.write && ended.read) || !this.#coreMembers(core).includes(id);
    });
    // Stop the retries, in case the node has left the cluster.
    isOver = true;
  }

  /**
   * Returns the nodes in `core` that their leader lists as members; none if they have no leader.
   */
  #coreMembers(core: ReadonlySet<NodeId>): NodeId[] {
    const [leader] = this.world.leaders().filter(({ id }) => core.has(id));
    const members = leader === undefined ? [] : this.world.node(leader.id).configuration!.members;
    return members.map(({ id }) => id).filter((id) => core.has(id) && !this.world.lost.has(id));
  }

  #check(core: ReadonlySet<NodeId>): Violation | null {
    const { world } = this;
    const end = this.#findUnexplainedHalt();
    if (end !== null) return end;
    const members = this.#coreMembers(core);
    this.#coverage.onEnd();
    const [first, ...others] = members.map((id) => ({ id, bytes: serializeNodeState(world, id) }));
    for (const { id, bytes } of others) {
      if (bytesEqual(bytes, first!.bytes)) continue;
      const at = bytes.findIndex((byte, place) => byte !== first!.bytes[place]);
      const evidence = `${first!.id} and ${id} differ from byte ${at < 0 ? bytes.length : at} on`;
      return { invariant: "I45 replicas are byte-equal", evidence };
    }
    const final = world.node(members[0]!).machine as StateMachine<unknown>;
    return this.#workload.judge(final)[0] ?? null;
  }

  /** Returns a violation if a node has halted, and no fault of its disk explains that. */
  #findUnexplainedHalt(): Violation | null {
    for (const { id, error } of this.world.halted) {
      const { harmed, setBack } = this.#faults;
      const hasCause = error instanceof LogSetBackError
        ? setBack.has(id)
        : mayBeDiskError(error) && harmed.has(id);
      if (!hasCause) {
        return {
          invariant: ruleBrokenByHalt(error),
          evidence: `${id}: ${describeErrorChain(error)}`,
        };
      }
    }
    return null;
  }

  async #runFor(ms: number): Promise<void> {
    const { queue } = this.world;
    const endMs = queue.nowMs + ms;
    while (queue.nextMs <= endMs) {
      queue.step();
      if (queue.owesTurn) await this.#turn();
    }
    queue.advanceTo(endMs);
  }

  async #runUntil(what: string, limitMs: number, condition: () => boolean): Promise<void> {
    const { queue, nodes } = this.world;
    const endMs = queue.nowMs + limitMs;
    while (!condition()) {
      invariant(queue.nextMs <= endMs, `${what}, within ${limitMs} virtual ms`, () => {
        return { open: [...this.world.requests.open], nodes: nodes.map((node) => node.status()) };
      });
      queue.step();
      if (queue.owesTurn) await this.#turn();
    }
  }

  /** Yields to the event loop, so that asynchronous code runs until it waits for virtual time. */
  async #turn(): Promise<void> {
    this.world.queue.owesTurn = false;
    await yieldToEventLoop();
  }
}

/** Returns the nodes that have had an I/O error, and have not halted yet. */
function nodeIdsWithIoError({ nodes }: World): NodeId[] {
  return nodes.filter(({ storage }) => storage instanceof FileStorage && storage.hasFailed)
    .map(({ id }) => id);
}

/** Returns a node's state, serialized as for a snapshot. */
function serializeNodeState(world: World, id: NodeId): Uint8Array {
  return concatBytes([...world.node(id).capture()?.slices ?? []]);
}

/**
 * Returns the name of the invariant to report when a node halts with this error, and no fault
 * explains it.
 */
function ruleBrokenByHalt(error: unknown): string {
  if (error instanceof LogSetBackError) return "the commit index stays inside the log";
  return error instanceof StateDivergedError
    ? "I13 equal states: no replica finds itself in a state that the others do not share"
    : "no node ends without a cause";
}

function mayBeDiskError(error: unknown): boolean {
  return !(error instanceof InvariantViolation || error instanceof StateDivergedError);
}

function describeErrorChain(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return error.cause === undefined
    ? `${error.stack}`
    : `${error.stack}\n${describeErrorChain(error.cause)}`;
}

function violationFrom(error: unknown): Violation {
  if (error instanceof InvariantViolation) {
    const [invariant = ""] = error.message.split(": {");
    return { invariant, evidence: `${JSON.stringify(error.detail)}\n${error.stack}` };
  }
  const { message, stack } = error instanceof Error ? error : new Error(String(error));
  return { invariant: `nothing throws: ${message}`, evidence: stack ?? "" };
}

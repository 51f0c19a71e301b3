// The simulated cluster, which the code calls the site: its machines, its network and its current
// store. Faults, the operator and the checks all act on it. After each event it records the status
// of every node.
//
// It also keeps those actors from disturbing each other. A check or procedure that needs exclusive
// control calls `hold`. All others await `untilReleased` before they change a machine or the
// network.
//
// A stray is a node whose data directory does not belong to the current store.

import { configurationOf, type Member, type NodeId } from "@raftkv/core/raft";
import type { ReplicaLoopParts } from "@raftkv/server";
import { StoredFiles } from "@raftkv/sim";
import { BACKUP_FLAGS } from "../checks/backups.ts";
import { DiskLedger } from "../checks/disk_ledger.ts";
import { MajorityReportChecker } from "../checks/majority_reports.ts";
import { ObservedNode } from "../checks/observed_node.ts";
import type { RestoreChecker } from "../checks/restores.ts";
import { TargetChecker } from "../checks/targets.ts";
import type { Plan } from "../plan.ts";
import { BUCKET_FLAGS, VirtualBucket } from "../world/bucket.ts";
import type { Prng } from "../world/prng.ts";
import { Network } from "../world/network.ts";
import type { Process } from "../world/process.ts";
import type { World } from "../world/world.ts";
import { type Application, KV_STORE_APPLICATION } from "./application.ts";
import { AppliedStates } from "./applied_states.ts";
import { DATA_DIRECTORY, type Flags, Machine } from "./machine.ts";
import type { NodeRun } from "./node_run.ts";
import { Store } from "./store.ts";

/** The value of `--quota-bytes` for every node, unless a procedure changes or removes that flag. */
export const QUOTA_BYTES = 1_572_864;

/** A simulated cluster that runs the production server on virtual machines. */
export class VirtualCluster {
  readonly world: World;
  readonly plan: Plan;
  readonly network: Network;
  readonly bucket: VirtualBucket;
  readonly application: Application;
  /** The states that the nodes have had. */
  readonly states: AppliedStates;
  /** The checker of what the nodes store in the bucket and in their directories of backups. */
  readonly targets: TargetChecker;
  /** The checker of a restore by `--restore`, while one is in progress. */
  restore: RestoreChecker | null = null;
  /** All machines that exist. */
  readonly machines = new Set<Machine>();
  /** The machines that are voters, or are rejoining as voters after the loss of a disk. */
  readonly members = new Set<Machine>();
  /** The settings that all machines share. */
  flags: Flags;
  /** The cluster's current store. A disaster replaces it with a new one. */
  store: Store;
  /**
   * The names of the faults and of the procedures of a fault phase that have begun, and
   * `flipped-bit` once it begins to corrupt a state. A check may excuse a failure only
   * with one of these, and not with one that the plan merely allows.
   */
  readonly begun = new Set<string>();
  /** The machines that the fault `wrong-clock` has ever struck. `clock-jump` adds none. */
  readonly wrongClocks = new Set<Machine>();
  /** The time of the first clock fault. It is infinite until then. */
  driftsSinceMs = Infinity;
  /** Whether enough clocks have been wrong that the store's own date may have jumped. */
  hasDateJumped = false;
  /** The IP addresses that retired or moved machines have given up. `newAddress` may reuse them. */
  readonly freeAddresses: string[] = [];
  /** Each is called with every node that starts, before the node's event loop does. */
  readonly startListeners: ((machine: Machine, parts: ReplicaLoopParts) => void)[] = [];
  /** All processes that have run on a data directory that does not belong to the current store. */
  readonly #strays = new Set<NodeRun>();
  readonly #prng: Prng;
  #machineCount = 0;
  #addresses = 0;
  #isHeld = false;
  #armedFaults = 0;
  readonly #faultEnds = new Set<() => void>();
  #observedMs = 0;

  /** Creates the machines of the initial members, without starting them. */
  constructor(world: World, plan: Plan, application: Application = KV_STORE_APPLICATION) {
    this.application = application;
    this.world = world;
    this.plan = plan;
    this.#prng = world.prngFor("addresses");
    this.network = new Network(world, plan.latencyMs);
    this.bucket = new VirtualBucket(world);
    this.states = new AppliedStates(world);
    this.targets = new TargetChecker(this);
    this.targets.start();
    this.flags = sharedFlags(plan);
    for (let count = 0; count < plan.founders; count++) this.members.add(this.addMachine());
    this.store = this.bootstrap();
    if (plan.founders === 1) this.store.soleFounderUrl = this.list[0]!.url;
    world.onStep = () => this.#observe();
  }

  /**
   * Gives the members the settings to bootstrap a new cluster, and returns a `Store` that tracks
   * it.
   */
  bootstrap(): Store {
    const list = this.list;
    const cluster = list.map(({ id, url }) => `${id}=${url}`).join();
    [...this.members].forEach((machine, at) => machine.flags = { id: list[at]!.id, cluster });
    return new Store(this.world, configurationOf(list));
  }

  /** Whether a fault excuses members that have different contents at the same log index. */
  get mayContentsDiffer(): boolean {
    return this.begun.has("flipped-bit") || this.store.hasTermBegunTwice;
  }

  /** The name of the current store. Each store of a run has a different name. */
  get storeName(): string {
    return this.store.name;
  }

  /** The members as `--cluster` would list them for a new cluster. */
  get list(): readonly Member[] {
    return [...this.members].map(({ url }, at) => ({ id: `n${at + 1}` as NodeId, url }));
  }

  /**
   * Whether all initial members have been seen to know a leader. A fault phase begins procedures
   * only after that.
   */
  get isSetUp(): boolean {
    return this.store.isSetUp ||= [...this.members].every(({ run }) => !!run?.status?.leaderId);
  }

  /** The machine whose node leads in the highest term, if it runs. */
  get leader(): Machine | undefined {
    return [...this.machines].find(({ run, isStray }) =>
      !isStray && run?.status?.role === "leader" && run.status.term === this.store.term
    );
  }

  /**
   * The machines that run a stray: a node whose data directory does not belong to the current
   * store.
   */
  get strays(): readonly Machine[] {
    return [...this.machines].filter(({ isStray, run }) => isStray && !!run?.node);
  }

  /**
   * Returns the strays that a process has connected to: nodes whose data directory does not belong
   * to the current store.
   */
  straysMetBy({ reached }: Process): readonly NodeRun[] {
    return [...this.#strays].filter(({ process }) => reached.has(process));
  }

  /** Returns an IP address that no machine is using. It often reuses that of an earlier machine. */
  newAddress(): string {
    if (this.freeAddresses.length > 0 && this.#prng.chance(0.6)) {
      this.world.hit("an address is used again");
      return this.freeAddresses.pop()!;
    }
    return `10.0.0.${++this.#addresses}`;
  }

  /** Adds a machine with an empty disk. */
  addMachine(): Machine {
    const address = this.newAddress();
    const machine = new Machine(this, `m${++this.#machineCount}`, address);
    this.machines.add(machine);
    this.targets.follow(machine);
    return machine;
  }

  /** Removes a machine permanently, and frees its address. */
  retire(machine: Machine): void {
    if (!this.machines.delete(machine)) return;
    machine.isEnabled = false;
    machine.cutPower();
    this.freeAddresses.push(machine.address);
    this.members.delete(machine);
  }

  /**
   * Whether a call of `hold` is running, so that nobody else may change machines or the network.
   */
  get isHeld(): boolean {
    return this.#isHeld;
  }

  /**
   * Waits until no call of `hold` has exclusive control of the cluster. The caller may then change
   * machines and the network, until its next `await`.
   */
  async untilReleased(): Promise<void> {
    while (this.#isHeld) await this.world.sleep(EXCLUSIVE_CONTROL_POLL_MS);
  }

  /**
   * Takes exclusive control of the cluster, ends all faults, and runs `work`. Calls of
   * `untilReleased` wait meanwhile.
   */
  async hold(work: () => Promise<void>): Promise<void> {
    while (this.#isHeld) await this.world.sleep(EXCLUSIVE_CONTROL_POLL_MS);
    this.#isHeld = true;
    this.endFaults();
    try {
      await work();
    } finally {
      this.#isHeld = false;
    }
  }

  /** Like `hold`, but first restarts the nodes that faults have stopped or are stopping. */
  holdRunning(work: () => Promise<void>): Promise<void> {
    return this.hold(async () => {
      for (const { run } of this.machines) if (run?.isStopping) await run.ended;
      this.startEnabled();
      await work();
    });
  }

  /**
   * Calls `end` once `duration` resolves, unless `endFaults` has run meanwhile. A late call could
   * undo a change that was made after `endFaults`.
   */
  async endAfter(duration: Promise<unknown>, end: () => void): Promise<void> {
    this.#faultEnds.add(end);
    await duration;
    if (this.#faultEnds.delete(end)) end();
  }

  /** Whether a fault still waits for the moment at which it stops a node. */
  get hasArmedFault(): boolean {
    return this.#armedFaults > 0;
  }

  /** Awaits the trigger of a fault that stops a node. The calm waits too, so that it restarts the node. */
  async whileArmed(trigger: Promise<void>): Promise<void> {
    this.#armedFaults++;
    await trigger;
    this.#armedFaults--;
  }

  /** Ends all faults of the network and the machines. Nodes that are down stay down. */
  endFaults(): void {
    this.#faultEnds.clear();
    this.network.cuts.clear();
    this.network.extraMsMax = 0;
    this.network.delaysMs.clear();
    this.network.lookupsMs.clear();
    this.network.unthrottle();
    this.bucket.faults.clear();
    for (const machine of this.machines) {
      machine.run?.process.pause(false);
      machine.drive.clearFaults();
      machine.drive.syncMs = this.plan.syncMs;
      machine.clock.correct();
      machine.slowDown(1);
    }
  }

  /**
   * Starts a machine's node after `delayMs` if its service is still enabled, as a service manager
   * does.
   */
  async startAfter(machine: Machine, delayMs: number): Promise<void> {
    await this.world.sleep(delayMs);
    await this.untilReleased();
    if (machine.isEnabled) machine.start();
  }

  /** Starts the nodes that are down although their service is enabled. */
  startEnabled(): void {
    for (const machine of this.machines) if (machine.isEnabled) machine.start();
  }

  /** Ends all faults, and restarts the nodes that faults have stopped. */
  calm(): void {
    this.endFaults();
    this.startEnabled();
  }

  /** Returns the state of all machines, a line each. */
  describe(): string {
    return [...this.machines].map(({ name, url, nodeId, run, configuration, isStray }) => {
      const { role, term, leaderId, lastIndex, commitIndex, revision } = run?.status ?? {};
      const state = run === null
        ? "down"
        : role === undefined
        ? `starting, waits for: ${run.waitsFor}`
        : `${role} of term ${term}, leader ${leaderId}, log ${lastIndex}, committed ${commitIndex}, ` +
          `revision ${revision}`;
      return `${name} ${url} ${nodeId}${
        isStray ? " (stray)" : ""
      }: ${state}; voters ${configuration?.voters}`;
    }).join("\n");
  }

  /**
   * Decides whether a starting node belongs to the current store or is a stray, and attaches the
   * checks to it. It is called before the node's event loop starts.
   */
  onStarted(machine: Machine, parts: ReplicaLoopParts): void {
    this.restore?.onStarted(machine, parts);
    this.states.follow(parts);
    const mayMoveFilesAside = machine.past.ledger?.wasDamaged && machine.run!.config.restore;
    if (mayMoveFilesAside && parts.replica.id !== machine.nodeId) {
      machine.forgetData(this.store.revision);
    }
    if (machine.nodeId === null && !this.store.awaits({ id: parts.replica.id, url: machine.url })) {
      machine.isStray = true;
      this.world.note(`${machine.name} is a stray`);
    }
    machine.run!.incarnation = parts.incarnation ?? null;
    machine.run!.majorityReports = new MajorityReportChecker(this.world, parts);
    const ledger = machine.past.ledger ??= new DiskLedger(this.world, {
      name: machine.name,
      files: new StoredFiles(machine.drive.files, DATA_DIRECTORY),
    });
    ledger.wasDamaged ||= machine.past.beganDamaged;
    new ObservedNode(this, { machine, parts, ledger }).start();
    for (const listener of this.startListeners) listener(machine, parts);
  }

  /** Whether the wrong clocks can move the store's date. That takes the clocks of half the voters. */
  #mayWrongClocksDecide(): boolean {
    const areHalf = ({ configuration }: Machine) =>
      !!configuration?.voters.length && 2 * this.wrongClocks.size >= configuration.voters.length;
    return this.machines.values().some(areHalf);
  }

  readonly #isRunning = (id: NodeId): boolean =>
    this.machines.values().some(({ run }) => run?.status?.id === id);

  #observe(): void {
    const passedMs = this.world.nowMs - this.#observedMs;
    this.#observedMs = this.world.nowMs;
    this.hasDateJumped ||= this.wrongClocks.size > 0 && this.#mayWrongClocksDecide();
    for (const machine of this.machines) {
      const { run } = machine;
      if (run === null) continue;
      // A failed node writes nothing while it closes its connections, so that time does not count.
      if (machine.isHealthy && !run.isStopping) {
        run.healthyMs += passedMs;
        run.majorityReports?.onTime(passedMs, this.#isRunning);
      }
      if (run.node === null) continue;
      const status = run.node.service.status();
      const membership = run.node.service.membership();
      if (run.status !== null && status.snapshotIndex > run.status.appliedIndex) {
        run.installs++;
        this.world.hit("a node installs a snapshot");
      }
      run.status = status;
      run.seenMs = this.world.nowMs;
      machine.nodeId = status.id;
      machine.configuration = membership.configuration;
      machine.past.observe(run);
      if (machine.isStray) this.#strays.add(run);
      else {
        this.store.observe(status, membership, run);
        const { storeId, machineVersion } = run.node.service;
        // A program's own state machine has no locks, and its revision is not raised.
        if (machineVersion === undefined) this.store.observeOpening(status, storeId);
      }
    }
  }
}

const EXCLUSIVE_CONTROL_POLL_MS = 50;

function sharedFlags(plan: Plan): Flags {
  return {
    "heal": plan.heals ? "on" : "off",
    "snapshot-log-bytes-min": `${plan.snapshotLogBytes}`,
    "quota-bytes": `${QUOTA_BYTES}`,
    ...plan.historyRevisions === null
      ? {}
      : { "history-revisions-max": `${plan.historyRevisions}` },
    ...plan.hasBucket
      ? { ...BUCKET_FLAGS, "backup-interval-ms": `${plan.bucketIntervalMs}`, "backup-keep": "2" }
      : {},
    ...plan.hasBackups ? BACKUP_FLAGS : {},
  };
}

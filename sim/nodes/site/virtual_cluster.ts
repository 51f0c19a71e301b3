// The machines of a run, and the turns of those who act on them.

import { STATE_VERSIONS } from "@raftkv/core/kv";
import { configurationOf, type Member, type NodeId } from "@raftkv/core/raft";
import type { LoopParts } from "@raftkv/server/internal";
import { StoredFiles } from "@raftkv/sim";
import { BACKUP_FLAGS } from "../checks/backup_shelf.ts";
import { DiskLedger } from "../checks/disk_ledger.ts";
import { ObservedNode } from "../checks/observed_node.ts";
import type { Plan } from "../plan.ts";
import type { Dice } from "../world/dice.ts";
import { Network } from "../world/network.ts";
import type { Process } from "../world/process.ts";
import type { World } from "../world/world.ts";
import { type Application, STORE } from "./application.ts";
import { DATA, type Flags, Machine } from "./machine.ts";
import type { NodeRun } from "./node_run.ts";
import { Store } from "./store.ts";

/** The quota of every node, unless it has a smaller one. */
export const QUOTA_BYTES = 1_572_864;

/** A cluster of real nodes on virtual machines. */
export class VirtualCluster {
  readonly world: World;
  readonly plan: Plan;
  readonly network: Network;
  readonly application: Application;
  /** All machines that exist. */
  readonly machines = new Set<Machine>();
  /** The machines that are voters, or are on their way back to that after the loss of a disk. */
  readonly members = new Set<Machine>();
  /** The settings that all machines share. */
  flags: Flags;
  /** The present store. */
  store: Store;
  /** The faults and procedures that have begun. Only these excuse a check, and not all of the plan. */
  readonly begun = new Set<string>();
  /** The machines whose clocks have been wrong. */
  readonly wrongClocks = new Set<Machine>();
  /** The time of the first fault of a clock. */
  driftsSinceMs = Infinity;
  /** Whether wrong clocks may have decided the date of the store. */
  hasDateJumped = false;
  /** The addresses that were given back, and that the member list does not name any more. */
  readonly freeAddresses: string[] = [];
  /** Called with the state machine of each node, before its first turn. */
  onStateMachine: (run: NodeRun, state: LoopParts["machine"]) => void = () => {};
  /** The processes that have run on a stray directory. */
  readonly #strays = new Set<NodeRun>();
  readonly #dice: Dice;
  #machineCount = 0;
  #addresses = 0;
  #isHeld = false;
  readonly #faultEnds = new Set<() => void>();
  #observedMs = 0;

  /** Sets up the founders, and starts none. */
  constructor(world: World, plan: Plan, application: Application = STORE) {
    this.application = application;
    this.world = world;
    this.plan = plan;
    this.#dice = world.diceFor("addresses");
    this.network = new Network(world, plan.latencyMs);
    this.flags = sharedFlags(plan);
    for (let count = 0; count < plan.founders; count++) this.members.add(this.addMachine());
    this.store = this.found();
    if (plan.founders === 1) this.store.soleFounderUrl = this.list[0]!.url;
    world.onStep = () => this.#observe();
  }

  /** Gives the members the settings of a first start, and returns their store. */
  found(): Store {
    const list = this.list;
    const cluster = list.map(({ id, url }) => `${id}=${url}`).join();
    [...this.members].forEach((machine, at) => machine.flags = { id: list[at]!.id, cluster });
    return new Store(this.world, configurationOf(list));
  }

  /** Whether members may have different contents at one index. */
  get mayContentsDiffer(): boolean {
    return this.begun.has("flipped-bit") || this.store.hasTermBegunTwice;
  }

  /** The name of the present store. A later one has another. */
  get storeName(): string {
    return this.store.name;
  }

  /** The members as `--cluster` would list them for a new cluster. */
  get list(): readonly Member[] {
    return [...this.members].map(({ url }, at) => ({ id: `n${at + 1}` as NodeId, url }));
  }

  /** Whether every founder of the store has had a leader. The operator waits for that. */
  get isSetUp(): boolean {
    return this.store.isSetUp ||= [...this.members].every(({ run }) => !!run?.status?.leaderId);
  }

  /** The machine whose node leads in the highest term, if it runs. */
  get leader(): Machine | undefined {
    return [...this.machines].find(({ run, isStray }) =>
      !isStray && run?.status?.role === "leader" && run.status.term === this.store.term
    );
  }

  /** Whether all members run, and record the history by which they compare snapshots and backups. */
  get recordsHistory(): boolean {
    return [...this.members].every(({ run }) =>
      (run?.node?.service.clusterVersion ?? 0) >= STATE_VERSIONS.logHistory
    );
  }

  /** The machines whose node runs on a stray directory. */
  get strays(): readonly Machine[] {
    return [...this.machines].filter(({ isStray, run }) => isStray && !!run?.node);
  }

  /** Returns the stray nodes that a process has connected to. */
  straysMetBy({ reached }: Process): readonly NodeRun[] {
    return [...this.#strays].filter(({ process }) => reached.has(process));
  }

  /** Returns an IP address that no machine has. Often an earlier machine had it. */
  newAddress(): string {
    if (this.freeAddresses.length > 0 && this.#dice.chance(0.6)) {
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
    return machine;
  }

  /** Takes a machine away for good. */
  retire(machine: Machine): void {
    if (!this.machines.delete(machine)) return;
    machine.isEnabled = false;
    machine.cutPower();
    this.freeAddresses.push(machine.address);
    this.members.delete(machine);
  }

  /** Whether somebody holds the site, so that no other may act on machines or network. */
  get isHeld(): boolean {
    return this.#isHeld;
  }

  /** Resolves when the caller may act on machines and network, until its next `await`. */
  async turn(): Promise<void> {
    while (this.#isHeld) await this.world.sleep(TURN_POLL_MS);
  }

  /** Ends all faults of network and machines, and runs `work` while nobody else gets a turn. */
  async hold(work: () => Promise<void>): Promise<void> {
    while (this.#isHeld) await this.world.sleep(TURN_POLL_MS);
    this.#isHeld = true;
    this.endFaults();
    try {
      await work();
    } finally {
      this.#isHeld = false;
    }
  }

  /** Holds the site, and first starts the nodes that faults have stopped or are stopping. */
  holdRunning(work: () => Promise<void>): Promise<void> {
    return this.hold(async () => {
      for (const { run } of this.machines) if (run?.isStopping) await run.ended;
      this.startEnabled();
      await work();
    });
  }

  /** Ends a fault after its time, unless `endFaults` has done so: a second end would undo a later change. */
  async endAfter(duration: Promise<unknown>, end: () => void): Promise<void> {
    this.#faultEnds.add(end);
    await duration;
    if (this.#faultEnds.delete(end)) end();
  }

  /** Ends all faults of network and machines. It starts no node. */
  endFaults(): void {
    this.#faultEnds.clear();
    this.network.cuts.clear();
    this.network.extraMsMax = 0;
    this.network.delaysMs.clear();
    this.network.lookupsMs.clear();
    this.network.unthrottle();
    for (const machine of this.machines) {
      machine.run?.process.pause(false);
      machine.drive.mend();
      machine.drive.syncMs = this.plan.syncMs;
      machine.clock.correct();
      machine.slowDown(1);
    }
  }

  /** Starts a node after a while, as its service manager does. */
  async startAfter(machine: Machine, delayMs: number): Promise<void> {
    await this.world.sleep(delayMs);
    await this.turn();
    if (machine.isEnabled) machine.start();
  }

  /** Starts the nodes that are down although their service is enabled. */
  startEnabled(): void {
    for (const machine of this.machines) if (machine.isEnabled) machine.start();
  }

  /** Ends all faults, and starts the nodes that they have stopped. */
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

  /** Begins to observe the node of a machine, before its first turn. */
  onStarted(machine: Machine, parts: LoopParts): void {
    if (machine.nodeId === null && !this.store.awaits({ id: parts.replica.id, url: machine.url })) {
      machine.isStray = true;
      this.world.note(`${machine.name} is a stray`);
    }
    const ledger = machine.past.ledger ??= new DiskLedger(this.world, {
      name: machine.name,
      files: new StoredFiles(machine.drive.files, DATA),
    });
    ledger.wasDamaged ||= machine.past.beganDamaged;
    new ObservedNode(this, { machine, parts, ledger }).start();
    this.onStateMachine(machine.run!, parts.machine);
  }

  /** The clocks of half the voters decide the date. In the first versions, that of the leader does. */
  #mayWrongClocksDecide(): boolean {
    const version = this.leader?.run?.node?.service.clusterVersion ?? Infinity;
    const areHalf = ({ configuration }: Machine) =>
      !!configuration?.voters.length && 2 * this.wrongClocks.size >= configuration.voters.length;
    return version < STATE_VERSIONS.deadlines || this.machines.values().some(areHalf);
  }

  #observe(): void {
    const passedMs = this.world.nowMs - this.#observedMs;
    this.#observedMs = this.world.nowMs;
    this.hasDateJumped ||= this.wrongClocks.size > 0 && this.#mayWrongClocksDecide();
    for (const machine of this.machines) {
      const { run } = machine;
      if (run === null) continue;
      // A node that has failed records nothing while it closes its connections.
      if (machine.isHealthy && !run.isStopping) run.healthyMs += passedMs;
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
      else this.store.observe(status, membership, run);
    }
  }
}

const TURN_POLL_MS = 50;

function sharedFlags(plan: Plan): Flags {
  return {
    "heal": plan.heals ? "on" : "off",
    "snapshot-log-bytes-min": `${plan.snapshotLogBytes}`,
    "quota-bytes": `${QUOTA_BYTES}`,
    ...plan.versionMax === null ? {} : { "cluster-version-max": `${plan.versionMax}` },
    ...plan.historyRevisions === null
      ? {}
      : { "history-revisions-max": `${plan.historyRevisions}` },
    ...plan.hasBackups ? BACKUP_FLAGS : {},
  };
}

// The machines of a run, and the turns of those who act on them.

import { configurationOf, type Member, type NodeId } from "@raftkv/core/raft";
import { BACKUPS } from "../checks/backup_shelf.ts";
import type { Plan } from "../plan.ts";
import { CAPACITY_BYTES } from "../world/drive.ts";
import { Network } from "../world/network.ts";
import type { World } from "../world/world.ts";
import { type Application, STORE } from "./application.ts";
import { type Flags, Machine } from "./machine.ts";
import { Store } from "./store.ts";

/** The quota of every node, unless it has a smaller one. */
export const QUOTA_BYTES = 1_572_864;

/** A cluster of real nodes on virtual machines. */
export class Site {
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
  /** Whether a node has run with a member's id and without its data. */
  hasHadStray = false;
  #addresses = 0;
  #isHeld = false;
  #observedMs = 0;

  /** Sets up the founders, and starts none. */
  constructor(world: World, plan: Plan, application: Application = STORE) {
    this.application = application;
    this.world = world;
    this.plan = plan;
    this.network = new Network(world, plan.latencyMs);
    this.flags = sharedFlags(plan);
    for (let count = 0; count < plan.founders; count++) this.members.add(this.addMachine());
    this.store = this.found();
    world.onStep = () => this.#observe();
  }

  /** Gives the members the settings of a first start, and returns their store. */
  found(): Store {
    const list = this.list;
    const cluster = list.map(({ id, url }) => `${id}=${url}`).join();
    [...this.members].forEach((machine, at) => machine.flags = { id: list[at]!.id, cluster });
    return new Store(this.world, configurationOf(list));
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
    return [...this.machines].find(({ run }) =>
      run?.status?.role === "leader" && run.status.term === this.store.term
    );
  }

  /** Returns an IP address that was never used. */
  newAddress(): string {
    return `10.0.0.${++this.#addresses}`;
  }

  /** Adds a machine with an empty disk. */
  addMachine(): Machine {
    const address = this.newAddress();
    const machine = new Machine(this, `m${this.#addresses}`, address);
    this.machines.add(machine);
    return machine;
  }

  /** Takes a machine away for good. */
  retire(machine: Machine): void {
    machine.isEnabled = false;
    machine.cutPower();
    this.machines.delete(machine);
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

  /** Ends all faults of network and machines. It starts no node. */
  endFaults(): void {
    this.network.cuts.clear();
    this.network.extraMsMax = 0;
    for (const machine of this.machines) {
      machine.run?.process.pause(false);
      machine.drive.extraMs = 0;
      machine.drive.files.capacityBytes = CAPACITY_BYTES;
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

  /** Returns the state of all machines, a line each. */
  describe(): string {
    return [...this.machines].map(({ name, url, nodeId, run, configuration }) => {
      const { role, term, leaderId, lastIndex, commitIndex, revision } = run?.status ?? {};
      const state = run === null
        ? "down"
        : role === undefined
        ? `starting, waits for: ${run.waitsFor}`
        : `${role} of term ${term}, leader ${leaderId}, log ${lastIndex}, committed ${commitIndex}, ` +
          `revision ${revision}`;
      return `${name} ${url} ${nodeId}: ${state}; voters ${configuration?.voters}`;
    }).join("\n");
  }

  #observe(): void {
    const passedMs = this.world.nowMs - this.#observedMs;
    this.#observedMs = this.world.nowMs;
    for (const machine of this.machines) {
      const { run } = machine;
      if (run === null) continue;
      if (machine.isHealthy) run.healthyMs += passedMs;
      if (run.node === null) continue;
      const status = run.node.service.status();
      const membership = run.node.service.membership();
      if (run.status !== null && status.snapshotIndex > run.status.appliedIndex) {
        run.installs++;
        this.world.hit("a node installs a snapshot");
      }
      run.status = status;
      machine.nodeId = status.id;
      machine.configuration = membership.configuration;
      machine.past.observe(run);
      if (machine.isStray) this.hasHadStray = true;
      else this.store.observe(status, membership);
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
    ...plan.hasBackups
      ? { "backup-dir": BACKUPS, "backup-interval-ms": "5000", "backup-keep": "2" }
      : {},
  };
}

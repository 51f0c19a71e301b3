// The first phase of a run that begins with the directories of an earlier release. The members
// start while clients already send requests, and their leader appends the rise: the entry that
// raises the cluster version. `rise_checker.ts` has the rules.
//
// A leader appends the rise as soon as it is elected, and commits it one round trip later. Faults at
// random times would miss that. Here, its own steps trigger them: a new term, the append, a
// snapshot, and each application.

import type { KvStateMachine } from "@raftkv/core/kv";
import type { ReplicaLoopParts } from "@raftkv/server";
import { resultOrFailure } from "../operator/operator.ts";
import type { OptionalRunFeature } from "../plan.ts";
import type { Machine } from "../site/machine.ts";
import { Store } from "../site/store.ts";
import type { VirtualCluster } from "../site/virtual_cluster.ts";
import type { FaultPhaseClientLoad, Storm } from "../storm.ts";
import type { PartitionPredicate } from "../world/network.ts";
import type { Prng } from "../world/prng.ts";
import type { Recording } from "./recording.ts";
import { hasRisen, isRise, RiseChecker } from "./rise_checker.ts";

/** The feature with which a run begins on recorded directories. */
export const OLD_DIRECTORIES_FEATURE: OptionalRunFeature = {
  name: "old-directories",
  what: "the members begin with the data of an earlier release, and fail while its version rises",
  share: 0.2,
};

const FAULTS_MAX = 4;
const FAULT_MS = { least: 100, most: 2_000 };

/** The probability that a step of the rise triggers a fault. */
const FAULT_PROBABILITY = 0.3;

/** The mean time between two steps of the clients. It is short, so that some precede the rise. */
const REQUEST_MS_MEAN = 40;

/** Starts the members of a recorded cluster, and disturbs the rise of its version. */
export class Rise {
  readonly checker: RiseChecker;
  readonly #site: VirtualCluster;
  readonly #storm: Storm;
  readonly #prng: Prng;
  /** The member that stays down until the others have risen, if there is one. */
  readonly #absent: Machine | undefined;
  /** The machines whose nodes have saved a snapshot below the running version. */
  readonly #savers = new Set<Machine>();
  #faultsLeft = FAULTS_MAX;
  #openFaults = 0;
  #hasElectionBegun = false;
  #isAppended = false;

  /** Puts the recorded directories on the machines of the members, which must not have started. */
  constructor(storm: Storm, recording: Recording) {
    const { site } = storm.operator;
    this.#site = site;
    this.#storm = storm;
    this.#prng = site.world.prngFor("rise");
    mountRecording(site, recording);
    this.checker = new RiseChecker(site, recording);
    this.#absent = this.#prng.chance(0.3) ? this.#prng.pick([...site.members]) : undefined;
    const { store } = site;
    site.startListeners.push((machine, parts) => {
      if (site.store === store && !machine.isStray) this.#follow(machine, parts);
    });
  }

  /** Starts the members under `load`. Resolves once all have risen, and the faults have ended. */
  async run(load: FaultPhaseClientLoad): Promise<void> {
    const site = this.#site;
    const { world, members, plan } = site;
    const present = [...members].filter((member) => member !== this.#absent);
    const isRisen = (machine: Machine) => !this.#isRising(machine) && !!machine.run?.node;
    if (this.#prng.chance(0.4)) {
      // A slow node applies its log in slices, between which it can save a snapshot or crash.
      site.begun.add("slow-cpu");
      for (const member of members) member.slowDown(this.#prng.logUniform(0.2, 1) / plan.workMs);
    }
    let isOver = false;
    world.spawn(async () => {
      for (const prng = world.prngFor("rise requests"); !isOver;) {
        world.spawn(() => load.act());
        await world.sleep(prng.waitMs(REQUEST_MS_MEAN));
      }
    });
    await this.#storm.finish("start on old directories", async (job) => {
      for (const machine of present) machine.start();
      await job.until("the rise", () => present.every(isRisen));
      if (this.#absent !== undefined) {
        world.hit("the version rises while a member is down");
        await job.pause(10, 2_000);
        this.#absent.start();
      }
      await job.until(
        "the rise of all",
        () => this.#openFaults === 0 && [...members].every(isRisen),
      );
      this.#faultsLeft = 0;
    }, { afterMs: FAULTS_MAX * FAULT_MS.most });
    isOver = true;
    site.endFaults();
  }

  /** Whether a machine's node runs, and has not applied the rise. */
  #isRising(machine: Machine): boolean {
    const state = this.checker.stateOf(machine);
    return state !== undefined && !hasRisen(state);
  }

  #follow(machine: Machine, parts: ReplicaLoopParts): void {
    const state = parts.machine as KvStateMachine;
    if (hasRisen(state)) return;
    if (this.#savers.has(machine)) {
      this.#site.world.hit("a node restarts on an old-version snapshot");
    }
    this.#maybeRequestSnapshot(machine);
    this.#followReplica(machine, parts);
    this.#followStateMachine(machine, state);
    const save = parts.store.saveSnapshot.bind(parts.store);
    parts.store.saveSnapshot = async (...args) => {
      const isOld = !hasRisen(state);
      const meta = await save(...args);
      if (!isOld) return meta;
      this.#site.world.hit("a node saves a snapshot before the rise");
      this.#savers.add(machine);
      this.#maybeInjectFault(machine);
      return meta;
    };
  }

  #followReplica(machine: Machine, { replica }: ReplicaLoopParts): void {
    const step = replica.step.bind(replica);
    replica.step = (now, input) => {
      if (input.kind === "propose" && !this.#isAppended) {
        this.#site.world.hit("a write arrives before the rise is appended");
      }
      step(now, input);
    };
    let { term } = replica;
    const drain = replica.drain.bind(replica);
    replica.drain = (hasTime) => {
      const ready = drain(hasTime);
      const isNewTerm = replica.term > term;
      const appendsRise = ready.persist?.entries.some(isRise) === true;
      term = replica.term;
      this.#hasElectionBegun ||= isNewTerm;
      this.#isAppended ||= appendsRise;
      if (this.checker.isRiseCommitted) return ready;
      if (isNewTerm && replica.role !== "follower") this.#maybeInjectFault(machine);
      if (appendsRise) {
        this.#maybeInjectFault(machine);
        this.#maybeRequestSnapshot(machine);
      }
      return ready;
    };
  }

  #followStateMachine(machine: Machine, state: KvStateMachine): void {
    const apply = state.apply.bind(state);
    state.apply = (entry) => {
      if (isRise(entry)) this.#maybeInjectFault(machine);
      return apply(entry);
    };
  }

  #maybeRequestSnapshot(machine: Machine): void {
    if (this.#faultsLeft === 0 || !this.#prng.chance(0.5)) return;
    const { world, plan } = this.#site;
    const delayMs = this.#prng.between(0, 2 * (plan.syncMs + plan.latencyMs));
    world.spawn(async () => {
      await world.sleep(delayMs);
      await resultOrFailure(this.#storm.operator.curl(machine).request("POST", "/v1/snapshot"));
    });
  }

  /** May inject a fault within about one round trip, mostly at the machine that has taken a step. */
  #maybeInjectFault(cause: Machine): void {
    const { world, plan, members } = this.#site;
    const prng = this.#prng;
    if (this.#faultsLeft === 0 || !prng.chance(FAULT_PROBABILITY)) return;
    this.#faultsLeft--;
    this.#openFaults++;
    const delayMs = prng.chance(0.3) ? 0 : prng.between(0, 2 * (plan.syncMs + plan.latencyMs));
    const machine = prng.chance(0.7) ? cause : prng.pick([...members])!;
    world.spawn(async () => {
      await world.sleep(delayMs);
      if (machine.run !== null) await this.#injectFault(machine);
      this.#openFaults--;
    });
  }

  async #injectFault(machine: Machine): Promise<void> {
    const site = this.#site;
    const { world, network, members } = site;
    const prng = this.#prng;
    const kind = prng.pick(["kill", "power cut", "blackout", "partition"] as const)!;
    const durationMs = prng.logUniform(FAULT_MS.least, FAULT_MS.most);
    world.note(`fault during the rise: ${kind} at ${machine.name}, ${Math.round(durationMs)} ms`);
    if (kind === "partition") {
      this.#countStage("a partition");
      const cut: PartitionPredicate = (from, to) => [from, to].includes(machine.address);
      network.cuts.add(cut);
      await world.sleep(durationMs);
      network.cuts.delete(cut);
      return;
    }
    this.#countStage("a crash");
    const victims = kind === "blackout"
      ? [...members].filter(({ run }) => run !== null)
      : [machine];
    for (const victim of victims) {
      if (kind === "kill") victim.kill();
      else victim.cutPower();
    }
    await Promise.all(victims.map((victim) => site.startAfter(victim, durationMs)));
  }

  #countStage(fault: "a crash" | "a partition"): void {
    const { world, members } = this.#site;
    if (this.checker.isRiseCommitted) {
      const isLate = [...members].some((member) => this.#isRising(member));
      if (isLate) world.hit(`${fault} comes before all members apply the committed rise`);
    } else if (this.#isAppended) {
      world.hit(`${fault} comes between the append and the commit of the rise`);
    } else if (this.#hasElectionBegun) {
      world.hit(`${fault} comes during the election, before the rise is appended`);
    }
  }
}

/** Makes the machines of the members, and the store, those of a recorded cluster. */
function mountRecording(
  site: VirtualCluster,
  recording: Recording,
): void {
  const { members, configuration } = recording;
  site.store = new Store(site.world, configuration, recording);
  site.store.isSetUp = true;
  const machines = [...site.members];
  for (const [at, { id, flags, files }] of members.entries()) {
    const machine = machines[at]!;
    const { url } = configuration.members.find((member) => member.id === id)!;
    site.network.assignLoopbackHost(machine.address, new URL(url).host);
    machine.flags = flags;
    machine.mount({
      files,
      nodeId: id,
      configuration,
      isStray: false,
      revision: 0,
      wasDamaged: false,
    });
  }
}

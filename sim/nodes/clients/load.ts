// Runs the workloads of `../workloads/` against the simulated cluster. `../storm.ts` starts their
// steps at random times, whether or not earlier ones have ended. Each step is run by a simulated
// client program, also called a user. A ledger records the writes for the final check.
//
// I39: Every step ends once the faults have ended. `../storm.ts` waits for the steps in `open`.
//
// A violation:
// 1. A client waits for a response from a node that loses power.
// 2. The client neither times out nor tries another member.
// 3. The step is still open a minute after the last fault.
//
// Exceptions:
// - A step need not end if none of its client's endpoints is a member any more. A watch would wait
//   for ever.
// - The step of a plain client, which uses one node and never retries, need not end if that node
//   has not stayed up. The client may never notice that.
// - Once a clock has been wrong, a `ttl` may end early by 2% of the time since then. The leader's
//   clock may run that much too fast.

import type { ProcedureRun } from "../operator/operator.ts";
import type { OptionalRunFeature } from "../plan.ts";
import type { InvariantKey } from "../rules.ts";
import type { VirtualCluster } from "../site/virtual_cluster.ts";
import type { FaultPhaseClientLoad } from "../storm.ts";
import { WriteLedger } from "../workloads/checkers/ledger.ts";
import {
  compareWithLedger,
  enableAuditAndCreateToken,
  LEDGER_PREFIXES,
  type Scenario,
  SELF_CHECKED_PREFIXES,
  type Workload,
} from "../workloads/workload.ts";
import { WORKLOADS } from "../workloads/workloads.ts";
import { DRIFT_MAX } from "../world/hardware_clock.ts";
import type { Prng } from "../world/prng.ts";
import { hasStayedUpAsMember, runningNodeAtFirstEndpoint } from "./node_checks.ts";
import { EveryNodeReadChecker, READ_EVERY_NODE_FEATURE } from "./node_reads.ts";
import { RareChangeWatchChecker } from "./quiet_watch.ts";
import { failUnlessExpected, VirtualUser, type VirtualUserOptions } from "./virtual_user.ts";

/**
 * The workloads that every run has. A run has few of the others, so that each gets enough steps.
 */
const MANDATORY_WORKLOADS: readonly string[] = ["numbers", "locks"];

/** The workloads that a run's plan may enable. With `access`, all clients need tokens. */
export const OPTIONAL_WORKLOADS: readonly OptionalRunFeature[] = Object.keys(WORKLOADS)
  .filter((name) => !MANDATORY_WORKLOADS.includes(name))
  .map((name) => ({
    name,
    what: "clients also run this workload",
    share: name === "access" || name === "queues" ? 0.25 : 0.08,
  }));

/** The protocols of the client slots. Each slot has one current program, which gets new steps. */
const PROTOCOL_BY_CLIENT_SLOT = ["native", "native", "plain", "plain", "etcd", "denoKv"] as const;

/**
 * The mean number of steps after which a slot gets a new program, which knows the current
 * addresses.
 */
const STEPS_PER_CLIENT_MEAN = 12;

/**
 * The probability with which a workload other than `numbers` is drawn, if no earlier one was.
 * `numbers` gets the rest.
 */
const WORKLOAD_PER_STEP_PROBABILITY = 0.07;

/** The time in which a request ends by its own timeout, even if its node is gone. */
const REQUEST_MS_MAX = 7_000;

interface RunningWorkload extends Workload {
  readonly name: string;
  readonly scenario: Scenario;
}

/** The name under which a step is traced, and the rule that a failed assertion breaks. */
type StepNameAndInvariant = Pick<RunningWorkload, "name" | "rule">;

interface RunningStep {
  readonly what: string;
  readonly workload: StepNameAndInvariant;
  /** Whether the run still requires this step to end. */
  readonly mustEnd: () => boolean;
}

/**
 * The simulated client programs that run the workloads against one store, and the record of their
 * writes.
 */
export class VirtualLoad implements FaultPhaseClientLoad {
  readonly name: string;
  readonly ledger: WriteLedger;
  /** The number of steps that have succeeded. */
  answered = 0;
  readonly #site: VirtualCluster;
  readonly #prng: Prng;
  readonly #workloads: readonly RunningWorkload[];
  readonly #users: VirtualUser[] = [];
  readonly #slots: (VirtualUser | undefined)[] = [];
  readonly #steps = new Set<RunningStep>();
  readonly #nodeReads: EveryNodeReadChecker | null;
  #quietWatch: RareChangeWatchChecker | null = null;
  /** The token of new programs. It is the root token until `prepare` has created theirs. */
  #token: string | undefined;
  #userCount = 0;

  /** @param name A name that no other load of the run has. The first load must be named `first`. */
  constructor(site: VirtualCluster, name: string) {
    const { world, plan: { faults } } = site;
    this.#site = site;
    this.name = name;
    this.#token = site.application.token;
    this.#prng = world.prngFor(`load ${name}`);
    const hasDateJumped = () => site.hasDateJumped;
    // A key expires by the leader's clock, which may run fast after a clock fault. The ledger
    // therefore gets the latest time that such a clock could have reached.
    const nowMs = () => world.nowMs + DRIFT_MAX * Math.max(0, world.nowMs - site.driftsSinceMs);
    this.ledger = new WriteLedger(nowMs, { hasDateJumped });
    const context = {
      ledger: this.ledger,
      mayBeFull: () => site.begun.has("quota") || site.begun.has("full-disk"),
      dateErrorMs: 200,
      hasDateJumped,
    };
    this.#workloads = Object.entries(WORKLOADS)
      .filter(([name]) => MANDATORY_WORKLOADS.includes(name) || faults.includes(name))
      .map(([name, workload]) => ({ ...workload, name, scenario: workload.create(context) }));
    this.#nodeReads = !faults.includes(READ_EVERY_NODE_FEATURE.name)
      ? null
      : new EveryNodeReadChecker(site, {
        ledger: this.ledger,
        prng: world.prngFor(`node reads ${name}`),
        addUser: (options) => this.#addUser(options),
        runStep: (user, requests) =>
          this.#runStep(user, {
            workload: { name: READ_EVERY_NODE_FEATURE.name, rule: "fresh" },
            requests,
          }),
      });
  }

  get open(): ReadonlySet<RunningStep> {
    return new Set(this.#steps.values().filter(({ mustEnd }) => mustEnd()));
  }

  /**
   * Creates the programs' token if the store needs one, and deletes the keys that an earlier load
   * has left in a restored store. It starts a `RareChangeWatchChecker` if the nodes keep only a
   * short history.
   */
  async prepare(job: ProcedureRun): Promise<void> {
    const { application, plan, world } = this.#site;
    await this.asRoot(job, "exception", async (root) => {
      if (application.token !== undefined) this.#token = await enableAuditAndCreateToken(root);
      if (this.name === "first") return;
      for (const prefix of [...LEDGER_PREFIXES, ...SELF_CHECKED_PREFIXES]) {
        this.ledger.firstRevision = (await root.kv.deletePrefix(prefix)).revision;
      }
    });
    if (plan.historyRevisions === null) return;
    const { program } = this.#addUser({ protocol: "etcd", discover: true });
    const watch = this.#quietWatch = new RareChangeWatchChecker(this.#site, {
      program,
      ledger: this.ledger,
    });
    world.spawn(() => watch.run());
  }

  /** Lets a random program take a step of a random workload, and may start reads at all nodes. */
  async act(): Promise<void> {
    const site = this.#site;
    const workload = this.#drawWorkload();
    const user = workload.isRoot
      ? this.#addUser({ token: site.application.token })
      : this.#drawUser();
    const step = this.#runStep(user, { workload, requests: () => workload.scenario.step(user) });
    await Promise.all([
      step.then((isAnswered) => isAnswered && this.answered++),
      this.#nodeReads?.act(),
    ]);
  }

  endWatches(): void {
    this.#site.world.spawn(async () => await this.#quietWatch?.drain());
  }

  /** Kills the client programs. */
  end(): void {
    for (const user of this.#users) user.kill();
  }

  /** Compares all responses that the programs have received with the final state. */
  async checkFinalState(job: ProcedureRun): Promise<void> {
    const { ledger } = this;
    const isForeign = (key: string) => !LEDGER_PREFIXES.some((prefix) => key.startsWith(prefix));
    await this.asRoot(job, "acknowledged", async ({ kv }) => {
      const contents = await compareWithLedger(kv, ledger, { isForeign });
      for (const mark of ledger.marks()) this.#site.world.hit(mark);
      ledger.settle(contents);
    });
    for (const { rule, scenario } of this.#workloads) {
      if (scenario.verify) await this.asRoot(job, rule, (root) => scenario.verify!(root));
    }
  }

  /**
   * Runs `work` as a root user of all members, and retries it after failed requests. A failed
   * assertion is reported as a violation of `rule`.
   */
  async asRoot(
    job: ProcedureRun,
    rule: InvariantKey,
    work: (root: VirtualUser) => Promise<void>,
  ): Promise<void> {
    const site = this.#site;
    const endpoints = [...site.members].map(({ url }) => url);
    const root = this.createUser({ endpoints, token: site.application.token, timeoutMs: 5_000 });
    await job.retry(`a check of "${rule}"`, () =>
      work(root).catch((error) => {
        failUnlessExpected(site, error, { who: root.name, rule });
        throw error;
      }));
    root.kill();
  }

  /** Starts a client program, with random values for omitted options. The caller must kill it. */
  createUser(options: Partial<VirtualUserOptions>): VirtualUser {
    const prng = this.#prng;
    const urls = prng.shuffled(this.#site.machines).map(({ url }) => url);
    const isPlain = options.protocol === "plain" || options.protocol === "etcd";
    const endpoints = isPlain || prng.chance(0.5) ? urls.slice(0, 1) : urls;
    return new VirtualUser(this.#site, {
      name: `${this.name} ${++this.#userCount}`,
      protocol: "native",
      endpoints,
      discover: prng.chance(endpoints.length === 1 ? 0.3 : 0.8),
      token: this.#token,
      timeoutMs: Math.round(prng.logUniform(800, 5_000)),
      ...options,
    });
  }

  /**
   * Runs the requests of one step, and fails the run if they end with an unacceptable error.
   * Resolves to whether they succeeded.
   */
  async #runStep(
    user: VirtualUser,
    { workload, requests }: { workload: StepNameAndInvariant; requests: () => Promise<unknown> },
  ): Promise<boolean> {
    const who = `${user.name} ${workload.name}`;
    const what = `${who}, begun at ${this.#site.world.nowMs} ms`;
    const step = { what, workload, mustEnd: this.#mustEndCheckOf(user) };
    this.#steps.add(step);
    try {
      await requests();
      return true;
    } catch (error) {
      failUnlessExpected(this.#site, error, { rule: workload.rule, who });
      return false;
    } finally {
      this.#steps.delete(step);
    }
  }

  #addUser(options: Partial<VirtualUserOptions>): VirtualUser {
    const user = this.createUser(options);
    this.#users.push(user);
    return user;
  }

  #drawWorkload(): RunningWorkload {
    const [numbers, ...others] = this.#workloads;
    const drawn = others.find(() => this.#prng.chance(WORKLOAD_PER_STEP_PROBABILITY));
    const { length } = [...this.open].filter(({ workload }) => workload === drawn);
    return drawn !== undefined && length < drawn.users ? drawn : numbers!;
  }

  #drawUser(): VirtualUser {
    const row = Math.floor(this.#prng.between(0, PROTOCOL_BY_CLIENT_SLOT.length));
    const known = this.#slots[row];
    if (known?.program.process.isAlive && !this.#prng.chance(1 / STEPS_PER_CLIENT_MEAN)) {
      return known;
    }
    return this.#slots[row] = this.#addUser({ protocol: PROTOCOL_BY_CLIENT_SLOT[row]! });
  }

  /** Returns a function that tells whether a step which begins now is still required to end. */
  #mustEndCheckOf({ client, program }: VirtualUser): () => boolean {
    const site = this.#site;
    const endMs = site.world.nowMs + REQUEST_MS_MAX;
    const destination = runningNodeAtFirstEndpoint(site, program);
    // A plain client may not notice that its node is gone.
    const hasNode = () =>
      client.isPlain
        ? destination !== null && hasStayedUpAsMember(site, destination)
        : [...site.members].some(({ url }) => program.endpoints.includes(url));
    return () => program.process.isAlive && (site.world.nowMs < endMs || hasNode());
  }
}

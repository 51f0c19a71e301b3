// The payments and queries of the program, and the judgement of their results.

import { isDeepStrictEqual } from "node:util";
import type { Outcome } from "@raftkv/client";
import { STATE_VERSIONS } from "@raftkv/core/kv";
import { hasStayedUp } from "../clients/node_checks.ts";
import { Failure } from "../clients/store_client.ts";
import { orFailure } from "../operator/operator.ts";
import type { Machine } from "../site/machine.ts";
import type { NodeRun } from "../site/node_run.ts";
import type { VirtualCluster } from "../site/virtual_cluster.ts";
import type { Load } from "../storm.ts";
import { UNAVAILABLE } from "../workloads/checkers/failures.ts";
import type { Dice } from "../world/dice.ts";
import { type Books, feeOf, type Receipt, receiptsOf } from "./bank.ts";
import type { BankProgram } from "./bank_program.ts";

const CALL_MS = 3_000;

/** A call that ends less than this before its deadline counts as timed out. */
const EARLY_MS = 250;

/** A payment, and what its program has learnt of it. */
interface Attempt {
  readonly amount: number;
  end: Receipt | Outcome;
}

/** The calls of the programs on all members. */
export class Payments implements Load {
  readonly open = new Set<{ readonly what: string }>();
  /** The number of calls that have succeeded. */
  answered = 0;
  /** Whether some payments are refunds. Then there are no queries, which would see the lost state. */
  hasRefunds = false;
  readonly #site: VirtualCluster;
  readonly #program: BankProgram;
  readonly #name: string;
  readonly #dice: Dice;
  readonly #attempts = new Map<string, Attempt>();
  #lastAcknowledged: string | null = null;
  #isRacing = false;

  constructor(site: VirtualCluster, program: BankProgram, name: string) {
    this.#site = site;
    this.#program = program;
    this.#name = name;
    this.#dice = site.world.diceFor(`${name} payments`);
  }

  async act(): Promise<void> {
    if (this.#isVersionDue() && !this.#isRacing) return await this.#raceVersion();
    const machine = this.#dice.pick([...this.#site.members].filter(({ isStray }) => !isStray));
    if (machine === undefined) return;
    await (this.hasRefunds || this.#dice.chance(0.75) ? this.#pay(machine) : this.#query(machine));
  }

  endWatches(): void {}

  /** Checks the final state against all results. */
  judge(books: Books): void {
    const { world } = this.#site;
    const receipts = receiptsOf(books);
    for (const [id, { amount, end }] of this.#attempts) {
      const found = receipts.get(id);
      const evidence = `${id} of ${amount} ended with ${JSON.stringify(end)}, and the state has ` +
        JSON.stringify(found);
      if (typeof end === "object" && !isDeepStrictEqual(found, end)) {
        world.fail("acknowledged", evidence);
      }
      if (found === undefined) continue;
      if (end === "not_applied") world.fail("phantom", evidence);
      if (found.times !== 1) world.fail("exactlyOnce", evidence);
      if (found.charged !== amount + feeOf(found.version)) world.fail("machineVersion", evidence);
    }
    const sum = receipts.values().reduce((sum, { charged }) => sum + charged, 0);
    if (sum !== Number(books.total)) {
      world.fail("exactlyOnce", `The receipts add up to ${sum}, and the total is ${books.total}`);
    }
  }

  /** Whether all members have got a release under whose version no command was applied yet. */
  #isVersionDue(): boolean {
    const { installed, version } = this.#program;
    const { members, plan } = this.#site;
    return plan.versionMax === null &&
      [...members].every((each) => (installed.get(each) ?? 0) > version);
  }

  /** Pays at each member whenever the leader has an entry to commit, which may be the one that raises the version. */
  async #raceVersion(): Promise<void> {
    const { world, plan } = this.#site;
    const request = { what: "the payments before a new version" };
    this.open.add(request);
    this.#isRacing = true;
    for (const endMs = world.nowMs + CALL_MS; world.nowMs < endMs && this.#isVersionDue();) {
      await world.sleep(plan.latencyMs + plan.syncMs);
      const status = this.#site.leader?.run?.status;
      if (!status || status.lastIndex === status.appliedIndex) continue;
      await Promise.all(
        [...this.#site.members].filter(({ isStray }) => !isStray).map((each) => this.#pay(each)),
      );
    }
    this.#isRacing = false;
    this.open.delete(request);
  }

  async #pay(machine: Machine): Promise<void> {
    const id = `${this.#name} ${this.#attempts.size + 1}`;
    const amount = Math.ceil(this.#dice.between(this.hasRefunds ? -10 : 0, 100));
    const attempt: Attempt = { amount, end: "unknown" };
    this.#attempts.set(id, attempt);
    const process = this.#program.processOf(machine);
    const before = process?.machine.version ?? 0;
    const startMs = this.#site.world.nowMs;
    const installs = process?.run.installs;
    const hasIds = (process?.run.node?.service.clusterVersion ?? 0) >= STATE_VERSIONS.proposalIds;
    const result = await this.#call(
      `${machine.name} pays ${id}`,
      this.#program.pay(machine, { id, amount }, CALL_MS),
    );
    attempt.end = result instanceof Failure ? result.outcome : result;
    const { world } = this.#site;
    if (result instanceof Failure) {
      const mayBeInDoubt = !hasIds || process === undefined || process.run.installs !== installs ||
        hasJustInstalled(process.run) ||
        !hasStayedUp(this.#site, { machine, run: process.run });
      const isEarly = world.nowMs < startMs + CALL_MS - EARLY_MS;
      if (result.code === "leadership_lost" && isEarly && !mayBeInDoubt) {
        world.fail("leaderChange", `${machine.name} pays ${id}: ${result.code}`);
      }
      return;
    }
    this.#lastAcknowledged = id;
    if (result.version > before) world.hit("a command outlives the version of its node");
    if (result.version >= before) return;
    world.fail("machineVersion", `${id} has version ${result.version}, after ${before} had begun`);
  }

  async #query(machine: Machine): Promise<void> {
    const id = this.#lastAcknowledged;
    if (id === null) return;
    const what = `${machine.name} looks for ${id}`;
    const look = (books: Books) => receiptsOf(books).has(id);
    const isFound = await this.#call(what, this.#program.query(machine, look, CALL_MS));
    if (isFound === false) this.#site.world.fail("fresh", `${what}, which was acknowledged`);
  }

  async #call<T>(what: string, call: Promise<T>): Promise<T | Failure> {
    const { world } = this.#site;
    const request = { what };
    this.open.add(request);
    const result = await orFailure(call);
    this.open.delete(request);
    world.note(`${what}: ${result instanceof Failure ? result.code : JSON.stringify(result)}`);
    if (!(result instanceof Failure)) this.answered++;
    else if (!this.#isExpected(result)) world.fail("exception", `${what}: ${result.message}`);
    return result;
  }

  #isExpected({ code }: Failure): boolean {
    return UNAVAILABLE.has(code) ||
      (code === "storage_full" && this.#site.begun.has("full-disk"));
  }
}

/** Whether a node has received a snapshot that the site has not counted yet. */
function hasJustInstalled({ node, status }: NodeRun): boolean {
  return node !== null && status !== null &&
    node.service.status().snapshotIndex > status.appliedIndex;
}

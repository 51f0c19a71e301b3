// The load of `deno task sim --machine`. It makes payments and queries in the bank program on
// random members, and checks the results:
//
// - I20, I21, I22: The final state contains each acknowledged payment with its receipt, none that
//   was reported as not applied, and none twice.
// - I24: A query sees the last payment that was acknowledged before the query began.
// - I58: A payment that has time left does not fail with `leadership_lost`.
// - I66: A payment is charged the fee of its version. That version is at least the one that its
//   node used when the payment began.
//
// A violation:
// 1. A follower forwards a payment, and the leader commits it and crashes.
// 2. The follower forwards the payment to the new leader, which commits it again.
// 3. The receipt counts two applications, which breaks I22.
//
// Exceptions:
// - A payment with an unknown outcome may or may not be in the state.
// - I58 is not checked if the node does not stay up, or installs a snapshot meanwhile. It may then
//   be unable to learn the outcome.
// - A call may fail because the cluster is unavailable, or for lack of space once the fault
//   `full-disk` has begun. Any other failure breaks I61.

import { isDeepStrictEqual } from "node:util";
import type { Outcome } from "@raftkv/client";
import { hasStayedUpAsMember } from "../clients/node_checks.ts";
import { Failure } from "../clients/store_client.ts";
import { resultOrFailure } from "../operator/operator.ts";
import type { Machine } from "../site/machine.ts";
import type { NodeRun } from "../site/node_run.ts";
import type { VirtualCluster } from "../site/virtual_cluster.ts";
import type { FaultPhaseClientLoad } from "../storm.ts";
import { UNAVAILABLE_ERROR_CODES } from "../workloads/checkers/failures.ts";
import type { Prng } from "../world/prng.ts";
import { type BankState, feeForVersion, type Receipt, receiptsOf } from "./bank.ts";
import type { BankProgram } from "./bank_program.ts";

const CALL_TIMEOUT_MS = 3_000;

/** A call that fails within this time before its deadline counts as timed out. */
const EARLY_TIMEOUT_MARGIN_MS = 250;

/** The amount of a payment, and its receipt or the outcome of its failure. */
interface PaymentAmountAndOutcome {
  readonly amount: number;
  end: Receipt | Outcome;
}

/** Makes payments and queries in the bank program on all members, and records their results. */
export class PaymentLoad implements FaultPhaseClientLoad {
  readonly open = new Set<{ readonly what: string }>();
  /** The number of calls that have succeeded. */
  answered = 0;
  readonly #site: VirtualCluster;
  readonly #program: BankProgram;
  readonly #name: string;
  readonly #prng: Prng;
  readonly #attempts = new Map<string, PaymentAmountAndOutcome>();
  #lastAcknowledged: string | null = null;
  #isRacing = false;

  constructor(site: VirtualCluster, program: BankProgram, name: string) {
    this.#site = site;
    this.#program = program;
    this.#name = name;
    this.#prng = site.world.prngFor(`${name} payments`);
  }

  async act(): Promise<void> {
    if (this.#isVersionDue() && !this.#isRacing) return await this.#raceVersion();
    const machine = this.#prng.pick([...this.#site.members].filter(({ isStray }) => !isStray));
    if (machine === undefined) return;
    await (this.#prng.chance(0.75) ? this.#pay(machine) : this.#query(machine));
  }

  endWatches(): void {}

  /** Checks the bank's final state against the recorded result of every payment. */
  checkFinalState(books: BankState): void {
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
      if (found.charged !== amount + feeForVersion(found.version)) {
        world.fail("machineVersion", evidence);
      }
    }
    const sum = receipts.values().reduce((sum, { charged }) => sum + charged, 0);
    if (sum !== Number(books.total)) {
      world.fail("exactlyOnce", `The receipts add up to ${sum}, and the total is ${books.total}`);
    }
  }

  /**
   * Whether the state machine's version is about to rise: every member has a release installed that
   * is newer than the highest version used so far.
   */
  #isVersionDue(): boolean {
    const { installed, version } = this.#program;
    return [...this.#site.members].every((each) => (installed.get(each) ?? 0) > version);
  }

  /**
   * Tries to have payments in flight while the state machine's version rises. It pays at every
   * member whenever the leader has an unapplied entry, since that entry may be the one that raises
   * the version.
   */
  async #raceVersion(): Promise<void> {
    const { world, plan } = this.#site;
    const request = { what: "the payments before a new version" };
    this.open.add(request);
    this.#isRacing = true;
    for (
      const endMs = world.nowMs + CALL_TIMEOUT_MS;
      world.nowMs < endMs && this.#isVersionDue();
    ) {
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
    const amount = Math.ceil(this.#prng.between(0, 100));
    const attempt: PaymentAmountAndOutcome = { amount, end: "unknown" };
    this.#attempts.set(id, attempt);
    const process = this.#program.processOf(machine);
    const before = process?.machine.version ?? 0;
    const startMs = this.#site.world.nowMs;
    const installs = process?.run.installs;
    const result = await this.#call(
      `${machine.name} pays ${id}`,
      this.#program.pay(machine, { id, amount }, CALL_TIMEOUT_MS),
    );
    attempt.end = result instanceof Failure ? result.outcome : result;
    const { world } = this.#site;
    if (result instanceof Failure) {
      const mayBeInDoubt = process === undefined || process.run.installs !== installs ||
        hasUncountedSnapshotInstall(process.run) ||
        !hasStayedUpAsMember(this.#site, { machine, run: process.run });
      const isEarly = world.nowMs < startMs + CALL_TIMEOUT_MS - EARLY_TIMEOUT_MARGIN_MS;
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
    const look = (books: BankState) => receiptsOf(books).has(id);
    const isFound = await this.#call(what, this.#program.query(machine, look, CALL_TIMEOUT_MS));
    if (isFound === false) this.#site.world.fail("fresh", `${what}, which was acknowledged`);
  }

  async #call<T>(what: string, call: Promise<T>): Promise<T | Failure> {
    const { world } = this.#site;
    const request = { what };
    this.open.add(request);
    const result = await resultOrFailure(call);
    this.open.delete(request);
    world.note(`${what}: ${result instanceof Failure ? result.code : JSON.stringify(result)}`);
    if (!(result instanceof Failure)) this.answered++;
    else if (!this.#isExpected(result)) world.fail("exception", `${what}: ${result.message}`);
    return result;
  }

  #isExpected({ code }: Failure): boolean {
    return UNAVAILABLE_ERROR_CODES.has(code) ||
      (code === "storage_full" && this.#site.begun.has("full-disk"));
  }
}

/** Whether a node has just installed a snapshot that `NodeRun.installs` does not count yet. */
function hasUncountedSnapshotInstall({ node, status }: NodeRun): boolean {
  return node !== null && status !== null &&
    node.service.status().snapshotIndex > status.appliedIndex;
}

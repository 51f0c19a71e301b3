// The application that every simulated host runs in `deno task sim --machine`. It embeds a node
// that replicates the state machine of `bank.ts`. A release is a build of this program, and release
// N supports versions 1 to N of the state machine. This file also checks three rules.
//
// I66: The cluster uses a version of the state machine only once every member has run a release
// that supports it. The version never decreases.
//
// I67: After a clean stop, the restarted state machine does not apply a command again.
//
// I83: The time of each command is a date that some node's clock has shown.
//
// A violation:
// 1. A node applies commands up to revision 50, and stops cleanly.
// 2. It writes no snapshot when it stops.
// 3. It starts from revision 30, and applies the later commands again. That breaks I67.
//
// Exceptions:
// - I67 is not checked for a stop at which the node could not save its state: its disk refused the
//   last batch or the snapshot, or had failed.
// - I67 is not checked on a directory that was ever corrupted, which may have lost that snapshot.

import { ApiError } from "@raftkv/core/api";
import type { ApplyContext, MachineResult, RunningMachine } from "@raftkv/embed";
import { type MachineNode, ProgramMachine, startMachine, type StoreNode } from "@raftkv/server";
import type { PlainClient } from "../clients/plain_client.ts";
import { Failure, noResponseFailure } from "../clients/store_client.ts";
import type { Application } from "../site/application.ts";
import { CLUSTER_PEER_SECRET, type Machine } from "../site/machine.ts";
import type { NodeRun, NodeStartOptions } from "../site/node_run.ts";
import type { RequiredRevisionTracker } from "../site/past_state.ts";
import type { World } from "../world/world.ts";
import {
  type BankState,
  type BankStateMachine,
  defineBankStateMachine,
  NEWEST_BANK_RELEASE,
  type Payment,
  type Receipt,
} from "./bank.ts";

/** One running process of the bank program, with its state machine and its embedded node. */
interface BankProcess {
  readonly run: NodeRun;
  readonly release: number;
  readonly bank: BankStateMachine;
  readonly machine: RunningMachine<BankState, Receipt, void, BankState>;
  readonly node: MachineNode<MachineResult<Receipt>>;
}

/** Starts the bank program on the hosts of a cluster, and makes calls inside its processes. */
export class BankProgram implements Application {
  readonly token = CLUSTER_PEER_SECRET;
  /** The release that is installed on a new host. */
  release: number;
  /** The release that is installed on each host, and that its next start runs. */
  readonly installed = new Map<Machine, number>();
  /** The highest version under which any node has applied a command. */
  version = 1;
  /** Returns the members that must all support a version before the cluster uses it. */
  members: () => Iterable<Machine> = () => [];
  readonly #world: World;
  readonly #processes = new WeakMap<NodeRun, BankProcess>();
  /** The newest release that has run on each host. */
  readonly #newest = new Map<Machine, number>();
  /** The revision at the last clean stop on each data directory. */
  readonly #stoppedAt = new WeakMap<RequiredRevisionTracker, number>();
  /** Every system date that any node has passed to its replica. */
  readonly #dates = new Set<number | undefined>();
  #probes = 0;

  constructor(world: World, release: number) {
    this.#world = world;
    this.release = release;
  }

  async start(host: Machine, options: NodeStartOptions): Promise<StoreNode> {
    const { past } = host;
    const run = host.run!;
    const release = this.installed.get(host) ?? this.release;
    this.installed.set(host, release);
    this.#newest.set(host, Math.max(release, this.#newest.get(host) ?? 0));
    let lastVersion = 1;
    const onApply = ({ version, timeMs }: ApplyContext) => {
      if (!this.#dates.has(timeMs)) {
        this.#world.fail(
          "clocks",
          `${host.name} applies the time ${timeMs}, which was no node's date`,
        );
      }
      // A restore may replay the commands of the old store several times.
      if (run.stateMachine === null) return;
      lastVersion = Math.max(lastVersion, machine.version);
      if (version < lastVersion || version > release) {
        const what = `version ${version} after ${lastVersion}, with release ${release}`;
        this.#world.fail("machineVersion", `${host.name} applies ${what}`);
      }
      lastVersion = version;
      if (version > this.version && !host.isStray) this.#onNewVersion(version);
    };
    const bank = defineBankStateMachine(release, onApply);
    const machine = bank.create();
    const node = await startMachine(machine, options.config, {
      ...options,
      beforeRun: (parts) => {
        const step = parts.replica.step.bind(parts.replica);
        parts.replica.step = (now, input) => {
          this.#dates.add(now.systemMs);
          step(now, input);
        };
        options.beforeRun?.(parts);
      },
    });
    this.#checkNoReplay(host, machine.revision);
    this.#processes.set(run, { run, release, bank, machine, node });
    const onStopped = () => {
      const couldSave = !run.hasDiskFailed && !past.ledger?.wasLastBatchRefused;
      if (couldSave) this.#stoppedAt.set(past, machine.revision);
    };
    node.node.finished.then(onStopped, () => {});
    return node.node;
  }

  createMachine(): ReturnType<Application["createMachine"]> {
    return ProgramMachine.from(defineBankStateMachine(NEWEST_BANK_RELEASE, () => {}).create());
  }

  read(client: PlainClient): Promise<unknown> {
    return client.request("GET", "/cluster/members");
  }

  async probe(client: PlainClient, machine: Machine): Promise<unknown> {
    await this.pay(machine, { id: `probe ${++this.#probes}`, amount: 0 }, PROBE_TIMEOUT_MS);
    return await this.read(client);
  }

  /** Returns the process on a host, or undefined if it is down or still starting. */
  processOf({ run }: Machine): BankProcess | undefined {
    return run === null ? undefined : this.#processes.get(run);
  }

  /** Proposes a payment from the process on a host, and returns its receipt. */
  pay(machine: Machine, payment: Payment, timeoutMs: number): Promise<Receipt> {
    return this.#call(machine, async ({ bank, node }) => {
      const outcome = await node.propose(bank.encode(payment), { timeoutMs });
      if (outcome.kind === "applied") return outcome.result;
      throw new Error(`The payment ${payment.id} is refused: ${outcome.message}`);
    });
  }

  /**
   * Reads linearizably in the process on a host. `look` gets the live state, and must copy what it
   * keeps.
   */
  query<T>(machine: Machine, look: (books: BankState) => T, timeoutMs: number): Promise<T> {
    return this.#call(machine, async ({ machine, node }) => {
      await node.readable({ timeoutMs });
      return look(machine.query());
    });
  }

  /**
   * Runs a call in the process on a host. Rejects with a `Failure` if the node reports an error, or
   * if the process is down or ends during the call.
   */
  async #call<T>(machine: Machine, call: (process: BankProcess) => Promise<T>): Promise<T> {
    const process = this.processOf(machine);
    if (process === undefined) {
      throw new Failure({ code: "no_response", outcome: "not_applied", message: "It is down" });
    }
    const { run } = process;
    const ended = run.ended.then(() => Promise.reject(noResponseFailure("The process has ended")));
    const called = new Promise<T>((resolve, reject) =>
      run.process.after(0, () => void call(process).then(resolve, reject))
    );
    try {
      return await Promise.race([called, ended]);
    } catch (error) {
      throw error instanceof ApiError ? new Failure(error) : error;
    }
  }

  #onNewVersion(version: number): void {
    this.version = version;
    for (const member of this.members()) {
      if ((this.#newest.get(member) ?? 0) >= version) continue;
      this.#world.fail("machineVersion", `Version ${version} begins before ${member.name} has it`);
    }
  }

  #checkNoReplay({ name, past }: Machine, revision: number): void {
    const stoppedAt = this.#stoppedAt.get(past) ?? 0;
    if (revision >= stoppedAt || past.ledger?.wasDamaged) return;
    const what = `starts from revision ${revision}, after a clean stop at ${stoppedAt}`;
    this.#world.fail("noReplay", `${name} ${what}`);
  }
}

const PROBE_TIMEOUT_MS = 1_000;

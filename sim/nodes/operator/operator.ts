// The simulated operator, who follows the manual, retries failed commands, and never risks the data
// of a majority.
//
// The operator decides by the list of hosts, their settings, their logs and the output of commands.
// Only checks may use what the observer knows. There is one shortcut: the operator knows at once
// that a host lacks its volume, and leaves it out of ordinary commands.

import { type Client, connect, KvError } from "@raftkv/client";
import type { MembersAnswer } from "@raftkv/core/api";
import { connectOptionsOf } from "../clients/native_client.ts";
import { type PlainClient, plainClientOf } from "../clients/plain_client.ts";
import { type ClientProgram, Failure } from "../clients/store_client.ts";
import type { OptionalRunFeature } from "../plan.ts";
import type { Machine } from "../site/machine.ts";
import type { VirtualCluster } from "../site/virtual_cluster.ts";
import type { Prng } from "../world/prng.ts";
import { HttpClient } from "../world/fetch.ts";
import { Process } from "../world/process.ts";

/**
 * Something that the simulated operator does, usually by following the manual, such as replacing a
 * member.
 */
export interface Procedure extends OptionalRunFeature {
  /**
   * The sum of the procedure's fixed pauses, which do not count against its time limit. It has an
   * effect only in `AFTER_FAULTS_PROCEDURES` of `../run.ts`.
   */
  readonly pausesMs?: number;
  /** Runs the procedure. It ends early if the state of the cluster does not allow it. */
  run(job: ProcedureRun): Promise<void>;
}

/** A backup file. */
export interface Backup {
  readonly bytes: Uint8Array;
  readonly revision: number;
  /** Whether the backup's header marks it as possibly stale. */
  readonly isStale: boolean;
}

/**
 * The simulated operator: it runs commands against the cluster, and holds the state that all
 * procedures share.
 */
export class Operator {
  readonly site: VirtualCluster;
  /** The procedures in progress. */
  readonly jobs = new Set<ProcedureRun>();
  /**
   * The backups of the current store that the operator has downloaded, as opposed to scheduled
   * ones.
   */
  backups: Backup[] = [];
  /** Whether the `quota` procedure has begun to fill the store with filler keys. */
  hasFilledStore = false;
  /** Returns the highest revision that was acknowledged to a client. */
  acknowledgedRevision: () => number = () => 0;
  /** The hosts that have a new data directory, and are not voters yet. Commands leave them out. */
  readonly inRepair = new Set<Machine>();
  readonly #process: Process;
  readonly #commands: Process;
  readonly #prng: Prng;
  #count = 0;

  constructor(site: VirtualCluster) {
    this.site = site;
    this.#process = new Process(site.world, "10.2.0.1");
    this.#commands = new Process(site.world, this.#process.address);
    this.#commands.mayDial = (to) => this.trusted.some(({ address }) => address === to);
    this.#prng = site.world.prngFor("operator");
  }

  /** The members against which the operator runs commands: all except those in `inRepair`. */
  get trusted(): readonly Machine[] {
    return [...this.site.members].filter((member) => !this.inRepair.has(member));
  }

  /** Runs steps as one job, which reserves its machines until it ends. */
  async carryOut<T>(name: string, steps: (job: ProcedureRun) => Promise<T>): Promise<T> {
    const job = new ProcedureRun(this, `${name} ${++this.#count}`);
    this.jobs.add(job);
    job.note("begins");
    const result = await steps(job);
    job.note("ends");
    this.jobs.delete(job);
    return result;
  }

  /** Returns the options of a client in the operator's shell, with these endpoints. */
  programFor(endpoints: readonly string[], timeoutMs = COMMAND_TIMEOUT_MS): ClientProgram {
    const { network, application: { token } } = this.site;
    return { network, token, process: this.#process, prng: this.#prng, endpoints, timeoutMs };
  }

  /** Returns a client that talks to one machine. */
  curl({ url }: Machine, timeoutMs = COMMAND_TIMEOUT_MS): PlainClient {
    return plainClientOf(this.programFor([url], timeoutMs));
  }

  /** Returns the response of a machine to a probe, whatever its status. */
  probe({ url }: Machine, path: "/livez" | "/readyz" | "/health"): Promise<Response> {
    return new HttpClient(this.site.network, this.#process, "single").fetch(url + path, {});
  }

  /** Runs a command against the members. Returns its failure instead of throwing it. */
  async command<T>(work: (kv: Client) => Promise<T>): Promise<T | Failure> {
    const endpoints = this.trusted.map(({ url }) => url);
    const program = { ...this.programFor(endpoints), process: this.#commands };
    await using kv = connect({ ...connectOptionsOf(program), discover: false });
    return await resultOrFailure(work(kv));
  }
}

const COMMAND_TIMEOUT_MS = 3_000;

/** Returns the result of a request, or its failure. */
export async function resultOrFailure<T>(request: Promise<T>): Promise<T | Failure> {
  try {
    return await request;
  } catch (error) {
    if (error instanceof Failure || error instanceof KvError) return new Failure(error);
    throw error;
  }
}

/**
 * The purpose for which a procedure reserves a member: to restart it, destroy its data, or remove
 * it.
 */
type ReservationPurpose = "restart" | "lose" | "remove";

/** One operator procedure in progress, with the machines that it has reserved. */
export class ProcedureRun {
  readonly name: string;
  readonly operator: Operator;
  readonly site: VirtualCluster;
  readonly prng: Prng;
  /** The machines that no other job may touch. */
  readonly machines = new Map<Machine, ReservationPurpose>();
  /**
   * What the job is waiting for, or last waited for. The report of a job that never ends shows it.
   */
  waitsFor = "its turn";

  constructor(operator: Operator, name: string) {
    this.operator = operator;
    this.site = operator.site;
    this.name = name;
    this.prng = operator.site.world.prngFor(name);
  }

  /** Adds a line to the trace. */
  note(what: string): void {
    this.site.world.note(`operator, ${this.name}: ${what}`);
  }

  /**
   * Reserves a random member that no other job has reserved. Returns undefined if there is none, or
   * if the jobs together could then destroy the data of at least half of the members that stay.
   */
  take(
    purpose: ReservationPurpose,
    among: Iterable<Machine> = this.site.members,
  ): Machine | undefined {
    const { members } = this.site;
    const taken = new Map([...this.operator.jobs].flatMap((job) => [...job.machines]));
    const purposes = [purpose, ...[...members].map((member) => taken.get(member))];
    const count = (wanted: ReservationPurpose) => purposes.filter((each) => each === wanted).length;
    if (2 * count("lose") >= members.size - count("remove")) return undefined;
    const machine = this.prng.pick(
      [...among].filter((each) => members.has(each) && !taken.has(each)),
    );
    if (machine !== undefined) this.machines.set(machine, purpose);
    return machine;
  }

  /** Waits for a condition, and then until no check has exclusive control of the cluster. */
  async until(what: string, holds: () => boolean): Promise<void> {
    this.waitsFor = what;
    await this.site.world.until(holds);
    await this.site.untilReleased();
  }

  /** Waits for a random time, and then until no check has exclusive control of the cluster. */
  async pause(leastMs: number, mostMs: number): Promise<void> {
    await this.site.world.sleep(this.prng.logUniform(leastMs, mostMs));
    await this.site.untilReleased();
  }

  /** Repeats a request until it succeeds. */
  async retry<T>(what: string, request: () => Promise<T | Failure>): Promise<T> {
    for (;;) {
      const result = await resultOrFailure(request());
      if (!(result instanceof Failure)) return result;
      this.waitsFor = `${what}, which fails with ${result.code}: ${result.message}`;
      if (result.code === "internal") this.site.world.fail("exception", this.waitsFor);
      await this.site.world.sleep(RETRY_PAUSE_MS);
    }
  }

  /** Repeats `raftkv member list` until it prints a list. */
  members(): Promise<MembersAnswer> {
    return this.retry("the member list", () => this.operator.command((kv) => kv.members()));
  }

  /** Waits until a node serves linearizable reads, as `ready` of the manual does. */
  async ready(machine: Machine): Promise<void> {
    await this.retry(
      `a read at ${machine.name}`,
      () => this.site.application.read(this.operator.curl(machine)),
    );
  }
}

const RETRY_PAUSE_MS = 300;

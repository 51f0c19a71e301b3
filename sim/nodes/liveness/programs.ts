// I20, I21, I22: Under lasting slowness, the real clients report true outcomes. An acknowledged
// write took effect, a refused one did not, and none took effect twice. Each write increments a key
// of its own, so the final value shows how often the write took effect.
//
// Two kinds of programs write:
//
// - A patient program knows only the core, the majority whose slowness stays within the promised
//   limits (`slowness.ts`). Its timeout is only a second longer than a node's default timeout. Its
//   writes succeed only if the client keeps waiting for a slow first attempt. `run.ts` requires
//   that they do (I87).
// - A hasty program knows all members, waits for DNS before each connection, and has a random
//   timeout.
//
// A violation:
// 1. A client sends a write to a slow node, and its timeout expires.
// 2. It reports the write as not applied.
// 3. The node commits the write, which breaks I21.
//
// Exceptions:
// - The writes of a hasty program may fail, since its timeout may be too short.

import { connect, KvError, type Outcome } from "@raftkv/client";
import { openKv } from "@raftkv/denokv";
import { connectOptionsOf } from "../clients/native_client.ts";
import type { ClientProgram } from "../clients/store_client.ts";
import type { Operator, ProcedureRun } from "../operator/operator.ts";
import type { Machine } from "../site/machine.ts";
import { Process } from "../world/process.ts";
import { REQUEST_TIMEOUT_MS, type SuccessCountAndFailures } from "./requests.ts";

const CLIENT_PROTOCOLS = ["HTTP", "WebSocket", "Deno KV"] as const;

/**
 * The timeout of the writes that must succeed although the cluster is slow. It exceeds a node's
 * default timeout by a second, which allows for opening a connection.
 */
const PATIENT_WRITE_TIMEOUT_MS = REQUEST_TIMEOUT_MS + 1_000;

/** The mean time between two writes of all programs. */
const WRITE_INTERVAL_MS_MEAN = 500;

const IMPATIENT_CLIENT_ADDRESS = "10.3.0.1";

/** Increments and reads counters in the store, through one protocol. */
interface CounterClient {
  add(key: string): Promise<unknown>;
  read(key: string): Promise<number>;
}

interface Writer {
  readonly what: string;
  readonly isPatient: boolean;
  readonly process: Process;
  readonly counters: CounterClient;
  /** The same counters through a client with a long timeout, for the final check. */
  readonly audited: CounterClient;
}

interface CounterWriteRecord {
  readonly writer: Writer;
  readonly key: string;
  readonly outcome: Outcome | "applied";
}

/**
 * Client programs that write while the cluster is slow, and the check that their reported outcomes
 * are true.
 */
export class CounterWriters {
  readonly #operator: Operator;
  readonly #writers: Writer[] = [];
  readonly #writes: CounterWriteRecord[] = [];
  #count = 0;

  constructor(operator: Operator) {
    this.#operator = operator;
  }

  /**
   * Starts the programs. Each one whose writes must succeed (`isPatient`) first writes once to open
   * its session, because that costs an extra write which must not count against a later timeout.
   */
  async start(core: readonly Machine[]): Promise<void> {
    const { world, network, members } = this.#operator.site;
    const prng = world.prngFor("programs");
    network.lookupsMs.set(IMPATIENT_CLIENT_ADDRESS, prng.logUniform(1, 5_000));
    for (const kind of CLIENT_PROTOCOLS) {
      const audited = await openCounterClient(
        kind,
        this.#operator.programFor(urlsOf(core), 60_000),
      );
      for (const isPatient of [true, false]) {
        const program = isPatient
          ? this.#operator.programFor(urlsOf(core), PATIENT_WRITE_TIMEOUT_MS)
          : this.#operator.programFor(urlsOf(members), Math.round(prng.logUniform(300, 10_000)));
        const process = new Process(
          world,
          isPatient ? program.process.address : IMPATIENT_CLIENT_ADDRESS,
        );
        const counters = await openCounterClient(kind, { ...program, process });
        const what = `${isPatient ? "A patient" : "A hasty"} write over ${kind}`;
        this.#writers.push({ what, isPatient, process, counters, audited });
        if (isPatient) await counters.add("first");
      }
    }
  }

  /**
   * Writes for `durationMs`. Returns the number of successes, and the failures of those programs
   * whose writes must succeed.
   */
  async write(durationMs: number): Promise<SuccessCountAndFailures> {
    const { world } = this.#operator.site;
    const prng = world.prngFor(`programs at ${world.nowMs}`);
    const outcomes: SuccessCountAndFailures = { succeeded: 0, failures: [] };
    const pending: Promise<void>[] = [];
    for (const endMs = world.nowMs + durationMs; world.nowMs < endMs;) {
      pending.push(this.#writeOnce(prng.pick(this.#writers)!, outcomes));
      await world.sleep(prng.waitMs(WRITE_INTERVAL_MS_MEAN));
    }
    await Promise.all(pending);
    return outcomes;
  }

  /** Kills the programs. */
  end(): void {
    for (const { process } of this.#writers) process.kill({ isPowerCut: false });
  }

  /** Checks the reported outcome of each write against the value of its counter. */
  async checkOutcomes({ site: { world } }: ProcedureRun): Promise<void> {
    await Promise.all(this.#writes.map(async ({ writer: { what, audited }, key, outcome }) => {
      const times = await audited.read(key);
      const told = `${what} of ${key} was ${outcome}, and took effect ${times} times`;
      if (times > 1) world.fail("exactlyOnce", told);
      if (times === 0 && outcome === "applied") world.fail("acknowledged", told);
      if (times > 0 && outcome === "not_applied") world.fail("phantom", told);
    }));
  }

  async #writeOnce(writer: Writer, outcomes: SuccessCountAndFailures): Promise<void> {
    const { world } = this.#operator.site;
    const key = `${this.#count++}`;
    const sentMs = world.nowMs;
    try {
      await writer.counters.add(key);
      this.#writes.push({ writer, key, outcome: "applied" });
      outcomes.succeeded++;
      if (writer.isPatient && world.nowMs - sentMs > PATIENT_WRITE_TIMEOUT_MS / 3) {
        world.hit("a client's write succeeds after its share of the time");
      }
    } catch (error) {
      if (!(error instanceof KvError)) throw error;
      this.#writes.push({ writer, key, outcome: error.outcome });
      if (writer.isPatient) {
        outcomes.failures.push(`${writer.what}, ${Math.round(sentMs)} ms: ${error.message}`);
      }
    }
  }
}

function urlsOf(machines: Iterable<Machine>): readonly string[] {
  return Array.from(machines, ({ url }) => url);
}

async function openCounterClient(
  kind: typeof CLIENT_PROTOCOLS[number],
  program: ClientProgram,
): Promise<CounterClient> {
  if (kind === "Deno KV") {
    const options = connectOptionsOf(program, program.prng.pick(["HTTP", "WebSocket"] as const));
    const kv = await openKv({ ...options, discover: false, database: "slow" });
    return {
      add: (key) => kv.atomic().sum([key], 1n).commit(),
      read: async (key) => Number((await kv.get<{ value: bigint }>([key])).value?.value ?? 0),
    };
  }
  const kv = connect({ ...connectOptionsOf(program, kind), discover: false });
  return {
    add: (key) => kv.increment(`programs/${key}`),
    read: async (key) => Number((await kv.get(`programs/${key}`))?.value ?? 0),
  };
}

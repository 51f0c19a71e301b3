// A scenario that holds one deployed cluster in one state after another. It compares the resources of
// nodes and clients after N and after 3N repetitions, checks that the clients are served while the
// state lasts, and then lets all of them recover.

import { setTimeout as delay } from "node:timers/promises";
import { assert, assertEquals } from "@std/assert";
import { until } from "../support/harness/until.ts";
import { bootHosts, HOSTS, logOf } from "../deploy/hosts.ts";
import type { Installation } from "../deploy/installation.ts";
import { shell } from "../deploy/namespaces.ts";
import { Clients } from "./clients.ts";
import { ALL, Deployment } from "./deployment.ts";
import { Load } from "./load.ts";
import { Names } from "./names.ts";
import { excessesOf, growthOf, type Resources, resourcesOf, SHARED } from "./resources.ts";
import { type LastingState, STATES, TOKEN_NAME } from "./states.ts";

/** The input of the scenario. */
export interface Plan extends Installation {
  /** The directory with the bundles of the gauge and the resident. */
  readonly scripts: string;
  readonly states: readonly string[];
  /** N. */
  readonly repetitions: number;
}

/** Nodes and clients retry by their own clocks, so a repetition leaves them this time. */
const PACE_MS = 500;
/**
 * A leak shows in each span of 2N repetitions. A single step does not, as when the clients move to a new
 * leader. A step may take a span for each host: while a silent name holds Node's threads, its lookups of
 * the other hosts queue up once. So a resource fails if it grows in this many spans in a row.
 */
const SPANS_MAX = 5;

const plan: Plan = JSON.parse(Deno.args[0] ?? "");
await bootHosts(plan.checkout);
await shell(`install -d -m 777 ${SHARED}; install -m 644 "${plan.scripts}"/*.mjs ${SHARED}`);
const names = new Names();
await names.install();
const cluster = await Deployment.install(plan).catch((error) => {
  showLogs();
  throw error;
});
const prefixes = ["own/", "deno/", "raftkv/"];
await cluster.root.auth.putRole("programs", { read: prefixes, write: prefixes });
const { token } = await cluster.root.auth.createToken(TOKEN_NAME, { roles: ["programs"] });
const bundle = `${plan.checkout}/dist/raftkv.js`;
const clients = new Clients({ bundle, caFile: `${cluster.pki}/ca.crt`, token });
const load = new Load(cluster, token);

const excesses: string[] = [];
try {
  await recover();
  for (const name of plan.states) excesses.push(...await hold(name, STATES[name]!));
} catch (error) {
  showLogs();
  for (const [name, { stdout, stderr }] of Object.entries(clients.programs)) {
    console.error(`${name}:\n${stdout.slice(-200)}${stderr.slice(-2_000)}`);
  }
  throw error;
}
assertEquals(excesses, []);
// All its child processes end with it.
Deno.exit(0);

/** Holds a state, and returns what has grown in it. */
async function hold(name: string, state: LastingState): Promise<string[]> {
  const { length } = cluster.log(1);
  clients.order({ isIdle: state.isIdle === true });
  await state.begin?.(cluster, names);
  await repeat(state, Math.max(plan.repetitions, state.rampRepetitions ?? 0));
  await until(`${name} in the log`, () => state.logged?.test(cluster.log(1).slice(length)) ?? true);
  let before = await read(state);
  let excesses: string[] = [];
  for (let span = 0; span === 0 || (span < SPANS_MAX && excesses.length > 0); span++) {
    await repeat(state, 2 * plan.repetitions);
    const after = await read(state);
    const growths = Array.from(
      after,
      ([who, now]) => [who, growthOf(before.get(who)!, now)] as const,
    );
    console.log(`Growth in the state ${name}`);
    console.table(Object.fromEntries(growths));
    excesses = growths.flatMap(([who, growth]) =>
      excessesOf(growth, state.storeBytes ?? 0).map((resource) => `${name}: ${resource} of ${who}`)
    ).filter((excess) => span === 0 || excesses.includes(excess));
    before = after;
  }
  if (!state.refusesWrites && !state.isFinal) {
    const meanwhile = { needsLastNode: false };
    await Promise.all([clients.served(meanwhile), load.verify(meanwhile)]);
  }
  await state.end?.(cluster, names);
  if (!state.isFinal) await recover();
  return excesses;
}

async function repeat(
  { isIdle = false, refusesWrites }: LastingState,
  count: number,
): Promise<void> {
  for (let done = 0; done < count; done++) {
    load.step({ isIdle });
    await Promise.all([delay(PACE_MS), isIdle || refusesWrites || cluster.root.put("done", done)]);
  }
}

async function read({ isFinal }: LastingState): Promise<Map<string, Resources>> {
  const readings = ALL.filter((host) => cluster.running.has(host))
    .map(async (
      host,
    ): Promise<[string, Resources]> => [`n${host}`, await cluster.resourcesOf(host)]);
  for (const [name, program] of Object.entries(clients.programs)) {
    // The command exits when its token is refused.
    if (isFinal && name === "watch") await until("the watch to end", () => program.hasEnded);
    else {
      assert(!program.hasEnded, `${name} has ended`);
      readings.push(resourcesOf(program.pid).then((counted) => [name, counted]));
    }
  }
  return new Map(await Promise.all(readings));
}

async function recover(): Promise<void> {
  const { length } = cluster.log(1);
  for (const host of ALL) await until(`n${host} to be ready`, () => cluster.passes(host, "readyz"));
  await clients.served();
  await load.verify();
  await until("a backup", () => cluster.log(1).includes("saved a backup", length));
}

function showLogs(): void {
  for (const host of HOSTS) console.error(logOf(host).slice(-2_000));
}

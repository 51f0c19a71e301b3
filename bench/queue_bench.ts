// The queue of `@raftkv/denokv` on three nodes against that of a local Deno KV file, in turns, and
// then with a long backlog: `deno run -A --unstable-kv bench/queue_bench.ts [ROUNDS]`.

import { type DenoKv, openKv } from "@raftkv/denokv";
import { Cluster } from "../tests/support/harness/processes/cluster.ts";
import { TemporaryDirectory } from "../tests/support/harness/temporary_directory.ts";
import { spreadOf } from "./compare/statistics.ts";
import { exitIfHelpIsWanted } from "./help.ts";

exitIfHelpIsWanted(import.meta);

const ROUNDS = Number(Deno.args[0] ?? 5);
const MESSAGES = 3_000;
const BACKLOG = 100_000;
const MESSAGE = { to: "alice@example.com", template: "welcome", note: "x".repeat(150) };

async function send(kv: Deno.Kv, { count, inFlight }: { count: number; inFlight: number }) {
  let left = count;
  await Promise.all(Array.from({ length: inFlight }, async () => {
    while (left-- > 0) await kv.enqueue(MESSAGE);
  }));
}

async function fill(kv: Deno.Kv, count: number): Promise<void> {
  for (let first = 0; first < count; first += 500) {
    const write = kv.atomic();
    for (let at = 0; at < 500; at++) write.enqueue(MESSAGE);
    await write.commit();
  }
}

/** Resolves when a listener has been called so often. It goes on until the database is closed. */
function receive(kv: Deno.Kv, count: number): Promise<void> {
  return new Promise((resolve) => void kv.listenQueue(() => void (--count === 0 && resolve())));
}

async function rateOf(count: number, work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await work();
  return count * 1_000 / (performance.now() - startMs);
}

const passing = (count: number, inFlight: number) => (kv: Deno.Kv) =>
  rateOf(count, () => Promise.all([receive(kv, count), send(kv, { count, inFlight })]));

const WORKS: Readonly<Record<string, (kv: Deno.Kv) => Promise<number>>> = {
  "enqueue and handle, 64 in flight": passing(MESSAGES, 64),
  "enqueue and handle, 1 in flight": passing(MESSAGES / 6, 1),
  "enqueue only, 64 in flight": (kv) =>
    rateOf(MESSAGES, () => send(kv, { count: MESSAGES, inFlight: 64 })),
  "handle only": async (kv) => {
    await fill(kv, MESSAGES);
    return await rateOf(MESSAGES, () => receive(kv, MESSAGES));
  },
};

const medianOf = (rates: readonly number[]) => spreadOf(rates).median;
const shown = (rate: number) => Number(rate.toPrecision(3)).toLocaleString("en");

using directory = new TemporaryDirectory();
await using cluster = await Cluster.start();
let databases = 0;
const openOurs = () => openKv({ endpoints: cluster.urls, database: `d${databases++}` });

console.log("| Messages per second | RaftKV | Local file | Ratio |\n| - | -: | -: | -: |");
for (const [name, work] of Object.entries(WORKS)) {
  const rates: number[][] = [[], []];
  // The first round warms up.
  for (let round = 0; round <= ROUNDS; round++) {
    for (
      const [at, open] of [openOurs, () => Deno.openKv(`${directory.path}/${databases++}`)]
        .entries()
    ) {
      const kv = await open();
      rates[at]!.push(await work(kv));
      await kv.close();
    }
  }
  const [own = 0, other = 0] = rates.map((each) => medianOf(each.slice(1)));
  console.log(`| ${name} | ${shown(own)} | ${shown(other)} | ${(own / other).toFixed(2)} |`);
}

/** Adds messages at the end, and returns the microseconds for each that it then takes from the head. */
async function microsecondsOf(kv: DenoKv): Promise<number> {
  await fill(kv, MESSAGES);
  const stop = new AbortController();
  let count = 0;
  const startMs = performance.now();
  await kv.listenQueue(() => ++count === MESSAGES && stop.abort(), { signal: stop.signal });
  return (performance.now() - startMs) * 1_000 / count;
}

await using short = await openOurs();
await using long = await openOurs();
await fill(long, BACKLOG);
const times: number[][] = [[], []];
for (let round = 0; round < 3 * ROUNDS; round++) {
  for (const [at, kv] of [short, long].entries()) times[at]!.push(await microsecondsOf(kv));
}
const [without, withBacklog] = times.map((each) => shown(medianOf(each)));
console.log(
  `A message takes ${without} µs, and ${withBacklog} µs with ${shown(BACKLOG)} behind it`,
);

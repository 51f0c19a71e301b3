// Deno's own client against three nodes and against one SQLite file, in turns:
// `deno run -A --unstable-kv bench/deno_kv_bench.ts [ROUNDS]`.

import { openRemote } from "../tests/support/harness/protocols/open_deno_kv.ts";
import { Cluster } from "../tests/support/harness/processes/cluster.ts";
import { DENO_KV_PACKAGE, lockFlagsOf } from "../tests/support/harness/large_package.ts";
import { Program } from "../tests/support/harness/program.ts";
import { until } from "../tests/support/harness/until.ts";
import { TemporaryDirectory } from "../tests/support/harness/temporary_directory.ts";
import { spreadOf } from "./compare/statistics.ts";
import { startProxy } from "../tests/support/harness/processes/proxy_process.ts";
import { exitIfHelpIsWanted } from "./help.ts";

exitIfHelpIsWanted(import.meta);

const ROUNDS = Number(Deno.args[0] ?? 5);
const ROUND_MS = 1_000;
const KEYS = 10_000;
const VALUE = { name: "Alice Example", visits: 42, isActive: true, note: "x".repeat(150) };
const keyOf = (at: number) => ["users", `group${at % 100}`, `user${at % KEYS}`];

type Work = (kv: Deno.Kv, at: number) => Promise<unknown>;
const WORKS: Readonly<Record<string, Work>> = {
  "set": (kv, at) => kv.set(keyOf(at), VALUE),
  "get": (kv, at) => kv.get(keyOf(at)),
  "atomic: check, set, sum": (kv, at) =>
    kv.atomic().check({ key: ["locked"], versionstamp: null }).set(keyOf(at), VALUE).sum(
      ["writes"],
      1n,
    ).commit(),
  "list of 100": (kv, at) =>
    Array.fromAsync(kv.list({ prefix: keyOf(at).slice(0, 2) }, { limit: 100 })),
};

async function rateOf(kv: Deno.Kv, work: Work, underWay: number): Promise<number> {
  const startMs = performance.now();
  let count = 0;
  await Promise.all(Array.from({ length: underWay }, async () => {
    while (performance.now() < startMs + ROUND_MS) await work(kv, count++);
  }));
  return count * 1_000 / (performance.now() - startMs);
}

/** Prints the time from a write until its watches have it, among 1,000 watches of ten keys. */
async function measureWatches(kv: Deno.Kv): Promise<void> {
  const keysOf = (
    watch: number,
  ) => [["all"], ...Array.from({ length: 9 }, (_, at) => keyOf(watch * 9 + at))];
  const readers = Array.from({ length: 1_000 }, (_, watch) => kv.watch(keysOf(watch)).getReader());
  await Promise.all(readers.map((reader) => reader.read()));
  for (const [key, woken] of [[keyOf(0), readers.slice(0, 1)], [["all"], readers]] as const) {
    const times = [];
    for (let round = 0; round < 21; round++) {
      const startMs = performance.now();
      await Promise.all([kv.set(key, round), ...woken.map((reader) => reader.read())]);
      times.push(performance.now() - startMs);
    }
    console.log(
      `A write reaches ${woken.length} of 1000 watches in ${spreadOf(times).median.toFixed(1)} ms`,
    );
  }
  await Promise.all(readers.map((reader) => reader.cancel()));
}

using directory = new TemporaryDirectory();
await using cluster = await Cluster.start();
const server = new URL("./deno_kv_sqlite.ts", import.meta.url).href;
await using single = new Program(Deno.execPath(), [
  "run",
  "--allow-all",
  ...lockFlagsOf(DENO_KV_PACKAGE),
  server,
  `${directory.path}/kv.sqlite`,
]);
using ours = await openRemote((await cluster.leader()).url);
using theirs = await openRemote(
  `http://127.0.0.1:${await until("the server", () => parseInt(single.stdout) || null)}/`,
);
for (const kv of [ours, theirs]) {
  for (let first = 0; first < KEYS; first += 100) {
    await Promise.all(Array.from({ length: 100 }, (_, at) => WORKS.set!(kv, first + at)));
  }
}

console.log(
  "| requests a second: RaftKV, SQLite, ratio | 1 under way | 16 | 64 |\n| - | - | - | - |",
);
for (const [name, work] of Object.entries(WORKS)) {
  for (const kv of [ours, theirs]) await rateOf(kv, work, 16);
  const cells = [];
  for (const underWay of [1, 16, 64]) {
    const rates: number[][] = [[], []];
    for (let round = 0; round < ROUNDS; round++) {
      for (const [at, kv] of [ours, theirs].entries()) {
        rates[at]!.push(await rateOf(kv, work, underWay));
      }
    }
    const [own = 0, other = 0] = rates.map((each) => spreadOf(each).median);
    const [first, second] = [own, other].map((rate) =>
      Number(rate.toPrecision(3)).toLocaleString("en")
    );
    cells.push(`${first} · ${second} · ${(own / other).toFixed(2)}`);
  }
  console.log(`| ${[name, ...cells].join(" | ")} |`);
}
await measureWatches(ours);

await using proxy = await startProxy(cluster.urls);
using proxied = await openRemote(proxy.url);
for (const [name, work] of Object.entries(WORKS)) {
  await rateOf(proxied, work, 64);
  const ratios = [];
  for (let round = 0; round < ROUNDS; round++) {
    ratios.push(await rateOf(proxied, work, 64) / await rateOf(ours, work, 64));
  }
  console.log(
    `Through the proxy, 64 under way, ${name}: ${spreadOf(ratios).median.toFixed(2)} of the rate`,
  );
}

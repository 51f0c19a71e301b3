// Whether any request holds up the others: `deno run -A bench/isolation_bench.ts`. Sixteen clients send
// the most expensive legal and malformed requests of each operation to the leader of three processes,
// while another process writes to every node.
//
// Times are milliseconds. During the longest wait, a node's main thread was on a core for at most
// `running`, and waited for one for at most `queued`. During the whole load, it ran for at most `turn` at
// once.
//
// `peak` is the most resident memory of any node so far, and `bound` what the manual allows, in MiB.
//
// Flags: `--keys 1000000`, `--seconds 0.5` for each load, `--filter REGEXP` for the names of the loads,
// `--memory-mib 4096` for each node. The exit code is 1 after an election, a peak above the bound, a
// response that its load does not expect, or a wait of 100 ms in a load with a turn of over 50 ms. A load
// whose request is one atomic change of many keys may have such a turn. Requests without a token, and
// locks through etcd's gateway, can exceed the 50 ms by about 5.

import { parseArgs } from "@std/cli/parse-args";
import { allowanceWithin, residentBytesMaxOf } from "../server/config/memory_limits.ts";
import { Cluster } from "../tests/support/harness/processes/cluster.ts";
import { allLoads } from "./isolation/loads.ts";
import { sendFor } from "./isolation/senders.ts";
import { Store } from "./isolation/store.ts";
import { peakBytesOf } from "./peak_memory.ts";
import { Writer } from "./isolation/writer.ts";
import { exitIfHelpIsWanted } from "./help.ts";

exitIfHelpIsWanted(import.meta);

const WAIT_MS_MAX = 100;
const TURN_MS_MAX = 50;
const MIB = 2 ** 20;

const flags = parseArgs(Deno.args, {
  string: ["keys", "seconds", "filter", "memory-mib"],
  default: { keys: "1000000", seconds: "0.5", filter: "", "memory-mib": "4096" },
  unknown: (flag) => {
    throw new RangeError(`Cannot read the flag ${flag}: It is unknown`);
  },
});
const keys = Number(flags.keys);
const seconds = Number(flags.seconds);
const loads = allLoads().filter(({ name }) => new RegExp(flags.filter).test(name));
if (!(keys >= 5_000 && seconds > 0 && loads.length > 0)) {
  throw new RangeError("Cannot measure: It takes 5,000 keys, some time, and a filter that matches");
}

const memoryBytes = Number(flags["memory-mib"]) * MIB;
const probePorts: number[] = [];
await using cluster = await Cluster.start(["--memory-bytes", `${memoryBytes}`], {
  runtimeFlagsOf: (port) => {
    probePorts.push(port);
    const probe = new URL("./isolation/turn_probe.ts", import.meta.url);
    return ["--allow-all", `--preload=${probe}?port=${port}`];
  },
});
const store = new Store((await cluster.leader()).url);
await store.fill(keys);
const pids = cluster.nodes.map(({ pid }) => pid!);
await using writer = new Writer({ urls: cluster.urls, pids, token: store.token });
const total = { elections: 0, longestMs: 0, slow: 0, missed: 0, storeBytes: 0, aboveBound: 0 };
const HEADINGS =
  "  writes  median longest running  queued    turn elections  peak   bound    answers";
console.log("load".padEnd(48) + HEADINGS);
for (const { name, expected, prepare, isOnce, isAtomic, clients } of loads) {
  const senders = await prepare(store);
  const term = await store.settle(cluster.urls);
  total.storeBytes = Math.max(total.storeBytes, await store.usedBytes());
  await takeLongestTurnMs();
  await writer.begin();
  const answers = await sendFor(senders, { store, clients, seconds: isOnce ? 0 : seconds });
  const { count, medianMs, longestMs, threads, failures } = await writer.end();
  const turnMs = await takeLongestTurnMs();
  const elections = await store.settle(cluster.urls) - term;
  total.storeBytes = Math.max(total.storeBytes, await store.usedBytes());
  const peak = Math.max(...pids.map(peakBytesOf)) / MIB;
  // The store is far below its quota, so the bound is that of a quota which it fills to a third.
  const bound = residentBytesMaxOf(3 * total.storeBytes, allowanceWithin(memoryBytes)) / MIB;
  if (peak > bound) total.aboveBound++;
  if (longestMs >= WAIT_MS_MAX) total.slow++;
  const isHeldUp = longestMs >= WAIT_MS_MAX && turnMs > TURN_MS_MAX;
  const isMet = elections === 0 && peak <= bound && failures === 0 && (!isHeldUp || isAtomic) &&
    answers.keys().every((code) => expected.test(code));
  total.elections += elections;
  total.longestMs = Math.max(total.longestMs, longestMs);
  if (!isMet) total.missed++;
  const { runningMs, queuedMs } = threads;
  const figures = [count, medianMs, longestMs, runningMs, queuedMs, turnMs, elections, peak, bound]
    .map((each) => each.toFixed().padStart(8));
  const notes = [...answers].map(([code, times]) => `${times} ${code}`);
  if (failures > 0) notes.push(`${failures} writes failed`);
  console.log(
    `${name.padEnd(48)}${figures.join("")}    ${notes.join(", ")}${isMet ? "" : "  MISSED"}`,
  );
}
console.log(
  `${loads.length} loads, ${total.missed} missed: ${total.elections} elections, ` +
    `${total.aboveBound} above the bound of memory, ` +
    `${total.slow} with a wait of ${WAIT_MS_MAX} ms, longest wait ${total.longestMs.toFixed()} ms`,
);
Deno.exitCode = total.missed > 0 ? 1 : 0;

/** Returns the longest turn of any node since the last call. */
async function takeLongestTurnMs(): Promise<number> {
  const turnsMs = await Promise.all(
    probePorts.map(async (port) => await (await fetch(`http://127.0.0.1:${port}`)).json()),
  );
  return Math.max(...turnsMs);
}

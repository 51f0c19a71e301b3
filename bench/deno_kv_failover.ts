// Measures how long a killed leader pauses a program that increments a counter:
// `deno task bench failover [KILLS]`. The pause of a kill is the longest
// write from then until twenty more have ended.

/// <reference lib="deno.unstable" />

import { setTimeout } from "node:timers/promises";
import { openKv } from "@raftkv/denokv";
import { openRemote } from "../tests/support/harness/protocols/open_deno_kv.ts";
import { startProxy } from "../tests/support/harness/processes/proxy_process.ts";
import { Cluster } from "../tests/support/harness/processes/cluster.ts";
import type { ServedNode } from "../tests/support/harness/processes/served_node.ts";
import { until } from "../tests/support/harness/until.ts";
import { exitIfHelpIsWanted } from "./help.ts";

exitIfHelpIsWanted(import.meta);

const WRITES_AFTER_KILL = 20;
/** The time of writes before a kill, in which a restarted node connects to all others. */
const WARM_UP_MS = 1_000;

const kills = Number(Deno.args[0] ?? 20);
if (!Number.isInteger(kills) || kills < 1) {
  console.error("Usage: deno task bench failover [KILLS]");
  Deno.exit(2);
}

await using cluster = await Cluster.start();
await using proxy = await startProxy(cluster.urls);

const WAYS: Readonly<Record<string, (leader: ServedNode) => Promise<Deno.Kv>>> = {
  "Deno.openKv, through the proxy": () => openRemote(proxy.url),
  "Deno.openKv, at a follower": (leader) =>
    openRemote(cluster.urls.find((url) => url !== leader.url)!),
  "@raftkv/denokv": () => openKv({ endpoints: cluster.urls }),
};

for (const [name, open] of Object.entries(WAYS)) {
  const rounds: Round[] = [];
  while (rounds.length < kills) {
    const leader = await cluster.leader();
    using kv = await open(leader);
    rounds.push(await measure(kv, leader));
    leader.start();
    await cluster.settled();
  }
  const pauses = rounds.map(({ pauseMs }) => Math.round(pauseMs)).sort((a, b) => a - b);
  const total = (field: keyof Round) => rounds.reduce((sum, round) => sum + round[field], 0);
  console.log(
    `${name.padEnd(31)} median ${pauses[kills >> 1]} ms, longest ${pauses.at(-1)} ms; ` +
      `${kills} kills, ${total("errors")} errors, ${total("miscounted")} miscounted`,
  );
}

interface Round {
  readonly pauseMs: number;
  readonly errors: number;
  /** The difference between the counter and the acknowledged writes. */
  readonly miscounted: number;
}

async function measure(kv: Deno.Kv, leader: ServedNode): Promise<Round> {
  const key = [crypto.randomUUID()];
  let [written, errors, pauseMs, isWriting] = [0, 0, 0, true];
  const writing = (async () => {
    while (isWriting) {
      const startMs = performance.now();
      await kv.atomic().sum(key, 1n).commit().then(() => written++, () => errors++);
      pauseMs = Math.max(pauseMs, performance.now() - startMs);
    }
  })();
  await setTimeout(WARM_UP_MS);
  pauseMs = 0;
  await leader.kill();
  const goal = written + WRITES_AFTER_KILL;
  await until("writes to continue", () => written >= goal).finally(() => isWriting = false);
  await writing;
  return { pauseMs, errors, miscounted: Math.abs(Number((await kv.get(key)).value) - written) };
}

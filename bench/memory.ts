// Compares the peak resident memory of three nodes with the rule of docs/sizing.md, on Linux:
// `deno task bench memory [LOAD...]`. After each load it kills the nodes and starts them again. It fails
// if a node exceeds the rule under the load or in the restart.

import { setTimeout } from "node:timers/promises";
import { connect, KvError, put } from "@raftkv/client";
import { openKv } from "@raftkv/denokv";
import { allowanceWithin, residentBytesMaxOf } from "@raftkv/server/memory";
import { Cluster } from "../tests/support/harness/processes/cluster.ts";
import { burst, overHttp1, overHttp2, overWebSocket } from "./memory_burst.ts";
import { fillWithDocuments, overwriteLargeKey, overwriteSmallKeys } from "./memory_log.ts";
import { peakBytesOf } from "./peak_memory.ts";
import { exitIfHelpIsWanted } from "./help.ts";

exitIfHelpIsWanted(import.meta);

const MIB = 2 ** 20;
const PATIENT = { timeoutMs: 60_000 };

type Step = (cluster: Cluster) => Promise<void>;

/** The flags of the nodes, and the allowance for large requests that the rule then includes. */
interface Size {
  readonly flags: readonly string[];
  readonly allowanceBytes?: number;
}

const QUOTA: Size = { flags: ["--quota-bytes", `${128 * MIB}`] };
const HALF_GIB = sizeForBursts(512 * MIB);
const ONE_GIB = sizeForBursts(1_024 * MIB);

const burstHttp1: Step = (cluster) => burst(cluster, overHttp1);
const burstHttp2: Step = (cluster) => burst(cluster, overHttp2);
const burstWebSocket: Step = (cluster) => burst(cluster, overWebSocket);

const LOADS: Readonly<Record<string, readonly [Size, ...Step[]]>> = {
  expiring: [{ flags: [] }, refresh],
  small: [QUOTA, (cluster) => fillAndInstall(cluster, { valueBytes: 100, keysPerWrite: 128 })],
  large: [QUOTA, (cluster) => fillAndInstall(cluster, { valueBytes: 250_000, keysPerWrite: 1 })],
  "long-log": [QUOTA, overwriteSmallKeys],
  "burst-http1": [HALF_GIB, burstHttp1],
  "burst-http2": [HALF_GIB, burstHttp2],
  "burst-websocket": [HALF_GIB, burstWebSocket],
  "full-burst-http1": [ONE_GIB, fillWithDocuments, burstHttp1],
  "full-burst-http2": [ONE_GIB, fillWithDocuments, burstHttp2],
  "full-burst-websocket": [ONE_GIB, fillWithDocuments, burstWebSocket],
  "full-overwrites": [ONE_GIB, fillWithDocuments, overwriteLargeKey],
  "full-smallest": [HALF_GIB, fillWithDocuments, burstHttp1, overwriteLargeKey],
};

function sizeForBursts(memoryBytes: number): Size {
  const flags = ["--memory-bytes", `${memoryBytes}`];
  return { flags, allowanceBytes: allowanceWithin(memoryBytes) };
}

/** Writes 100,000 expiring keys of 100 bytes every 30 seconds, for ten minutes. */
async function refresh({ urls }: Cluster): Promise<void> {
  using kv = await openKv({ endpoints: urls, ...PATIENT });
  const startMs = performance.now();
  for (let batch = 0; batch < 4_000; batch++) {
    const write = kv.atomic();
    for (let at = 0; at < 500; at++) {
      write.set(["sessions", `${(batch * 500 + at) % 100_000}`], "v".repeat(100), {
        expireIn: 300_000,
      });
    }
    await write.commit();
    await setTimeout(Math.max(0, startMs + (batch + 1) * 150 - performance.now()));
  }
}

/**
 * Fills the store from eight clients. Replaces all keys while a follower is down, so that it installs a
 * full snapshot beside its full store.
 */
async function fillAndInstall(
  cluster: Cluster,
  { valueBytes, keysPerWrite }: { readonly valueBytes: number; readonly keysPerWrite: number },
): Promise<void> {
  await using kv = connect({ endpoints: cluster.urls, ...PATIENT });
  const value = "v".repeat(valueBytes);
  let writes = 0;
  const write = async () => {
    for (;;) {
      const prefix = `${writes >> 4}/${writes++ % 16}/`;
      const puts = Array.from({ length: keysPerWrite }, (_, at) => put(`${prefix}${at}`, value));
      await kv.txn().then(...puts).commit();
    }
  };
  const fill = () =>
    Promise.all(Array.from({ length: 8 }, () =>
      write().catch((error) => {
        if (!(error instanceof KvError) || error.code !== "quota_exceeded") throw error;
      })));
  await fill();
  const leader = await cluster.leader();
  const follower = cluster.nodes.find((node) => node !== leader)!;
  await follower.stop();
  for (let at = 0; at <= writes >> 4; at++) await kv.deleteRange({ prefix: `${at}/` });
  await fill();
  follower.start();
  await cluster.settled();
}

if (!Deno.args.every((name) => Object.hasOwn(LOADS, name))) {
  console.error(`Usage: deno task bench memory [${Object.keys(LOADS).join("] [")}]`);
  Deno.exit(2);
}

for (const name of Deno.args.length > 0 ? Deno.args : Object.keys(LOADS)) {
  const [{ flags, allowanceBytes }, ...steps] = LOADS[name]!;
  await using cluster = await Cluster.start(flags);
  let storeBytes = 0;
  const loading = Array.fromAsync(steps, (step) => step(cluster)).then(() => true);
  for (let isDone = false; !isDone;) {
    isDone = await Promise.race([loading, setTimeout(1_000, false)]);
    const status = await cluster.running[0]!.client.status().catch(() => null);
    storeBytes = Math.max(storeBytes, status?.memory?.usedBytes ?? 0);
  }
  const ruleBytes = residentBytesMaxOf(storeBytes, allowanceBytes);
  const peaks = () => cluster.nodes.map(({ pid }) => peakBytesOf(pid!));
  const running = peaks();
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  for (const node of cluster.nodes) node.start();
  // A linearizable read waits until its node has replayed the log.
  for (const { client } of cluster.nodes) await client.get("any", PATIENT);
  const restarted = peaks();
  console.log(
    `${name}: store ${inMib(storeBytes)}, rule ${inMib(ruleBytes)}, ` +
      `resident ${inMib(...running)}, restart ${inMib(...restarted)}`,
  );
  if (Math.max(...running, ...restarted) > ruleBytes) Deno.exitCode = 1;
}

function inMib(...sizesBytes: readonly number[]): string {
  return `${sizesBytes.map((bytes) => Math.round(bytes / MIB)).join(", ")} MiB`;
}

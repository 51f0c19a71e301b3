// Compares the peak resident memory of three nodes with the rules of docs/sizing.md, on Linux:
// `deno task bench memory [LOAD...]`. After each load it kills the nodes and starts them again, and after a
// storm it also restores a backup. It exits with 1 if a node exceeds the rule for its memory or its disk.
// A node must also stay within the memory that its load gives it, although nothing enforces that limit.

import { setTimeout } from "node:timers/promises";
import { allowanceWithin, diskBytesMaxOf, residentBytesMaxOf } from "@raftkv/server/memory";
import { exitIfHelpIsWanted } from "./help.ts";
import { type Load, LOADS } from "./memory/loads.ts";
import { Site } from "./memory/site.ts";
import { peakBytesOf } from "./peak_memory.ts";

exitIfHelpIsWanted(import.meta);

const MIB = 2 ** 20;

if (!Deno.args.every((name) => Object.hasOwn(LOADS, name))) {
  console.error(`Usage: deno task bench memory [${Object.keys(LOADS).join("] [")}]`);
  Deno.exit(2);
}

for (const name of Deno.args.length > 0 ? Deno.args : Object.keys(LOADS)) {
  if (!await measure(name, LOADS[name]!)) Deno.exitCode = 1;
}

/** Runs a load, prints its figures, and returns whether they are within their bounds. */
async function measure(name: string, load: Load): Promise<boolean> {
  await using site = await new Site(load).launch();
  const { client } = await site.leader();
  const quotaBytes = (await client.status()).memory!.quotaBytes!;
  let storeBytes = 0;
  let diskBytes = 0;
  const loading = Array.fromAsync(load.steps, (step) => step(site)).then(() => true);
  for (let isDone = false; !isDone;) {
    isDone = await Promise.race([loading, setTimeout(1_000, false)]);
    diskBytes = Math.max(diskBytes, site.diskBytes());
    const status = await client.status().catch(() => null);
    storeBytes = Math.max(storeBytes, status?.memory?.usedBytes ?? 0);
  }
  const peaks = () => site.nodes.map(({ pid }) => peakBytesOf(pid!));
  const running = peaks();
  const startMs = performance.now();
  await site.restart();
  const restartSeconds = ((performance.now() - startMs) / 1_000).toFixed(1);
  const restarted = peaks();
  const restored = load.isRestored ? await site.restore().then(peaks) : [];

  const boundBytes = memoryBoundOf(load, quotaBytes);
  const diskBoundBytes = diskBytesMaxOf(storeBytes);
  const isWithin = Math.max(...running, ...restarted, ...restored) <= boundBytes &&
    diskBytes <= diskBoundBytes;
  console.log(
    `${name}: store ${inMib(storeBytes)} of ${inMib(quotaBytes)}, bound ${
      inMib(boundBytes)
    }, resident ${inMib(...running)}, ` +
      `restart ${inMib(...restarted)} in ${restartSeconds} s, ` +
      (load.isRestored ? `restore ${inMib(...restored)}, ` : "") +
      `disk ${inMib(diskBytes)} of ${inMib(diskBoundBytes)}${isWithin ? "" : ": EXCEEDED"}`,
  );
  return isWithin;
}

function memoryBoundOf(load: Load, quotaBytes: number): number {
  const memoryBytes = (load.memoryMiB ?? Infinity) * MIB;
  if (load.isApp) return memoryBytes;
  const allowanceBytes = load.hasBursts ? allowanceWithin(memoryBytes) : undefined;
  return Math.min(residentBytesMaxOf(quotaBytes, allowanceBytes), memoryBytes);
}

function inMib(...sizesBytes: readonly number[]): string {
  return `${sizesBytes.map((bytes) => Math.round(bytes / MIB)).join(", ")} MiB`;
}

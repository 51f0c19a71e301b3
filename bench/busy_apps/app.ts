// An app that embeds a member. Each line of standard input is a `Load`, for which it prints a `Measured`.
//
//   deno run -A bench/busy_apps/app.ts thread|worker OPTIONS_AS_JSON

import process from "node:process";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { startMember } from "@raftkv/embed/member";

/** Handlers of this duration, for this long. */
export interface Load {
  readonly handlerMs: number;
  readonly seconds: number;
}

/** The result of a load. */
export interface Measured {
  readonly latenciesMs: readonly number[];
  readonly residentBytes: number;
}

/** The share of the time in which handlers block the thread. */
const BLOCKED_SHARE = 0.3;
/** The mean pause between two measurements. */
const PAUSE_MS = 30;

const [place, json = ""] = Deno.args;
const options = {
  ...JSON.parse(json),
  secret: "the secret of the benchmark",
  rootToken: "the-token-of-the-benchmark",
};
const kv = place === "worker"
  ? (await startMember({ ...options, onEvent() {} })).kv
  : await (await import("@raftkv/raftkv")).RaftKV.open(options);
await kv.put(options.id, 0);
for await (const line of createInterface({ input: process.stdin })) {
  console.log(JSON.stringify(await run(JSON.parse(line))));
}
Deno.exit();

async function run({ handlerMs, seconds }: Load): Promise<Measured> {
  const endMs = performance.now() + 1_000 * seconds;
  const repeat = async (meanPauseMs: number, act: () => unknown) => {
    do {
      await act();
      await sleep(2 * meanPauseMs * Math.random());
    } while (performance.now() < endMs);
  };
  // This blocks like rendering does, but leaves the cores to the other processes.
  const handle = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, handlerMs);
  const latenciesMs: number[] = [];
  await Promise.all([
    handlerMs > 0 && repeat(handlerMs / BLOCKED_SHARE - handlerMs, handle),
    repeat(PAUSE_MS, async () => {
      const startMs = performance.now();
      await kv.get(options.id);
      await kv.put(options.id, startMs);
      latenciesMs.push(performance.now() - startMs);
    }),
  ]);
  return { latenciesMs, residentBytes: Deno.memoryUsage().rss };
}

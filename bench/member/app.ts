// An app with a sole member in its working directory. Each line of standard input is a `Run`, for which
// it prints a `Measured`.

import process from "node:process";
import { createInterface } from "node:readline";
import { startMember } from "@raftkv/embed/member";
import { KEYS, LOADS } from "./loads.ts";

/** One of `LOADS` for this long, and at least once on each key. */
export interface Run {
  readonly load: string;
  readonly seconds: number;
}

/** The result of a run. */
export interface Measured {
  /** The CPU time of all threads for one call. */
  readonly microseconds: number;
  readonly residentMiB: number;
}

// The history fills this quota at once, so the memory does not depend on the speed.
const options = { directory: "data", listen: "127.0.0.1:0", quotaBytes: 2 ** 26, onEvent() {} };
await using member = await startMember(options);
const store = { kv: member.kv, db: await member.openKv() };
for await (const line of createInterface({ input: process.stdin })) {
  console.log(JSON.stringify(await run(JSON.parse(line))));
}

async function run({ load, seconds }: Run): Promise<Measured> {
  const [callers, call] = LOADS[load]!;
  const [endMs, before] = [performance.now() + 1_000 * seconds, process.cpuUsage()];
  let calls = 0;
  await Promise.all(Array.from({ length: callers }, async () => {
    while (calls < KEYS || performance.now() < endMs) await call(store, calls++ % KEYS);
  }));
  const { user, system } = process.cpuUsage(before);
  return { microseconds: (user + system) / calls, residentMiB: Deno.memoryUsage().rss / 2 ** 20 };
}

// An app with a sole member in its working directory. It prints its `Figures` as JSON.
//
//   deno run -A bench/member/app.ts SECONDS_OF_EACH_LOAD

import process from "node:process";
import { startMember } from "@raftkv/embed/member";

/** The CPU time of both threads for each kind of call, in microseconds, and then the memory in MiB. */
export type Figures = Readonly<Record<string, number>>;

const KEYS = 100;
const [SMALL, LARGE] = [256, 60_000].map((length) => "x".repeat(length));

await using member = await startMember({ directory: "data", listen: "127.0.0.1:0", onEvent() {} });
const { kv } = member;
const db = await member.openKv();

type Call = (key: number) => Promise<unknown>;

const LOADS: readonly [name: string, callers: number, call: Call][] = [
  ["Get, 1 caller", 1, (key) => kv.get(`small/${key}`)],
  ["Deno KV get, 1 caller", 1, (key) => db.get(["small", key])],
  ["Get, 64 callers", 64, (key) => kv.get(`small/${key}`)],
  ["Deno KV get, 64 callers", 64, (key) => db.get(["small", key])],
  ["Get of 60 KB, 4 callers", 4, (key) => kv.get(`large/${key}`)],
  ["Deno KV get of 60 KB, 4 callers", 4, (key) => db.get(["large", key])],
  ["Put, 64 callers", 64, (key) => kv.put(`small/${key}`, SMALL!)],
  ["Deno KV set, 64 callers", 64, (key) => db.set(["small", key], SMALL)],
];

/** These fill the history, so that the memory would then depend on their speed. */
const LAST_LOADS: typeof LOADS = [
  ["Put of 60 KB, 4 callers", 4, (key) => kv.put(`large/${key}`, LARGE!)],
  ["Deno KV set of 60 KB, 4 callers", 4, (key) => db.set(["large", key], LARGE)],
];

for (let key = 0; key < KEYS; key++) {
  await Promise.all([kv.put(`small/${key}`, SMALL!), db.set(["small", key], SMALL)]);
  await Promise.all([kv.put(`large/${key}`, LARGE!), db.set(["large", key], LARGE)]);
}
const figures = await measureAll(LOADS);
const memoryMiB = Deno.memoryUsage().rss / 2 ** 20;
console.log(JSON.stringify({ ...figures, ...await measureAll(LAST_LOADS), Memory: memoryMiB }));

async function measureAll(loads: typeof LOADS): Promise<Figures> {
  const figures: Record<string, number> = {};
  for (const [name, callers, call] of loads) {
    // The first run warms up the compiler.
    await microsecondsOfCall(callers, call);
    figures[name] = await microsecondsOfCall(callers, call);
  }
  return figures;
}

async function microsecondsOfCall(callers: number, call: Call): Promise<number> {
  const [endMs, before] = [performance.now() + 1_000 * Number(Deno.args[0]), process.cpuUsage()];
  let calls = 0;
  await Promise.all(Array.from({ length: callers }, async () => {
    do await call(calls++ % KEYS); while (performance.now() < endMs);
  }));
  const { user, system } = process.cpuUsage(before);
  return (user + system) / calls;
}

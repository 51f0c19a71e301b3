// The rules by which responses get windows, wait for them, and are evicted.

import { assert, assertEquals } from "@std/assert";
import { setImmediate } from "node:timers/promises";
import { ByteBudget } from "../../../server/flow/byte_budget.ts";
import {
  RESPONSE_MEMORY_WAIT_SECONDS_MAX,
  type ResponseMemoryGrant,
  type ResponseMemoryRequest,
  SLOW_CLIENT_GRACE_SECONDS,
} from "../../../server/flow/response_windows.ts";
import type { PinnedMemory } from "../../../server/flow/pins.ts";
import { hasNoWindows } from "./take_windows.ts";
import { ManualClock } from "../../support/host.ts";

/** Windows of 100 bytes in all, and a trace of what happens to the responses that ask for one. */
function subject() {
  const clock = new ManualClock();
  const budget = new ByteBudget(100, clock);
  const windows = new Map<string, ResponseMemoryGrant>();
  const trace: string[] = [];
  const ask = (name: string, sizeBytes: number, more: Partial<ResponseMemoryRequest> = {}) => {
    const onEvicted = () => trace.push(`${name} evicted`);
    budget.responses.acquire({ sizeBytes, onEvicted, ...more }).then(
      (window) => windows.set(name, window) && trace.push(name),
      (thrown) => trace.push(`${name} ${thrown.code ?? thrown.message}`),
    );
  };
  const news = async () => {
    await setImmediate();
    return trace.splice(0);
  };
  return { clock, budget, windows, ask, news };
}

Deno.test("large responses leave buffer memory for small ones, and do not use the budget for requests", async () => {
  const { clock, budget, windows, ask, news } = subject();
  for (const name of ["a", "b", "c"]) ask(name, 1e9);
  ask("small", 10);
  assertEquals(await news(), ["a", "b", "small"]);
  assert(budget.maybeTake(100));
  windows.get("a")!.release();
  assertEquals(await news(), ["c"]);
  for (const window of windows.values()) window.release();
  assert(hasNoWindows(budget));
  assertEquals(clock.timerCount, 0);
});

Deno.test("one connection's responses get at most a third of the buffer memory, unless a response may overdraw", async () => {
  const { ask, news } = subject();
  const connection = {};
  for (const name of ["a", "b", "c", "d"]) ask(name, 10, { connection });
  ask("other", 10);
  ask("write", 10, { connection, overdraws: true });
  assertEquals(await news(), ["a", "b", "c", "other", "write"]);
});

Deno.test("a stalled response is evicted only if that admits a waiting one, and the newest waiter is admitted first", async () => {
  const { clock, windows, ask, news } = subject();
  for (const name of ["large", "slow"]) ask(name, 25);
  ask("small", 1);
  ask("older", 25);
  ask("newer", 25);
  await news();
  windows.get("small")!.onBlocked();
  clock.advance(20_000);
  windows.get("slow")!.onBlocked();
  windows.get("large")!.onBlocked();
  clock.advance(1_000 * SLOW_CLIENT_GRACE_SECONDS);
  assertEquals(await news(), []);
  windows.get("slow")!.onTaken();
  windows.get("slow")!.onBlocked();
  clock.advance(1_000);
  assertEquals(await news(), ["large evicted", "newer"]);
});

Deno.test("stalled responses are not evicted while they hold little memory; otherwise the longest stalled is evicted", async () => {
  const { clock, windows, ask, news } = subject();
  for (const name of ["backup", "frozen"]) ask(name, 10);
  for (let count = 0; count < 12; count++) ask("fast", 10);
  await news();
  windows.get("backup")!.onBlocked();
  clock.advance(20_000);
  assertEquals(await news(), []);
  windows.get("backup")!.onTaken();
  windows.get("frozen")!.onBlocked();
  clock.advance(1_000);
  windows.get("backup")!.onBlocked();
  clock.advance(20_000);
  assertEquals(await news(), ["frozen evicted", "fast"]);
});

const STATE: PinnedMemory = { kind: "state", sizeBytes: 1_000 };
const values = (sizeBytes: number): PinnedMemory => ({ kind: "values", sizeBytes });

const PINS: Record<string, readonly [pins: PinnedMemory[], evicted: number[]]> = {
  "two backups of a program's state are kept": [[STATE, STATE], []],
  "a third backup of a program's state evicts the oldest": [[STATE, STATE, STATE], [0]],
  "values returned by writes count toward the limit": [[60, 30, 20].map(values), [0]],
};

for (const [rule, [pins, evicted]] of Object.entries(PINS)) {
  Deno.test(`memory pinned by slow responses: ${rule}`, async () => {
    const { clock, ask, news } = subject();
    for (const [at, pin] of pins.entries()) ask(`${at}`, 1, { pin });
    clock.advance(1_000 * SLOW_CLIENT_GRACE_SECONDS);
    assertEquals(await news(), Object.keys(pins));
    clock.advance(1_000);
    assertEquals(await news(), evicted.map((at) => `${at} evicted`));
    assertEquals(clock.timerCount, 0);
  });
}

Deno.test("waiting for response buffer memory ends on timeout or when the call is aborted", async () => {
  const { clock, ask, news } = subject();
  const call = new AbortController();
  for (const name of ["a", "b", "patient"]) ask(name, 50);
  ask("hurried", 50, { waitMsMax: 2_000 });
  ask("left", 50, { call });
  await news();
  call.abort(new Error("canceled"));
  clock.advance(2_000);
  assertEquals((await news()).sort(), ["hurried timeout", "left canceled"]);
  clock.advance(1_000 * RESPONSE_MEMORY_WAIT_SECONDS_MAX - 2_000);
  assertEquals([await news(), clock.timerCount], [["patient timeout"], 0]);
});

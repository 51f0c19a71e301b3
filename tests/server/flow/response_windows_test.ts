// Large responses hold a part of the allowance until they are sent, and the others wait for it.

import { assert, assertEquals } from "@std/assert";
import { setImmediate } from "node:timers/promises";
import { ByteBudget } from "../../../server/flow/byte_budget.ts";
import {
  BLOCKED_SECONDS_MAX,
  type Room,
  ROOM_WAIT_SECONDS_MAX,
  type RoomRequest,
} from "../../../server/flow/response_windows.ts";
import { ManualClock } from "../../support/host.ts";

/** A room of 100 bytes, and a trace of what happens to the responses that ask for it. */
function subject() {
  const clock = new ManualClock();
  const budget = new ByteBudget(300, clock);
  const rooms = new Map<string, Room>();
  const trace: string[] = [];
  const ask = (name: string, sizeBytes: number, more: Partial<RoomRequest> = {}) => {
    const onEvicted = () => trace.push(`${name} evicted`);
    budget.responses.acquire({ sizeBytes, onEvicted, ...more }).then(
      (room) => rooms.set(name, room) && trace.push(name),
      (thrown) => trace.push(`${name} ${thrown.code ?? thrown.message}`),
    );
  };
  const news = async () => {
    await setImmediate();
    return trace.splice(0);
  };
  return { clock, budget, rooms, ask, news };
}

Deno.test("responses get room in their order, and it counts against the budget", async () => {
  const { clock, budget, rooms, ask, news } = subject();
  for (const [name, sizeBytes] of Object.entries({ a: 40, b: 40, c: 40, d: 1 })) {
    ask(name, sizeBytes);
  }
  assertEquals([await news(), budget.maybeTake(221)], [["a", "b"], false]);
  assertEquals(budget.responses.maybeAcquire({ sizeBytes: 1, onEvicted() {} }), null);
  rooms.get("a")!.release();
  assertEquals(await news(), ["c", "d"]);
  for (const room of rooms.values()) room.release();
  assertEquals([budget.maybeTake(300), budget.maybeTake(1), clock.timerCount], [true, false, 0]);
});

Deno.test("one connection gets half of the room, however large its responses are", async () => {
  const { budget, ask, news } = subject();
  const connection = {};
  for (const name of ["a", "b"]) ask(name, 1e9, { connection });
  ask("other", 1e9);
  assertEquals(await news(), ["a", "other"]);
  // Large requests are read while half of the budget is free.
  assert(budget.maybeTake(150));
});

Deno.test("a client that takes nothing is evicted, but only while another response waits", async () => {
  const { clock, rooms, ask, news } = subject();
  for (const name of ["stalled", "slow"]) ask(name, 50);
  await news();
  for (const room of rooms.values()) room.onBlocked();
  clock.advance(3_600_000);
  ask("next", 50);
  ask("last", 50);
  clock.advance(1_000 * BLOCKED_SECONDS_MAX);
  assertEquals(await news(), []);
  rooms.get("slow")!.onTaken();
  rooms.get("slow")!.onBlocked();
  clock.advance(1_000);
  assertEquals(await news(), ["stalled evicted", "next"]);
});

Deno.test("a wait for room ends in time, and with its call", async () => {
  const { clock, ask, news } = subject();
  const call = new AbortController();
  for (const name of ["a", "b", "patient"]) ask(name, 50);
  ask("hurried", 50, { waitMsMax: 2_000 });
  ask("left", 50, { call });
  await news();
  call.abort(new Error("canceled"));
  clock.advance(2_000);
  assertEquals((await news()).sort(), ["hurried timeout", "left canceled"]);
  clock.advance(1_000 * ROOM_WAIT_SECONDS_MAX - 2_000);
  assertEquals([await news(), clock.timerCount], [["patient timeout"], 0]);
});

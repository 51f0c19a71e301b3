// Large frames are read by slices: what comes after one keeps its place, and waits within bounds.

import { assert, assertEquals } from "@std/assert";
import { IncomingFrames, type IncomingFramesOptions } from "../../../server/websocket/incoming.ts";
import { WEBSOCKET_LIMITS } from "../../../server/websocket/limits.ts";
import { connect, resultOf, withNode } from "../ws_client.ts";
import { ManualClock } from "../../support/host.ts";
import { until } from "../../support/harness/until.ts";
import { BUDGET_WAIT_MS_MAX, ByteBudget } from "../../../server/flow/byte_budget.ts";
import { systemHost } from "../../../server/host/system_host.ts";
import { BUDGET_BYTES_MAX } from "../../../server/config/memory_limits.ts";

const LARGE = `[${"1,".repeat(400_000)}1]`;

/** Frames of which a call within a call for each would be more than fits on a stack. */
const FLOOD = 10_000;

Deno.test("small frames are processed in order behind large ones", () =>
  withNode(async ({ url, service }) => {
    await using client = await connect(url);
    client.send(`{"id":1,"op":"put","key":"large","value":${LARGE}}`);
    client.send('{"id":2,"op":"put","key":"small","value":1}');
    client.send(`{"id":3,"op":"put","key":"large","value":${LARGE.slice(0, -1)}}`);
    client.send('{"id":4,"op":"put","key":"small","value":2}');
    const answers = [await client.next(), await client.next(), await client.next()];
    const last = await client.next();
    assertEquals(resultOf(answers[0]!).revision, 2);
    assertEquals(resultOf(answers[1]!).revision, 3);
    assertEquals([answers[2]?.id, answers[2]?.error.code], [null, "invalid_json"]);
    assertEquals(resultOf(last).revision, 4);
    assertEquals(service.proposals.length, 3);
  }));

Deno.test("an oversized request in a batch is rejected under its own id, while the other request succeeds", () =>
  withNode(async ({ url, service }) => {
    await using client = await connect(url);
    const many = `[${"{},".repeat(5_000)}{}]`;
    client.send(
      `[{"id":1,"op":"txn","success":${many}},{"id":2,"op":"put","key":"a","value":${many}}]`,
    );
    const [first, second] = [await client.next(), await client.next()];
    assertEquals([first?.id, first?.error.code], [1, "too_many_operations"]);
    assertEquals([second?.id, resultOf(second).key], [2, "a"]);
    client.send(`{"id":3,"op":"put","key":"a","value":1,"x":${many}}`);
    const third = await client.next();
    assertEquals([third?.id, third?.error.code], [3, "invalid_body"]);
    assertEquals(service.proposals.length, 1);
  }));

Deno.test("many concurrent large writes each get a response, and the socket stays open", () =>
  withNode(async ({ url }) => {
    await using client = await connect(url);
    const ids = Array.from({ length: 12 }, (_, at) => at + 1);
    for (const id of ids) client.send(`{"id":${id},"op":"put","key":"a","value":${LARGE}}`);
    const answered: unknown[] = [];
    for (const _ of ids) answered.push((await client.next())?.id);
    assertEquals(answered.toSorted((a, b) => Number(a) - Number(b)), ids);
  }, { limits: { ...WEBSOCKET_LIMITS, requestBytesMax: 4_000_000 } }));

Deno.test("large frames sent faster than the node parses them all get responses, in order", () =>
  withNode(async ({ url }) => {
    await using client = await connect(url);
    for (let id = 0; id < 8; id++) {
      client.send(`{"id":${id},"op":"put","key":"a","value":${LARGE}}`);
    }
    for (let id = 0; id < 8; id++) assertEquals((await client.next()).id, id);
  }, { limits: { ...WEBSOCKET_LIMITS, requestBytesMax: 1_000_000 } }));

Deno.test("a large frame beyond the memory budget closes its socket with 1013, and small requests still work", () =>
  withNode(async ({ url, service }) => {
    service.budget = new ByteBudget(LARGE.length, systemHost.clock);
    await using client = await connect(url);
    client.send(`{"id":1,"op":"put","key":"a","value":${LARGE}}`);
    assertEquals((await client.closed).code, 1013);
    assert(service.budget.maybeTake(LARGE.length));
    await using next = await connect(url);
    resultOf(await next.ask({ op: "put", key: "a", value: 1 }));
  }));

function incomingWith(options: Partial<IncomingFramesOptions>): IncomingFrames {
  const handlers = {
    onMessage: () => {},
    onUnreadable: () => {},
    onOverloaded: () => {},
    onDrained: () => {},
  };
  return new IncomingFrames({
    host: systemHost,
    budget: new ByteBudget(BUDGET_BYTES_MAX, systemHost.clock),
    frameMessagesMax: 1_024,
    ...handlers,
    ...options,
  });
}

Deno.test("Incoming.end drops queued frames and releases their memory budget", async () => {
  const read: unknown[] = [];
  const budget = new ByteBudget(1_000_000, systemHost.clock);
  const incoming = incomingWith({ budget, onMessage: (message) => read.push(message) });
  for (const frame of ["1", `{"value":${LARGE}}`, "2"]) incoming.push(frame);
  assert(incoming.waitingUnits > 0);
  incoming.end();
  await systemHost.scheduler.pause();
  assertEquals([read, incoming.waitingUnits], [[1], 0]);
  assertEquals([budget.maybeTake(1_000_000), budget.maybeTake(1)], [true, false]);
});

Deno.test("a large frame waits for memory budget, and later frames keep their order", async () => {
  const read: unknown[] = [];
  const clock = new ManualClock();
  const budget = new ByteBudget(4 * LARGE.length, clock);
  const incoming = incomingWith({ budget, onMessage: (message) => read.push(message) });
  budget.take(budget.sizeBytes);
  for (const frame of ["1", `[2${" ".repeat(LARGE.length)}]`, "3"]) incoming.push(frame);
  await systemHost.scheduler.pause();
  assertEquals(read, [1]);
  budget.release(budget.sizeBytes);
  await until("all frames to be read", () => incoming.waitingUnits === 0);
  assertEquals([read, budget.maybeTake(budget.sizeBytes), clock.timerCount], [[1, 2, 3], true, 0]);
});

for (const outcome of ["gets its memory", "has waited too long"]) {
  Deno.test(`a queued frame that ${outcome} after its client disconnected is dropped and leaks no budget`, async () => {
    const clock = new ManualClock();
    const budget = new ByteBudget(4 * LARGE.length, clock);
    const read: unknown[] = [];
    const incoming = incomingWith({ budget, onMessage: (message) => read.push(message) });
    budget.take(budget.sizeBytes);
    for (const frame of [LARGE, "1", LARGE]) incoming.push(frame);
    incoming.end();
    if (outcome === "has waited too long") clock.advance(BUDGET_WAIT_MS_MAX);
    budget.release(budget.sizeBytes);
    await systemHost.scheduler.pause();
    assertEquals([read, budget.maybeTake(budget.sizeBytes)], [[], true]);
  });
}

Deno.test("empty frames count toward the size of the incoming queue", () => {
  const incoming = incomingWith({});
  incoming.push(`{"value":${LARGE}}`);
  const before = incoming.waitingUnits;
  for (let left = 0; left < 100; left++) incoming.push("");
  assert(incoming.waitingUnits - before >= 100 * 64);
  incoming.end();
});

Deno.test("10,000 small frames queued behind a large one are all processed", async () => {
  let count = 0;
  const { promise, resolve } = Promise.withResolvers<void>();
  const incoming = incomingWith({ onMessage: () => count++, onDrained: resolve });
  incoming.push(`{"value":${LARGE}}`);
  for (let left = 0; left < FLOOD; left++) incoming.push("{}");
  await promise;
  assertEquals([count, incoming.waitingUnits], [FLOOD + 1, 0]);
});

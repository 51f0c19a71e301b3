// Messages with ids, and the errors with which a handler steers its retry.

import { assert, assertEquals, assertRejects, assertThrows } from "@std/assert";
import { type DenoKv, RetryAfterError, UnrecoverableError } from "@raftkv/denokv";
import { drain, listen } from "../../support/client/failed_messages.ts";
import { until } from "../../support/harness/until.ts";
import { heavy } from "../../support/heavy.ts";
import { WITHOUT_SOCKETS } from "./transports.ts";

const HOUR_MS = 3_600_000;
const open = () => WITHOUT_SOCKETS.openStore({ timeoutMs: 60_000 });
const numbers = (length: number) => Array.from({ length }, (_, at) => at);
const delayed = (kv: DenoKv) => Array.fromAsync(kv.delayedMessages());
/** Returns the folders of the queue's keys, without its signal. */
const folders = async (kv: DenoKv) =>
  (await Array.fromAsync(kv.keys({ prefix: ["raftkv:queue"] }), ({ key }) => key[1]))
    .filter((folder) => folder !== "signal");

Deno.test(
  "clients that replace one id at once leave one message, in the folders for ids",
  heavy,
  async () => {
    await using kv = await open();
    await using other = await WITHOUT_SOCKETS.openClient(kv);
    await Promise.all(
      [kv, other].flatMap((each) =>
        numbers(15).map((at) => each.enqueue(at, { messageId: "a", delay: HOUR_MS + 1_000 * at }))
      ),
    );
    assertEquals((await delayed(kv)).map(({ value, messageId }) => [value, messageId]), [[
      14,
      "a",
    ]]);
    assertEquals(await folders(kv), ["delayed+ids", "ids"]);
  },
);

Deno.test("calls that are not awaited keep their order on an id and on the keys beside it", async () => {
  await using store = await open();
  await using remote = await WITHOUT_SOCKETS.openClient(store);
  for (const kv of [store, remote]) {
    const write = (value: number) =>
      kv.atomic().set(["k"], value).enqueue(value, { messageId: "a", delay: HOUR_MS }).commit();
    const calls = [write(1), write(2), kv.set(["k"], 3), kv.cancelMessage("a")];
    assertEquals((await kv.get(["k"])).value, 3);
    await Promise.all(calls);
    assertEquals(await folders(kv), []);
  }
});

Deno.test("the last change of an id in one write counts, and each queue has its own ids", async () => {
  await using kv = await open();
  await kv.atomic()
    .enqueue(1, { messageId: "a" }).enqueue(2, { messageId: "a" })
    .enqueue(3, { messageId: "b" }).cancelMessage("b")
    .enqueue(4, { messageId: "a", queue: "other" })
    .commit();
  assertEquals([await drain(kv), await drain(kv, "other")], [[2], [4]]);
});

Deno.test("the replacement of a running message waits for its end, and that message is not retried", async () => {
  await using kv = await open();
  const [finish, runs] = [Promise.withResolvers<void>(), [] as unknown[]];
  await using _ = listen(kv, (value) => (runs.push(value), value === "first" && finish.promise));
  await kv.enqueue("first", { messageId: "a", repeatMs: 1, backoffSchedule: [0] });
  await until("the first run", () => runs.length > 0);
  await kv.cancelMessage("a");
  for (const value of ["second", "third"]) await kv.enqueue(value, { messageId: "a" });
  await kv.enqueue("marker");
  await until("the marker", () => runs.length > 1);
  finish.reject(new Error("Too late"));
  await until("an empty queue", async () => (await folders(kv)).length === 0);
  assertEquals(runs, ["first", "marker", "third"]);
});

Deno.test("a running message still repeats after its record was written again, as by a rollback", async () => {
  await using kv = await open();
  let runs = 0;
  await kv.enqueue("check", { messageId: "a", repeatMs: 1 });
  await using _ = listen(kv, async () => {
    const { key, value } = await kv.get(["raftkv:queue", "ids", "a"]);
    await kv.set(key, value);
    runs++;
  });
  await until("the repetition", () => runs > 1);
});

Deno.test("a repeating message keeps its rhythm through retries, and only its last error", async () => {
  await using kv = await open();
  await kv.enqueue("check", {
    messageId: "a",
    repeatMs: HOUR_MS,
    backoffSchedule: [5],
    delay: 600_000,
  });
  await kv.runDelayed({ all: true });
  const { readySince } = await kv.queueStats();
  await using _ = listen(kv, (_, { attempt }) => Promise.reject(new Error(`Attempt ${attempt}`)));
  await until("the repetition", async () => (await delayed(kv))[0]?.attempts === 0);
  const [{ dueAt, error, repeatMs }] = await delayed(kv) as [never];
  assertEquals([dueAt - Number(readySince), error, repeatMs], [
    HOUR_MS,
    "Error: Attempt 2",
    HOUR_MS,
  ]);
  assertEquals([(await kv.queueStats()).failed, await kv.discardDelayed({ all: true })], [0, 1]);
  await until("an empty queue", async () => (await folders(kv)).length === 0);
});

Deno.test("a handler chooses the pause before its retry, or fails for good and frees its id", async () => {
  await using kv = await open();
  await using _ = listen(kv, (job) => {
    throw job === "later" ? new RetryAfterError(HOUR_MS) : new UnrecoverableError("No such user");
  });
  const startMs = Date.now();
  await kv.atomic().enqueue("later").enqueue("never", { messageId: "a" }).commit();
  await until("both results", async () => `${await folders(kv)}` === "delayed,failed");
  const [[later], [never]] = [await delayed(kv), await Array.fromAsync(kv.failedMessages())];
  assert(later!.dueAt.getTime() >= startMs + HOUR_MS);
  assertEquals([later!.attempts, never!.attempts, never!.error], [
    1,
    1,
    "UnrecoverableError: No such user",
  ]);
  assertThrows(() => new RetryAfterError(NaN), TypeError, "received NaN");
});

Deno.test(
  "a write takes 100 ids of 256 characters, and mistakes change nothing",
  heavy,
  async () => {
    await using kv = await open();
    const writeOf = (count: number) =>
      numbers(count).reduce(
        (write, at) => write.enqueue(at, { messageId: `${at}`.padEnd(256, " €"), delay: HOUR_MS }),
        kv.atomic(),
      );
    await writeOf(100).commit();
    const mistakes = [
      () => writeOf(101).commit(),
      ...["", "x".repeat(257), "\ud800", 7, null].map((id) => () =>
        kv.enqueue(1, { messageId: id as string })
      ),
      ...[0, 0.5, "1", 31 * 24 * HOUR_MS].map((ms) => () =>
        kv.enqueue(1, { messageId: "a", repeatMs: ms as number })
      ),
      ...[{ repeatMs: 1 }, { messageID: "a" }, { message_id: "a" }, { job_id: "a" }, { repeat: 5 }]
        .map(
          (options) => () => kv.enqueue(1, options as object),
        ),
      () => kv.cancelMessage(undefined as never),
      () => kv.cancelMessage("a", { queu: "b" } as object),
      () => kv.pauseQueue("mail" as never),
      ...[undefined, {}, { key: undefined }, { key: ["users", 1] }, { queue: "a" }, {
        all: true,
        queu: "a",
      }]
        .map((selection) => () => kv.discardDelayed(selection as never)),
      ...[0, NaN, "5"].map((ms) => () => kv.listenQueue(() => {}, { timeoutMs: ms as number })),
    ];
    for (const mistake of mistakes) await assertRejects(mistake, TypeError);
    assertEquals([(await kv.queueStats()).delayed, await kv.runDelayed({ all: true })], [100, 100]);
    assertEquals((await drain(kv)).length, 100);
  },
);

// The calls of `cron` that fail. tests/sim/nodes/schedules_test.ts has those that run.

import { assertEquals, assertRejects, assertThrows } from "@std/assert";
import { type KvCronOptions, KvError, openKv } from "@raftkv/denokv";
import { RaftKV } from "@raftkv/embed";
import { optionsOf, refusal } from "../../support/client/intercepted_client.ts";

Deno.test("a schedule without a permission rejects, and one with a wrong argument throws", async () => {
  await using store = await RaftKV.openKv({ directory: ":memory:", timeoutMs: 600_000 });
  await using denied = await openKv(
    optionsOf(store, { intercept: () => refusal("permission_denied") }),
  );
  await assertRejects(() => denied.cron("job", "* * * * *", () => {}), KvError);
  const mistakes: readonly [string, unknown, KvCronOptions, string][] = [
    ["a job", () => {}, {}, "A name must have"],
    ["job", {}, {}, "must be a function"],
    ["job", () => {}, { timezone: "Europe/Berlin" } as object, 'Unknown option "timezone"'],
    ["job", () => {}, "Europe/Berlin" as never, "must be an object, not a string"],
    ["job", () => {}, { onError: "log" as never }, "onError must be a function"],
    ["job", () => {}, { backoffSchedule: 5 as never }, "expected an array"],
    ["job", () => {}, { leaseMs: 1 }, "leaseMs"],
    ["job", () => {}, { backoffSchedule: [-1] }, "backoffSchedule"],
  ];
  for (const [name, handler, options, reason] of mistakes) {
    assertThrows(
      () => store.cron(name, "* * * * *", handler as () => void, options),
      TypeError,
      reason,
    );
  }
  assertEquals(await store.count({ prefix: ["raftkv:queue"] }), 0);
});

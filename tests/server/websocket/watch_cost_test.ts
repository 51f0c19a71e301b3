// A write costs by the watches that match it. Counted, not timed.

import { assertEquals } from "@std/assert";
import * as fc from "fast-check";
import type { Key } from "@raftkv/core/kv";
import { isKeyInRange } from "../../../server/operations/browse/scan.ts";
import { RangeIndex } from "@raftkv/core/range-index";
import { appUnderTest } from "../app_under_test.ts";
import { systemHost } from "../../../server/host/system_host.ts";
import { turnsUntil, WatchingClient } from "./watching_client.ts";

const VALUE = '{"value":1}';

Deno.test("RangeIndex finds the same ranges as a linear scan", async () => {
  const key = fc.stringMatching(/^[a-c]{0,3}$/).map((text) => text as Key);
  const range = fc.record({ start: key, end: fc.option(key), isDeleted: fc.boolean() });
  await fc.assert(
    fc.property(fc.array(range, { size: "medium" }), fc.array(key), (ranges, keys) => {
      const index = new RangeIndex<number>(Math.random);
      ranges.forEach((each, at) => index.add(at, each));
      ranges.forEach(({ isDeleted }, at) => isDeleted && index.delete(at));
      assertEquals(
        [...index.matching(keys.toSorted(), 3)].flat().sort((a, b) => a - b),
        ranges.flatMap((each, at) =>
          !each.isDeleted && keys.some((key) => isKeyInRange(each, key)) ? at : []
        ),
      );
    }),
  );
});

Deno.test("RangeIndex yields each item once, even if items are deleted between pages", async () => {
  const starts = fc.array(fc.stringMatching(/^[a-c]{0,2}$/), { size: "medium" });
  await fc.assert(fc.property(starts, fc.constantFrom(null, ["d" as Key]), (starts, keys) => {
    const index = new RangeIndex<number>(Math.random);
    starts.forEach((start, at) => index.add(at, { start: start as Key, end: null }));
    const found: number[] = [];
    for (const page of index.matching(keys, 2)) {
      found.push(...page);
      for (const item of page) if (item % 2 === 0) index.delete(item);
    }
    assertEquals(found.sort((a, b) => a - b), [...starts.keys()]);
  }));
});

Deno.test("a write wakes no WebSocket watch of another prefix", async () => {
  const { service, put } = appUnderTest();
  using client = new WatchingClient(service);
  for (let id = 0; id < 100; id++) client.watch(id, { prefix: `${id}/` });
  let woken = 0;
  const maybeSleep = service.events.maybeSleep.bind(service.events);
  service.events.maybeSleep = (watch) => ++woken > 0 && maybeSleep(watch);
  await put("/v1/kv/42/a", VALUE);
  await turnsUntil(() => client.messages.length > 0);
  assertEquals([client.messages.map(({ watch }) => watch), woken], [[42], 1]);
});

Deno.test("an HTTP watch skips revisions of other keys and survives their compaction", async () => {
  const { service: { events }, put, request } = appUnderTest();
  const read: number[] = [];
  const eventsOf = events.history.events.bind(events.history);
  events.history.events = (query) => {
    read.push(query.revision);
    return eventsOf(query);
  };
  const headers = { accept: "application/x-ndjson" };
  const reader = (await request("/v1/watch?prefix=a&bookmark=60s", { headers })).body!.getReader();
  await reader.read();
  const next = reader.read();
  while (events.waitingCount === 0) await systemHost.scheduler.pause();
  for (const key of "bcd") await put(`/v1/kv/${key}`, VALUE);
  await request("/v1/compact", { method: "POST", body: '{"revision":4}' });
  await put("/v1/kv/a", VALUE);
  const { type, revision } = JSON.parse(new TextDecoder().decode((await next).value));
  await reader.cancel();
  assertEquals([type, revision, read], ["events", 5, [5]]);
});

// A write costs by the watches that match it. Counted, not timed.

import { assertEquals } from "@std/assert";
import fc from "fast-check";
import { type Key, prefixEnd } from "@raftkv/core/kv";
import { isIn } from "../../../server/operations/watch_message.ts";
import { RangeIndex } from "../../../server/service/range_index.ts";
import { WatchHub } from "../../../server/websocket/watch_hub.ts";
import { Watcher } from "../../../server/websocket/watcher_group.ts";
import { appUnderTest } from "../app_under_test.ts";
import { systemHost } from "../../../server/host/system_host.ts";
import { hostWithClock } from "../../support/host.ts";

const VALUE = '{"value":1}';

Deno.test("the index finds the ranges that a look at each finds", () => {
  const key = fc.stringMatching(/^[a-c]{0,3}$/).map((text) => text as Key);
  const range = fc.record({ start: key, end: fc.option(key), isDeleted: fc.boolean() });
  fc.assert(fc.property(fc.array(range, { size: "medium" }), fc.array(key), (ranges, keys) => {
    const index = new RangeIndex<number>(Math.random);
    ranges.forEach((each, at) => index.add(at, each));
    ranges.forEach(({ isDeleted }, at) => isDeleted && index.delete(at));
    assertEquals(
      index.matching(keys.toSorted()).sort((a, b) => a - b),
      ranges.flatMap((each, at) =>
        !each.isDeleted && keys.some((key) => isIn(each, key)) ? at : []
      ),
    );
  }));
});

Deno.test("a write looks at no WebSocket watch of another prefix", async () => {
  const { service, put } = appUnderTest();
  const hub = new WatchHub(service.events, {
    host: hostWithClock({ nowMs: () => 0 }),
    stepsPerLook: 256,
  });
  service.onTurn = () => hub.onTurn();
  const looked = new Set<PropertyKey>();
  const told = Promise.withResolvers<string>();
  for (let at = 0; at < 100; at++) {
    const start = `${at}/` as Key;
    const watch = {
      get range() {
        looked.add(at);
        return { start, end: prefixEnd(start) };
      },
      kinds: ["put"] as const,
      revision: 2,
      prevKv: false,
      bookmarkMs: 60_000,
    };
    hub.add(
      new Watcher(watch, { isCongested: false, onMessage: told.resolve, onEnd: told.reject }),
    );
  }
  await systemHost.scheduler.pause("prompt");
  looked.clear();
  await put("/v1/kv/42/a", VALUE);
  await told.promise;
  hub.stop();
  assertEquals([...looked], [42]);
});

Deno.test("an HTTP watch reads no revision of other keys, and outlives their compaction", async () => {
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

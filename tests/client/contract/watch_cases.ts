// Cases for watches: a watch misses no event, wherever it begins.

import { assert, assertEquals } from "@std/assert";
import { type EventPlace, put, remove, type WatchEvent } from "@raftkv/client";
import { until } from "../../support/harness/until.ts";
import type { Case } from "./case.ts";

const keyOf = (event: WatchEvent | undefined) =>
  event?.type === "put" ? event.entry.key : event?.type === "delete" ? event.key : undefined;

export const WATCH_CASES: readonly Case[] = [
  {
    name: "a watch emits writes made after watch() was called, even before the first next()",
    async run({ kv, prefix }) {
      for (let round = 0; round < 5; round++) {
        const key = `${prefix}${round}`;
        const [all, one] = [kv.watch({ prefix }), kv.watch({ key, bookmarks: true })];
        await kv.put(key, round);
        assertEquals(keyOf((await all.next()).value ?? undefined), key);
        assertEquals((await one.next()).value?.type, "bookmark", "it says when it began");
        assertEquals(keyOf((await one.next()).value ?? undefined), key);
        await Promise.all([all.return(), one.return()]);
      }
    },
  },
  {
    name: "a watch resumes right after a given event, even within one revision",
    async run({ kv, prefix }) {
      const keys = ["a", "b", "c"].map((name) => `${prefix}${name}`);
      const { revision } = await kv.put(`${prefix}start`, 0);
      await kv.txn().then(...keys.map((key) => put(key, key))).commit();
      await kv.txn().then(...keys.map((key) => remove(key))).commit();
      const handled: (string | undefined)[] = [];
      let after: EventPlace = { revision };
      while (handled.length < 6) {
        const events = kv.watch({ prefix, after });
        const { value } = await events.next();
        await events.return();
        assert(value);
        handled.push(`${value.type} ${keyOf(value)}`);
        // The cursor as received, or as a file stored it.
        after = handled.length % 2 === 0 ? value : JSON.parse(JSON.stringify(value));
      }
      const told = (type: string) => keys.map((key) => `${type} ${key}`);
      assertEquals(handled, [...told("put"), ...told("delete")]);
    },
  },
  {
    name: "resuming a watch from a bookmark repeats no event",
    async run({ kv, prefix }) {
      const keys = ["a", "b", "c"].map((name) => `${prefix}${name}`);
      const { revision } = await kv.put(`${prefix}start`, 0);
      await kv.txn().then(...keys.map((key) => put(key, key))).commit();
      const handled: string[] = [];
      let after: EventPlace = { revision };
      for (let round = 0; handled.length < 3; round++) {
        for await (const event of kv.watch({ prefix, after, bookmarks: true })) {
          after = event;
          if (event.type === "put") handled.push(event.entry.key);
          // In every second round the watch ends after its first event, even if that is a bookmark.
          if (event.type === "put" || round % 2 === 0) break;
        }
      }
      assertEquals(handled, keys);
    },
  },
  {
    name: "a watch from a compacted revision emits reset with the current state",
    async run({ kv, root, prefix }) {
      const { revision } = await kv.put(`${prefix}a`, 1);
      const last = await kv.put(`${prefix}a`, 2);
      await root.compact(last.revision);
      // A follower serves the history until it has applied the compaction.
      const { entries } = await until("a watch to begin anew", async () => {
        const events = kv.watch({ prefix, after: { revision: revision - 1 } });
        const { value } = await events.next();
        await events.return();
        if (value?.type === "reset") return value;
        assertEquals(value?.revision, revision);
        return null;
      });
      assertEquals(entries.map((each) => each.value), [2]);
    },
  },
];

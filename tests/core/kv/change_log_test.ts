import { assertEquals, assertStrictEquals } from "@std/assert";
import * as fc from "fast-check";
import type { Key } from "@raftkv/core/kv";
import { ChangeLog } from "../../../core/kv/mvcc/change_log.ts";

Deno.test("the change log returns each revision's keys sorted, whatever their insertion order", async () => {
  const key = fc.tuple(
    fc.string({ unit: "binary-ascii" }),
    fc.constantFrom(0, 1, 255, 256, 16_000),
  );
  const revision = fc.constantFrom(1, 2, 1_023, 1_024);
  const step = fc.record({ revision, key, count: fc.constantFrom(1, 2, 300), reads: fc.boolean() });
  const property = fc.property(fc.array(step, { maxLength: 8 }), (steps) => {
    const log = new ChangeLog();
    const model = new Map<number, Key[]>();
    const check = (at: number) => assertEquals(log.keysAt(at), (model.get(at) ?? []).toSorted());
    for (const { revision, key: [text, padding], count, reads } of steps) {
      for (let left = count; left > 0; left--) {
        const key = `${text}${log.size}${"\xff".repeat(left === 1 ? padding : 0)}` as Key;
        log.add(revision, key);
        model.set(revision, [...model.get(revision) ?? [], key]);
      }
      if (reads) check(revision);
    }
    for (const revision of [...model.keys()].sort((a, b) => a - b)) {
      check(revision);
      log.forget(revision);
      assertEquals(log.keysAt(revision), []);
    }
  });
  await fc.assert(property, { seed: 1, numRuns: 60 });
});

Deno.test("a large revision's sorted keys stay cached while other revisions are read", () => {
  const log = new ChangeLog();
  for (let revision = 1; revision <= 20; revision++) {
    for (let left = 200; left > 0; left--) log.add(revision, `${left}` as Key);
  }
  const first = log.keysAt(1);
  for (let revision = 2; revision <= 20; revision++) {
    log.keysAt(revision);
    assertStrictEquals(log.keysAt(1), first);
  }
});

import { assertEquals, assertThrows } from "@std/assert";
import * as fc from "fast-check";
import { DecodeError } from "@raftkv/core/codec";
import { KvStateMachine, STATE_VERSIONS } from "@raftkv/core/kv";
import { RevisionTimes } from "../../../core/kv/mvcc/revision_times.ts";
import { captureSnapshotFrames } from "../../../core/kv/snapshot/snapshot.ts";
import { emptyState } from "../../../core/kv/state.ts";
import { del, keyOf, Log, put } from "./apply.ts";

function storeOf(version: number): { readonly log: Log; readonly machine: KvStateMachine } {
  const [log, machine] = [new Log(), new KvStateMachine()];
  log.apply(machine, { kind: "set_version", version });
  return { log, machine };
}

function restored(slices: Iterable<Uint8Array>): KvStateMachine {
  const machine = new KvStateMachine();
  const restorer = machine.restorer();
  for (const slice of slices) restorer.push(slice);
  restorer.finish();
  return machine;
}

Deno.test("revisionAt and timeOf map between times and revisions, also after a snapshot restore", () => {
  const { log, machine } = storeOf(STATE_VERSIONS.etcd);
  for (const timeMs of [5_000, 5_001, 9_000]) {
    log.timeMs = timeMs;
    log.commit(machine, put("a", `${timeMs}`));
  }
  for (const { times } of [machine.view(), restored(machine.snapshot()).view()]) {
    const asked = [999, 1_000, 4_999, 5_000, 5_001, 8_999, 9_000];
    assertEquals(asked.map((timeMs) => times.revisionAt(timeMs)), [undefined, 1, 1, 2, 3, 3, 4]);
    assertEquals([1, 2, 4, 5].map((at) => times.timeOf(at)), [undefined, 5_000, 9_000, undefined]);
  }
  assertEquals(restored(machine.snapshot()).memory, machine.memory);
  log.apply(machine, { kind: "compact", revision: 3 });
  const { times } = machine.view();
  assertEquals([times.revisionAt(5_000), times.revisionAt(8_999), times.earliestMs], [
    undefined,
    3,
    5_001,
  ]);
});

Deno.test("revision timestamps are stored and counted as history memory only from version 4 on", () => {
  const [before, after] = [STATE_VERSIONS.deadlines, STATE_VERSIONS.etcd].map((version) => {
    const { log, machine } = storeOf(version);
    for (let left = 10; left > 0; left--) log.commit(machine, put("a", "b"));
    return machine;
  });
  assertEquals(after!.memory.history - before!.memory.history, 80);
  assertEquals(before!.view().times.revisionAt(Infinity), undefined);
});

Deno.test("revision timestamps use the quorum's time when the leader's clock is wrong", () => {
  const { log, machine } = storeOf(STATE_VERSIONS.etcd);
  const dueAt = (timeMs: number) =>
    machine.maintenance({ term: 1, timeMs: log.timeMs, quorumTime: { timeMs, revision: 1 } });
  assertEquals(dueAt(2_000), null);
  machine.apply(log.entry(dueAt(7_200_000)!));
  const { revision } = log.commit(machine, put("a", "b"));
  assertEquals(machine.view().times.timeOf(revision), 7_200_000);
});

Deno.test("RevisionTimes matches a plain list across compactions and clocks that jump or go back", async () => {
  const step = fc.record({
    writes: fc.constantFrom(0, 1, 2, 1_023, 1_024, 1_500),
    dateMs: fc.nat(20),
    kept: fc.constantFrom(Infinity, Infinity, 0, 1, 1_024, 2_000),
  });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 8 }), (steps) => {
      const times = new RevisionTimes();
      const state = { revision: 1, compactRevision: 0 };
      times.advance(state, 5);
      let list = [{ revision: 1, dateMs: 5 }];
      const views = steps.map(({ writes, dateMs, kept }) => {
        for (let left = writes; left > 0; left--) list.push({ revision: ++state.revision, dateMs });
        state.compactRevision = Math.max(state.compactRevision, state.revision - kept);
        list = list.filter(({ revision }) => revision >= state.compactRevision);
        times.advance(state, dateMs);
        return { view: times.view(), list: [...list] };
      });
      for (const { view, list } of views) {
        assertEquals(view.size, list.length);
        for (let timeMs = 0; timeMs <= 20; timeMs += 2) {
          const expected = list.findLast(({ dateMs }) => dateMs <= timeMs);
          assertEquals(view.revisionAt(timeMs), expected?.revision);
        }
      }
    }),
    { numRuns: 60 },
  );
});

Deno.test("a snapshot with more revision timestamps than revisions is rejected", () => {
  const times = RevisionTimes.upTo(2, [1, 2]);
  const state = { ...emptyState(), version: STATE_VERSIONS.etcd, times };
  assertThrows(
    () => restored(captureSnapshotFrames(state)),
    DecodeError,
    "More revision dates than readable revisions",
  );
});

Deno.test("lastChange walks a key's changes back only as far as the compacted revision", () => {
  const { log, machine } = storeOf(STATE_VERSIONS.etcd);
  const others = Array.from({ length: 120 }, (_, at) => put(`${at}`, ""));
  for (const operation of [put("k", "2"), del("k"), put("k", "4"), put("k1", "5"), del("k")]) {
    log.commit(machine, operation, ...others);
  }
  const changes = () => {
    const found = [];
    for (let at = machine.revision, change; (change = machine.lastChange(keyOf("k"), at));) {
      found.push(change.record === null ? -change.revision : change.revision);
      at = change.revision - 1;
    }
    return found;
  };
  assertEquals(changes(), [-6, 4, -3, 2]);
  log.apply(machine, { kind: "compact", revision: 5 });
  assertEquals(changes(), [-6, 4]);
});

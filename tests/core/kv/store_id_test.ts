// The id of a store: who draws it, how long it stays, and what clears it.

import { assertEquals, assertMatch, assertNotEquals } from "@std/assert";
import { pcg32 } from "@raftkv/core";
import { KvStateMachine, STATE_VERSIONS } from "@raftkv/core/kv";
import { Log, restored, snapshotBytes } from "./apply.ts";

/** Applies all commands that a leader finds due. */
function maintain(
  machine: KvStateMachine,
  { log, seed }: { log: Log; seed: number },
): void {
  const stateVersion = STATE_VERSIONS.latest;
  const time = { term: 1, timeMs: log.timeMs, stateVersion, random: pcg32(seed) };
  for (let due = machine.maintenance(time); due !== null; due = machine.maintenance(time)) {
    machine.apply(log.entry(due));
  }
}

Deno.test("the leader assigns a store id without using a revision", () => {
  const [machine, log] = [new KvStateMachine(), new Log()];
  assertEquals(restored(snapshotBytes(machine)).storeId, null);
  maintain(machine, { log, seed: 1 });
  assertMatch(machine.storeId ?? "", /^[\da-f]{16}$/);
  assertEquals([restored(snapshotBytes(machine)).storeId, machine.revision], [machine.storeId, 1]);
});

Deno.test("a store id cannot be overwritten, and is cleared by a restore or a recovery", () => {
  const [machine, log] = [new KvStateMachine(), new Log()];
  maintain(machine, { log, seed: 1 });
  const first = machine.storeId;
  log.apply(machine, { kind: "set_store_id", id: "0".repeat(16) });
  assertEquals(machine.storeId, first);
  machine.bumpRevision(1_000, (id) => id);
  assertEquals(restored(snapshotBytes(machine)).storeId, null);
  maintain(machine, { log, seed: 2 });
  assertNotEquals(machine.storeId ?? first, first);
});

Deno.test("a restored store of any version skips lease ids that may have been granted after its backup", () => {
  for (const version of [STATE_VERSIONS.resumableWatches, STATE_VERSIONS.latest]) {
    const log = new Log();
    const machine = new KvStateMachine();
    log.apply(machine, { kind: "set_version", version });
    machine.bumpRevision(1_000, (id) => id + 500);
    const result = log.apply(restored(snapshotBytes(machine)), {
      kind: "lease_grant",
      lease: 0,
      ttlMs: 60_000,
    });
    assertEquals(result.kind === "lease_granted" && result.lease, 501);
  }
});

// The entries after a snapshot must keep their meaning.
Deno.test("loading or restoring a state keeps its version", () => {
  for (let version = 1; version <= STATE_VERSIONS.latest; version++) {
    const machine = new KvStateMachine();
    if (version > 1) new Log().apply(machine, { kind: "set_version", version });
    const loaded = restored(snapshotBytes(machine));
    assertEquals(loaded.version, version);
    loaded.bumpRevision(1_000, (id) => id);
    assertEquals(restored(snapshotBytes(loaded)).version, version);
  }
});

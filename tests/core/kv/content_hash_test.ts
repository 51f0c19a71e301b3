import { assert, assertEquals, assertNotEquals } from "@std/assert";
import { runRemainingSteps, VERSIONS, WORK_UNITS_PER_STEP } from "@raftkv/core";
import { KvStateMachine } from "@raftkv/core/kv";
import { HISTORY } from "../../../core/kv/mvcc/event_history.ts";
import type { KvState } from "../../../core/kv/state.ts";
import { del, keyOf, Log, put, restored, snapshotBytes } from "./apply.ts";
import { heavy } from "../../support/heavy.ts";

const hashOf = (machine: KvStateMachine) => runRemainingSteps(machine.hashContents());

/** Returns a store with something of each kind, and so many further keys with a past. */
function sample(keys = 0): { machine: KvStateMachine; log: Log; state: KvState } {
  const machine = new KvStateMachine();
  const log = new Log();
  log.apply(machine, { kind: "set_version", version: VERSIONS.contentHashes.state });
  log.apply(machine, { kind: "lease_grant", lease: 7, ttlMs: 60_000 });
  log.commit(machine, put("a", "old"), put("gone", "soon"));
  log.commit(machine, put("a", "new"), del("gone"), { ...put("lock", "held"), lease: 7 });
  const role = { name: "reader", read: [keyOf("a")], write: [], rights: [] };
  log.apply(machine, { kind: "auth", change: { kind: "put_role", role } });
  const token = { name: "app", hash: "h".repeat(43), roles: ["reader"], expiresMs: 0 };
  log.apply(machine, { kind: "auth", change: { kind: "create_token", token } });
  for (let at = 0; at < 2 * keys; at++) log.commit(machine, put(`k${at * 7 % keys}`, `v${at}`));
  return { machine, log, state: machine[HISTORY].state };
}

Deno.test("the content hash of sample stores matches fixed values", () => {
  assertEquals(hashOf(sample().machine), "cbdc833cfa74c1a6");
  assertEquals(hashOf(sample(2_000).machine), "f172baa544aabbcc");
});

Deno.test("a store restored from a snapshot has the same content hash as its source", () => {
  const { machine } = sample(2_000);
  assertEquals(hashOf(restored(snapshotBytes(machine))), hashOf(machine));
});

Deno.test("the sweep of compacted history does not change the hash", heavy, () => {
  const { machine, log } = sample(10_000);
  log.apply(machine, { kind: "compact", revision: machine.revision });
  assert(machine.pastSize > 0);
  const unswept = hashOf(machine);
  while (machine.pastSize > 0) log.apply(machine, { kind: "maintain", compactRevision: 0 });
  assertEquals(hashOf(machine), unswept);
});

Deno.test("hashContents runs in small steps and ignores writes made after it started", () => {
  const { machine, log } = sample(2_000);
  const expected = hashOf(machine);
  const steps = machine.hashContents();
  log.apply(machine, { kind: "lease_revoke", lease: 7 });
  log.apply(machine, { kind: "auth", change: { kind: "revoke_token", name: "app" } });
  for (let at = 0;; at++) {
    const { revision } = log.commit(machine, put(`k${999 - at}`, "later"));
    log.apply(machine, { kind: "compact", revision });
    const step = steps.next();
    if (step.done === true) return assertEquals(step.value, expected);
    assert(step.value < 2 * WORK_UNITS_PER_STEP);
  }
});

Deno.test("each flipped bit of a current or past record changes the hash", () => {
  const { machine, state } = sample();
  const intact = hashOf(machine);
  const records = [state.records.get(keyOf("lock"))!, state.history.at(keyOf("gone"), 2)!];
  for (const { bytes } of records) {
    for (let bit = 0; bit < 8 * bytes.length; bit++) {
      bytes[bit >> 3]! ^= 1 << bit % 8;
      assertNotEquals(hashOf(machine), intact, `bit ${bit}`);
      bytes[bit >> 3]! ^= 1 << bit % 8;
    }
  }
});

Deno.test("a changed revision, lease, role, token or setting changes the hash", () => {
  const changes: ((state: KvState) => unknown)[] = [
    () => {},
    (state) => state.revision++,
    (state) => state.compactRevision++,
    ({ leases }) => leases.set({ ...leases.get(7)!, ttlMs: 60_001 }),
    ({ leases }) => leases.set({ ...leases.get(7)!, expiresMs: 1 }),
    ({ auth }) => Object.assign(auth.roles()[0]!, { write: [keyOf("a")] }),
    ({ auth }) => Object.assign(auth.tokens()[0]!, { roles: ["root"] }),
    ({ auth }) => auth.isEnabled = true,
  ];
  const hashes = changes.map((change) => {
    const { machine, state } = sample();
    change(state);
    return hashOf(machine);
  });
  assertEquals(new Set(hashes).size, changes.length);
});

Deno.test("hashContents terminates on corrupted, out-of-order keys, and gives a different hash", () => {
  for (const first of [0, 255]) {
    const { machine, state } = sample(2_000);
    const intact = hashOf(machine);
    state.records.scanRecords(keyOf("k"), ({ bytes }) => {
      bytes[1] = first;
      return true;
    });
    assertNotEquals(hashOf(machine), intact);
  }
});

// What the leader reserves for commands that add more than they carry.

import { assert, assertEquals, assertLessOrEqual } from "@std/assert";
import {
  type Command,
  encodeCommand,
  encodeNumeric,
  growthBytesOf,
  type KeyMutation,
  KvStateMachine,
  withCaller,
} from "@raftkv/core/kv";
import { MemoryQuotaGate } from "../../../core/replica/requests/memory_quota_gate.ts";
import type { Entry } from "@raftkv/core/raft";
import { keyOf, Log } from "./apply.ts";
import { put, txn } from "./etcd_commands.ts";
import { usedBytesOf } from "./sizes.ts";

const QUOTA_BYTES = 8_000_000;
const VALUE = "v".repeat(500_000);
const CALLER = { credential: "", address: "127.0.0.1", requestId: "1" };
const touch = (key: string) => put(key, "", { ignoreValue: true });

/** A leader whose entries stay pending until `applyAll`. */
class Leader {
  readonly machine = new KvStateMachine();
  readonly #gate = new MemoryQuotaGate(this.machine, { quotaBytes: QUOTA_BYTES });
  readonly #log = new Log();
  readonly #pending: Entry[] = [];

  constructor(...commands: Command[]) {
    this.#log.apply(this.machine, { kind: "set_version", version: 5 });
    for (const command of commands) this.#log.apply(this.machine, command);
  }

  /** Proposes a payload up to `times` times, and returns how often it was admitted. */
  propose(payload: Uint8Array, times = 1): number {
    for (let count = 0; count < times; count++) {
      const admission = this.#gate.admit(payload);
      if (typeof admission === "string") return count;
      const entry = this.#log.entry(payload);
      this.#gate.onAppended(entry.index, admission, payload.length);
      this.#pending.push(entry);
    }
    return times;
  }

  applyAll(): void {
    for (const entry of this.#pending.splice(0)) {
      assertEquals(this.machine.apply(entry).kind, "committed");
      this.#gate.onApplied(entry.index);
    }
  }
}

Deno.test("puts with ignoreValue exceed the quota by at most one transaction", () => {
  const nested = txn({ ...txn(touch("a"), touch("b")), kind: "commit" });
  const otherwise: Command = {
    ...txn(),
    compares: [{ start: keyOf("a"), end: null, target: "version", relation: "=", operand: 0 }],
    otherwise: [touch("a"), touch("b")],
  };
  const payloads = [txn(touch("a"), touch("b")), nested, otherwise].map(encodeCommand);
  for (const payload of [...payloads, withCaller(payloads[0]!, CALLER)]) {
    const leader = new Leader(txn(put("a", VALUE), put("b", VALUE)));
    assertEquals(leader.propose(payload, 100), 7);
    leader.applyAll();
    assertLessOrEqual(usedBytesOf(leader.machine), QUOTA_BYTES + 2 * VALUE.length);
  }
});

Deno.test("a put with ignoreValue reserves room for a value that is still pending", () => {
  for (const before of [[], [txn(put("a", "small"))]]) {
    const leader = new Leader(...before);
    leader.propose(encodeCommand(txn(put("a", VALUE))));
    leader.propose(encodeCommand(txn(touch("a"))), 100);
    leader.applyAll();
    assertLessOrEqual(usedBytesOf(leader.machine), QUOTA_BYTES + VALUE.length);
  }
});

Deno.test("many puts with ignoreValue of small values can be pending at once, also after a large write", () => {
  const leader = new Leader(txn(put("a", "small")));
  leader.propose(encodeCommand(txn(put("b", VALUE))));
  leader.applyAll();
  assertEquals(leader.propose(encodeCommand(txn(touch("a"))), 300), 300);
});

Deno.test("a sum on a large number and a versionstamped key add no more than is reserved, under the audit too", () => {
  const key = keyOf("k");
  const bigint = (value: bigint) => encodeNumeric({ type: "BigInt", value });
  const large = bigint(1n << 8_000n);
  const sum = {
    kind: "sum",
    key,
    operand: bigint(1n),
    min: null,
    max: null,
    clamps: true,
  } as const;
  const cases: readonly (readonly [stored: typeof large, KeyMutation])[] = [
    [large, sum],
    [bigint(1n), { ...sum, min: large }],
    [large, { kind: "set_versionstamped", key, value: bigint(1n), expireAtMs: 1e12 }],
  ];
  const caller = { credential: "", address: "a".repeat(255), requestId: "r".repeat(255) };
  for (const [value, mutation] of cases) {
    const [machine, log] = [new KvStateMachine(), new Log()];
    const write = (each: KeyMutation): Command => ({
      kind: "atomic_write",
      checks: [],
      mutations: [each],
    });
    log.apply(machine, write({ kind: "set", key, value, expireAtMs: 0 }));
    log.apply(machine, { kind: "auth", change: { kind: "settings", enabled: null, audit: true } });
    const before = usedBytesOf(machine);
    const payload = encodeCommand(write(mutation));
    const rough = machine.admit(payload, { quotaBytes: 2 ** 40, pendingBytes: 0 });
    assert(typeof rough === "number");
    assertEquals(machine.apply(log.entry(withCaller(payload, caller))).kind, "committed");
    assertLessOrEqual(
      usedBytesOf(machine) - before,
      Math.min(rough, growthBytesOf(write(mutation))),
    );
  }
});

// The memory that a store counts, and the replies that it evicts by it.

import { assert, assertEquals, assertGreater, assertLessOrEqual } from "@std/assert";
import * as fc from "fast-check";
import { LIMITS } from "@raftkv/core";
import {
  type Command,
  encodeCommand,
  growthBytesOf,
  KvStateMachine,
  type RequestKey,
} from "@raftkv/core/kv";
import { del, keyOf, Log, put, restored, snapshotBytes } from "./apply.ts";
import { someBranches } from "./arbitrary_commit.ts";
import type { Measured } from "./measure_memory.ts";
import { usedBytesOf } from "./sizes.ts";
import { HEAP_MEASURING_FLAGS } from "../../support/probes/heap.ts";
import { heavy } from "../../support/heavy.ts";

const VERSION_3: Command = { kind: "set_version", version: 3 };
const quotaOf = (bytes: number): Command => ({ kind: "set_quotas", quotas: [{ id: "n1", bytes }] });
const read = (once: RequestKey): Command => ({
  kind: "commit",
  once,
  operations: [{ kind: "get", key: keyOf("k") }],
});

function storeAfter(...commands: Command[]): [KvStateMachine, Log] {
  const [machine, log] = [new KvStateMachine(), new Log()];
  for (const command of commands) log.apply(machine, command);
  return [machine, log];
}

Deno.test(
  "each part of the store is accounted at between one and two times its measured memory, and leases and authors at more",
  heavy,
  async () => {
    const args = [
      "run",
      "--quiet",
      HEAP_MEASURING_FLAGS,
      import.meta.resolve("./measure_memory.ts"),
    ];
    const { stdout, success } = await new Deno.Command(Deno.execPath(), { args, stderr: "inherit" })
      .output();
    assert(success);
    for (const line of new TextDecoder().decode(stdout).trim().split("\n")) {
      const { counted, real, surplus }: Measured = JSON.parse(line);
      assertEquals(counted[0], counted[1], line);
      // The unused end of the arena's last block does not count, and the engine frees code meanwhile.
      const noiseBytes = 512 * 1_024;
      assertLessOrEqual(Math.max(...real), counted[0] + noiseBytes, line);
      assertLessOrEqual(counted[0] - surplus, 2 * Math.max(...real) + noiseBytes, line);
    }
  },
);

Deno.test(
  "restoring from a snapshot after every entry changes neither results nor memory accounting",
  heavy,
  async () => {
    const once = fc.oneof(
      fc.record({
        session: fc.integer({ min: 1, max: 2 }),
        sequence: fc.integer({ min: 1, max: 150 }),
      }),
      fc.record({ idempotencyKey: fc.constantFrom("a", "b", "c") }),
    );
    const commit = fc.tuple(someBranches, once).map(([txn, once]): Command => ({
      kind: "commit",
      ...txn,
      once,
    }));
    const names = Array.from({ length: 100 }, (_, at) => `${at}`);
    const other = fc.constantFrom<Command | "compact">(
      VERSION_3,
      quotaOf(4_000),
      quotaOf(28_000),
      "compact",
      { kind: "auth", change: { kind: "settings", enabled: null, audit: true } },
      { kind: "commit", operations: names.map((name) => ({ ...put(name, "v"), ttlMs: 5 })) },
      { kind: "commit", operations: names.map(del) },
    );
    await fc.assert(
      fc.property(
        fc.array(fc.oneof(commit, other), { minLength: 30, maxLength: 30 }),
        (commands) => {
          const [machine, log] = storeAfter({ kind: "open_session" }, { kind: "open_session" });
          let [copy, copyLog] = storeAfter({ kind: "open_session" }, { kind: "open_session" });
          for (const each of commands) {
            const command: Command = each === "compact"
              ? { kind: each, revision: machine.revision }
              : each;
            copyLog.timeMs = ++log.timeMs;
            assertEquals(copyLog.apply(copy, command), log.apply(machine, command));
            copy = restored(snapshotBytes(copy));
            assertEquals(copy.memory, machine.memory);
          }
        },
      ),
      { numRuns: 25 },
    );
  },
);

Deno.test("cached replies are sized by key and value bytes before version 3, and by memory use from then on", () => {
  const keepsFirst = (...commands: Command[]) => {
    const [machine, log] = storeAfter(...commands);
    log.commit(machine, put("k", "v".repeat(LIMITS.idempotencyBytesMax / 64 - 16)));
    for (let at = 0; at < 64; at++) log.apply(machine, read({ idempotencyKey: `${at}` }));
    return "replayed" in log.apply(machine, read({ idempotencyKey: "0" }));
  };
  assertEquals([keepsFirst(), keepsFirst(VERSION_3)], [true, false]);
});

Deno.test("a session over its memory share drops its oldest cached replies, and refuses their retries", () => {
  const [machine, log] = storeAfter(VERSION_3, quotaOf(1_000_000));
  const [other, session] = [log.open(machine), log.open(machine)];
  log.send(machine, other, 1);
  log.commit(machine, put("k", "v".repeat(10_000)));
  for (let sequence = 1; sequence <= 30; sequence++) {
    log.apply(machine, read({ session, sequence }));
  }
  assertLessOrEqual(machine.memory.replies, 1_000_000 / 8);
  for (const store of [restored(snapshotBytes(machine)), machine]) {
    assertEquals(log.apply(store, read({ session, sequence: 1 })), {
      kind: "refused",
      reason: "session_expired",
    });
    assert("replayed" in log.apply(store, read({ session, sequence: 30 })));
    assert("replayed" in log.send(store, other, 1));
  }
});

Deno.test("lowering the quota evicts cached replies", () => {
  const [machine, log] = storeAfter(VERSION_3);
  log.commit(machine, put("k", "v".repeat(10_000)));
  for (let at = 0; at < 50; at++) {
    log.apply(machine, read({ idempotencyKey: `${at}` }));
    log.apply(machine, read({ session: log.open(machine), sequence: 1 }));
  }
  assertGreater(machine.memory.replies, 1_000_000);
  log.apply(machine, quotaOf(1_000_000));
  assertLessOrEqual(machine.memory.replies, 250_000);
});

Deno.test("no write grows the store by more than the leader reserves for it", () => {
  const [machine, log] = storeAfter({
    kind: "auth",
    change: { kind: "settings", enabled: null, audit: true },
  });
  for (const key of ["k", "k".repeat(LIMITS.keyBytesMax)]) {
    for (const expiry of [{}, { ttlMs: 1_000 }]) {
      const command: Command = { kind: "commit", operations: [{ ...put(key, "v"), ...expiry }] };
      const before = usedBytesOf(machine);
      log.apply(machine, command);
      assertLessOrEqual(usedBytesOf(machine) - before, growthBytesOf(command));
    }
  }
});

Deno.test("from version 3 on, compacted history is freed faster than large writes add to it", () => {
  const [machine, log] = storeAfter(VERSION_3);
  const write = () =>
    log.commit(machine, ...Array.from({ length: 128 }, (_, at) => put(`${at}`, "")));
  for (let at = 0; at < 20; at++) write();
  log.apply(machine, { kind: "compact", revision: machine.revision });
  for (let at = 0; at < 12; at++) write();
  assertEquals(machine.pastSize, 12 * 128);
});

Deno.test("a retry of an already applied write is admitted even if the store or the disk is full", () => {
  const [machine, log] = storeAfter({ kind: "open_session" }, {
    kind: "commit",
    operations: [put("full", "v")],
  });
  for (const once of [{ session: 1, sequence: 1 }, { idempotencyKey: "name" }]) {
    const payload = encodeCommand({ kind: "commit", once, operations: [put("k", "v")] });
    const verdicts =
      () => [machine.admit(payload, { quotaBytes: 1, pendingBytes: 0 }), machine.frees(payload)];
    assertEquals(verdicts(), ["refuse", false]);
    machine.apply(log.entry(payload));
    assertEquals(verdicts(), [0, true]);
  }
});

Deno.test("a cached reply larger than the quota does not block writes", () => {
  const large: Command = { kind: "commit", operations: [put("k", "v".repeat(100_000))] };
  const removal: Command = { kind: "commit", operations: [del("k")] };
  const cached = read({ idempotencyKey: "a" });
  const [machine, log] = storeAfter(VERSION_3, quotaOf(64_000), large, cached, removal);
  log.apply(machine, { kind: "compact", revision: machine.revision });
  assertGreater(machine.memory.replies, 64_000);
  const small = encodeCommand({ kind: "commit", operations: [put("k", "v")] });
  assertEquals(typeof machine.admit(small, { quotaBytes: 64_000, pendingBytes: 0 }), "number");
});

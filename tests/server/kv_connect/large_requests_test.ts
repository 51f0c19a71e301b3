// KV Connect works on large requests in steps, with the results that one step would give.

import {
  assert,
  assertEquals,
  assertRejects,
  assertStringIncludes,
  assertThrows,
} from "@std/assert";
import { ApiError } from "@raftkv/core/api";
import { readableOfV8, STEP_BYTES, type Steps } from "@raftkv/core/deno-kv";
import { ANONYMOUS, type AtomicWriteCommand, type Key, KvStateMachine } from "@raftkv/core/kv";
import { ATOMIC_WRITE, MUTATION_TYPE } from "@raftkv/core/kv-connect";
import * as fc from "fast-check";
import { deserialize, serialize } from "node:v8";
import { Semaphore } from "../../../server/flow/mod.ts";
import { AtomicWrites } from "../../../server/kv_connect/atomic_writes.ts";
import type { DatabaseCall, DatabaseServingNode } from "../../../server/kv_connect/call.ts";
import { Database } from "../../../server/kv_connect/database.ts";
import { v8OfJsonTextInSteps } from "../../../server/kv_connect/v8_of_json.ts";
import { commandOf } from "../../../server/kv_connect/write_command.ts";
import { FakeService } from "../fake_service.ts";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { until } from "../../support/harness/until.ts";
import { spendBudget } from "../../support/probes/spent_budget.ts";
import { openRemote } from "../../support/harness/protocols/open_deno_kv.ts";
import { heavy } from "../../support/heavy.ts";

function finish<Result>(steps: Steps<Result>): { result: Result; count: number } {
  for (let count = 0;; count++) {
    const step = steps.next();
    if (step.done === true) return { result: step.value, count };
  }
}

const DELETION = { key: "\x14".repeat(2_048), mutationType: MUTATION_TYPE.delete };

Deno.test(
  "incremental conversion between JSON and V8 serialization is correct wherever a step boundary falls",
  heavy,
  async () => {
    await fc.assert(fc.property(fc.json({ stringUnit: "binary" }), fc.nat(60), (json, shift) => {
      const text = `["${
        "a".repeat(STEP_BYTES - shift)
      }", ${json}, {"b":1,"__proto__":2,"1":3,"b":4}]`;
      const value = JSON.parse(text);
      assertEquals(deserialize(finish(v8OfJsonTextInSteps(text)).result), value);
      assertEquals(finish(readableOfV8(serialize(value))).result?.text, JSON.stringify(value));
    }));
  },
);

Deno.test(
  "converting a large value between JSON and V8 serialization yields about every STEP_BYTES, in both directions",
  heavy,
  () => {
    const value = [[Array.from({ length: 30_000 }, () => [])]];
    const [json, v8] = [JSON.stringify(value), serialize(value)];
    assert(finish(readableOfV8(v8)).count >= v8.length / STEP_BYTES - 2);
    assert(finish(v8OfJsonTextInSteps(json)).count >= (json.length + v8.length) / STEP_BYTES - 2);
  },
);

Deno.test("readableOfV8 escapes a long string incrementally and gives up once its JSON exceeds the value size limit", () => {
  const text = `\n${"😀".repeat(STEP_BYTES)}\ud800`;
  for (const value of [text, { [text]: text }]) {
    assertEquals(finish(readableOfV8(serialize(value))).result?.text, JSON.stringify(value));
  }
  assertEquals(finish(readableOfV8(serialize(["\x01".repeat(1e6)]))), { result: null, count: 22 });
});

Deno.test("commandOf translates each Deno KV key once and stops as soon as the write exceeds the size limit", () => {
  let keys = 0;
  const database = new class extends Database {
    override keyOf(tuple: string): Key {
      keys++;
      return super.keyOf(tuple);
    }
  }("app", "cluster");
  const mutations = Array(750).fill(DELETION);
  assertThrows(() => finish(commandOf(database, { mutations })), ApiError, "too large together");
  // Each has 14 KiB in the store.
  assertEquals(keys, 119);
});

Deno.test("KV Connect checks the token before decoding a large body, and rejects too many unknown protobuf fields", async () => {
  await using site = new InProcessCluster();
  const node = await site.start({ ...site.closed, data: ":memory:" });
  const body = new Uint8Array(40_000).fill(0x78);
  for (const path of ["atomic_write", "dry_run", "snapshot_read", "watch"]) {
    const post = (token: string) =>
      node.fetch(
        new Request(`${node.url}/deno/app/${path}`, {
          method: "POST",
          body,
          headers: { authorization: `Bearer ${token}` },
        }),
      );
    assertEquals((await post("unknown")).status, 401);
    assertStringIncludes(await (await post(site.root)).text(), "more than 16384 fields");
  }
});

Deno.test("an AtomicWrite with the maximum number of checks and fully populated mutations round-trips", () => {
  const data = Uint8Array.of(1);
  const mutation = {
    key: "k",
    value: { data, encoding: 1 },
    mutationType: 3,
    expireAtMs: 1,
    sumMin: data,
    sumMax: data,
    sumClamp: true,
  };
  const write = {
    checks: Array(100).fill({ key: "k", versionstamp: "v", relation: 1 }),
    mutations: Array(1_000).fill(mutation),
  };
  assertEquals(ATOMIC_WRITE.decode(ATOMIC_WRITE.encode(write)), write);
});

Deno.test("a getMany that yields partway still returns all entries from one revision", async () => {
  await using site = new InProcessCluster();
  using kv = await openRemote((await site.start({ data: ":memory:" })).url);
  const keys = Array.from({ length: 8 }, (_, at) => [at]);
  const setAll = (value: unknown) =>
    keys.reduce((write, key) => write.set(key, value), kv.atomic()).commit();
  const large = Array.from({ length: 10_000 }, (_, at) => at);
  await setAll(large);
  using _ = spendBudget();
  const [entries] = await Promise.all([kv.getMany(keys), setAll(0)]);
  assertEquals(new Set(entries.map(({ versionstamp }) => versionstamp)).size, 1);
  for (const { value } of entries) assert(value === 0 || `${value}` === `${large}`);
});

/** The writes of a node whose proposals end when the test says so. */
function heldWrites() {
  const proposals: (() => void)[] = [];
  const service = new FakeService();
  service.proposeThen = (_command, _options, { resolve }) =>
    proposals.push(() => resolve({ kind: "committed", succeeded: true, revision: 2, results: [] }));
  const node: DatabaseServingNode = {
    service,
    machine: new KvStateMachine(),
    largeReads: new Semaphore(1),
    onInternalError: reportError,
  };
  const writes = new AtomicWrites(node);
  const write = (sizeBytes: number, timeoutMs = 60_000) => {
    const value = { encoding: "bytes", value: new Uint8Array(sizeBytes) } as const;
    const command: AtomicWriteCommand = {
      kind: "atomic_write",
      once: { idempotencyKey: "a" },
      checks: [],
      mutations: [{ kind: "set", key: "a" as Key, value, expireAtMs: 0 }],
    };
    return writes.write({ node, caller: ANONYMOUS, timeoutMs } as DatabaseCall, command, {
      sendHead: undefined,
    });
  };
  return { proposals, write };
}

Deno.test("large atomic writes wait while 4 MiB are in flight, and small writes bypass them", async () => {
  const { proposals, write } = heldWrites();
  const written = [1e6, 1e6, 1e6, 1e6, 1e6, 100].map((sizeBytes) => write(sizeBytes));
  await until("the window to fill", () => proposals.length >= 5);
  const { code, outcome } = await assertRejects(() => write(1e6, 15), ApiError);
  assertEquals([code, outcome, proposals.length], ["overloaded", "not_applied", 5]);
  for (const commit of proposals.splice(0)) commit();
  (await until("the last write", () => proposals[0]))();
  await Promise.all(written);
});

// Rollbacks, the deletion of large prefixes, and the history of a key, on a node in this process.

import { assert, assertEquals, assertRejects } from "@std/assert";
import {
  type Client,
  type PastEntry,
  put,
  rawJson,
  RawValue,
  type RollbackPlan,
} from "@raftkv/client";
import { LIMITS } from "@raftkv/core";
import { RaftKV } from "@raftkv/embed";
import { STATE_VERSIONS } from "@raftkv/core/kv";
import { isClaimKey } from "../../../client/lease/claim_keys.ts";
import { until } from "../../support/harness/until.ts";
import { heavy } from "../../support/heavy.ts";

/** Returns the keys of a prefix with their exact values and leases. */
async function contentOf(kv: Client, prefix: string): Promise<unknown[]> {
  const entries = await Array.fromAsync(kv.list({ prefix, pageSize: 1_000 }));
  return entries.map(({ key, raw, lease }) => [key, raw.json, raw.encoding, lease]);
}

async function fill(kv: Client, keys: readonly string[]): Promise<number> {
  let revision = 0;
  for (let at = 0; at < keys.length; at += 128) {
    const puts = keys.slice(at, at + 128).map((key) => put(key, key.length));
    ({ revision } = await kv.txn().then(...puts).commit());
  }
  return revision;
}

const numbered = (prefix: string, length: number) =>
  Array.from({ length }, (_, at) => prefix + `${at}`.padStart(5, "0"));

Deno.test("applyRollback restores exact values, and a second rollback undoes the first", async () => {
  await using kv = await RaftKV.open({ directory: ":memory:" });
  const lease = await kv.lease({ ttl: 600 });
  await kv.put("p/digits", rawJson('{"b":12345678901234567890,"a":1.0}'));
  await kv.put("p/bytes", Uint8Array.of(0, 255));
  await kv.put("p/base64", "AP8=");
  await kv.put("p/leased", "", { lease });
  // These two are in another order in UTF-16.
  const to = await fill(kv, ["p/\uffff", "p/😀", "p/same"]);
  const before = await contentOf(kv, "p/");
  await kv.deleteRange({ prefix: "p/" });
  await fill(kv, ["p/😀", "p/same", "p/new", "p/digits", "q"]);
  await kv.put("p/base64", Uint8Array.of(0, 255));
  const after = await contentOf(kv, "p/");

  const plan = await kv.planRollback({ prefix: "p/", to });
  assertEquals(plan.changes.map(({ key, kind }) => `${kind} ${key}`), [
    ...["update p/base64", "create p/bytes", "update p/digits", "create p/leased"],
    ...["delete p/new", "create p/\uffff"],
  ]);
  assertEquals(await contentOf(kv, "p/"), after);
  const { restored, skipped } = await kv.applyRollback(plan);
  assertEquals([restored, skipped, await contentOf(kv, "p/")], [6, [], before]);
  const undo = { prefix: "p/", to: plan.revision, includeLeased: true };
  await kv.applyRollback(await kv.planRollback(undo));
  assertEquals([await contentOf(kv, "p/"), await kv.count({ prefix: "q" })], [after, 1]);
});

Deno.test("a rollback skips and lists locks, keys of ended leases and keys changed after planning", async () => {
  await using kv = await RaftKV.open({ directory: ":memory:" });
  const [early, late] = [await kv.lease({ ttl: 600 }), await kv.lease({ ttl: 600 })];
  const lock = await kv.lock("old");
  await kv.put("early", 1, { lease: early });
  await kv.put("late", 1, { lease: late });
  const to = await fill(kv, numbered("k/", 300));
  await lock.release();
  await early.revoke();
  await kv.deleteRange({ start: "k/", end: "m" });
  const held = await kv.lock("new");

  const plan = await kv.planRollback({ prefix: "", to });
  assertEquals(plan.skipped.map(({ reason }) => reason), ["lock", "lock", "lease_ended"]);
  await kv.put("k/00130", "newer");
  await late.revoke();
  const { restored, skipped } = await kv.applyRollback(plan);
  assertEquals(skipped.slice(3).map(({ key, reason }) => `${key} ${reason}`).sort(), [
    "k/00130 changed",
    "late lease_ended",
  ]);
  assertEquals([restored, await kv.count({ prefix: "k/" })], [299, 300]);
  assertEquals([(await kv.get("k/00130"))?.value, await kv.count({ prefix: "raftkv/" })], [
    "newer",
    1,
  ]);
  await held.release();
});

Deno.test("a rollback changes a currently leased key only with includeLeased", async () => {
  await using kv = await RaftKV.open({ directory: ":memory:" });
  const lease = await kv.lease({ ttl: 600 });
  await kv.put("freed", "old", { lease });
  const to = await fill(kv, ["late", "overwritten"]);
  await kv.txn().then(put("freed", "new"), put("late", "new")).commit();
  await kv.txn().then(
    put("created", "held", { lease }),
    put("overwritten", "held", { lease }),
    put("ttl", "held", { ttl: 600 }),
  ).commit();
  await using _held = await kv.lock("known");
  const reasons = ({ skipped }: Pick<RollbackPlan, "skipped">) =>
    skipped.map(({ key, reason }) => `${key.split("/")[0]} ${reason}`);
  const values = async () =>
    (await Array.fromAsync(kv.list())).flatMap(({ key, value }) =>
      key.startsWith("raftkv/") ? [] : [`${key} ${value}`]
    );

  const plan = await kv.planRollback({ prefix: "", to });
  await kv.put("late", "held", { lease });
  assertEquals(reasons(await kv.applyRollback(plan)), [
    "created leased",
    "overwritten leased",
    "raftkv lock",
    "ttl leased",
    "late changed",
  ]);
  const held = ["created held", "freed old", "late held", "overwritten held", "ttl held"];
  assertEquals(await values(), held);

  const forced = await kv.planRollback({ prefix: "", to, includeLeased: true });
  assertEquals(reasons(await kv.applyRollback(forced)), ["raftkv lock"]);
  assertEquals(await values(), ["freed old", "late 4", "overwritten 11"]);
});

Deno.test("a resumed rollback writes the remaining keys and keeps other clients' later writes", async () => {
  await using kv = await RaftKV.open({ directory: ":memory:" });
  const to = await fill(kv, numbered("k/", 1_100));
  await kv.deleteRange({ prefix: "k/" });
  const plan = await kv.planRollback({ prefix: "k/", to });
  const stop = new AbortController();
  await assertRejects(() =>
    kv.applyRollback(plan, { signal: stop.signal, onProgress: () => stop.abort() })
  );
  const written = await kv.count({ prefix: "k/" });
  assert(written > 0 && written < 1_000, `${written}`);
  await kv.put("k/01099", "newer");
  await kv.put("k/other", "newer");

  const rest = await kv.planRollback({ prefix: "k/", to, until: plan.until });
  assertEquals(rest.skipped, [{ key: "k/01099", reason: "changed" }]);
  await kv.compact(rest.revision);
  assertEquals((await kv.applyRollback(rest)).restored, 1_099 - written);
  assertEquals(await kv.count({ prefix: "k/" }), 1_101);
});

Deno.test(
  "a rollback restores entries at the size limits, and skips larger entries as too_large",
  heavy,
  async () => {
    await using kv = await RaftKV.open({ directory: ":memory:" });
    const { keyBytesMax, valueBytesMax } = LIMITS;
    const bytes = (size: number) => new RawValue(`"${new Uint8Array(size).toBase64()}"`, "base64");
    const text = (part: string, count: number) => rawJson(JSON.stringify(part.repeat(count)));
    const to: PastEntry[] = [
      { key: "\x01".repeat(keyBytesMax), raw: text("\0", 257_000) },
      { key: "a", raw: bytes(valueBytesMax) },
      { key: "b", raw: text("é", valueBytesMax / 2) },
      { key: "c", raw: bytes(valueBytesMax + 1) },
      { key: "d", raw: text("\0", 300_000) },
      { key: "é".repeat(keyBytesMax / 2 + 1), raw: rawJson("1") },
    ];
    const { restored, skipped } = await kv.applyRollback(await kv.planRollback({ prefix: "", to }));
    assertEquals(skipped, to.slice(3).map(({ key }) => ({ key, reason: "too_large" as const })));
    assertEquals(restored, 3);
    for (const { key, raw } of to.slice(0, 3)) assert((await kv.get(key))?.raw.json === raw.json);
  },
);

Deno.test("isClaimKey recognizes an etcd lock key by the lease id in its name", () => {
  assert(isClaimKey("/jobs/lock/1a", "26"));
  assert(isClaimKey("/jobs/lock/694d8f0c7a2b3c01", `${2 ** 52 + 5}`));
  assert(!isClaimKey("services/1b", "26") && !isClaimKey("/jobs/lock/1a", undefined));
});

Deno.test(
  "deletePrefix uses one transaction if the keys fit, and batches otherwise",
  heavy,
  async () => {
    await using kv = await RaftKV.open({ directory: ":memory:" });
    const long = numbered(`long/${"x".repeat(2_000)}`, 600);
    await fill(kv, ["few/a", "few/b", "many", "many0", ...numbered("many/", 4_100), ...long]);
    const few = await kv.deletePrefix("few/");
    assertEquals([few.deleted, few.batches, few.firstRevision], [2, 1, few.revision]);
    for (const [prefix, count] of [["many/", 4_100], ["long/", 600]] as const) {
      const { deleted, batches, firstRevision } = await kv.deletePrefix(prefix);
      assertEquals([deleted, batches > 1], [count, true]);
      assertEquals(await kv.count({ prefix, revision: firstRevision - 1 }), count);
    }
    assertEquals((await kv.listKeys()).items.map(({ key }) => key), ["many", "many0"]);
    await assertRejects(() => kv.deletePrefix(""), TypeError);
  },
);

Deno.test("history pages through one key's versions, with timestamps that revisionAt maps back to revisions", async () => {
  await using kv = await RaftKV.open({ directory: ":memory:" });
  await until("times", async () => (await kv.status()).clusterVersion === STATE_VERSIONS.latest);
  const first = await kv.put("k", rawJson("12345678901234567890"));
  await kv.put("k1", 1);
  const gone = await kv.delete("k");
  const last = await kv.put("k", "x".repeat(LIMITS.valueBytesMax));
  const page = await kv.history({ key: "k" });
  assertEquals([page.versions.map(({ revision }) => revision), page.next], [
    [last.revision],
    gone.revision,
  ]);
  const { versions: [deletion, write], next } = await kv.history({
    key: "k",
    revision: page.next!,
  });
  assertEquals([deletion?.kv, write?.revision, next], [null, first.revision, null]);
  const timeMs = write!.timeMs!;
  assert((await kv.revisionAt({ timeMs })).revision >= first.revision);
  assertEquals((await kv.changes({ revision: first.revision })).revisions[0]?.timeMs, timeMs);
  await assertRejects(() => kv.revisionAt({ agoMs: 3_600_000 }), Error, "The history begins at 2");
  await assertRejects(
    () => kv.revisionAt({ timeMs: Date.now() + 3_600_000 }),
    Error,
    "in the future",
  );
});

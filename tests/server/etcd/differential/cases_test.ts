// Limits, streams, locks and elections, which random calls do not reach, in etcd and RaftKV.

import { assert, assertEquals } from "@std/assert";
import { ALL_KEYS, prefix, type Request } from "../../../support/etcd/client.ts";
import { ETCD } from "../../../support/etcd/servers.ts";
import { needs } from "../../../support/needs.ts";
import { type Cases, fill, keys, puts } from "./cases.ts";
import { DIFFERENCES } from "./differences.ts";
import { assertSame, Pair, TRANSPORTS } from "./pair.ts";
import { Watch } from "./watches.ts";

const LIMITS: Cases = {
  async "a value of 1,500,000 bytes and a key of 16 KiB are stored and watched"(pair) {
    using watch = await Watch.create(pair, { ...ALL_KEYS, prev_kv: true });
    for (const value of ["\xfe".repeat(1_500_000), "\0".repeat(1_500_000)]) {
      await pair.succeed("put", { key: "k".repeat(3_000), value, prev_kv: true });
    }
    await pair.succeed("put", { key: "k".repeat(16_384), value: "long key" });
    await pair.succeed("range", ALL_KEYS);
    await pair.succeed("deleteRange", { ...ALL_KEYS, prev_kv: true });
    await watch.until(pair.revision);
  },

  async "a request above 1.5 MiB is refused"(pair) {
    await pair.succeed("put", { key: "k", value: "v".repeat(1_572_800) });
    await pair.fail("put", { key: "k", value: "v".repeat(1_572_864) }, "request is too large");
    const success = puts(["a", "b"], { value: "v".repeat(800_000) });
    await pair.fail("txn", { success }, "request is too large");
    await pair.fail("put", { key: "k", value: "v".repeat(2_200_000) }, "larger than max");
  },

  async "5,000 keys are compared, listed, sorted and deleted at once"(pair) {
    await fill(pair, 5_000, { value: "v" });
    using watch = await Watch.create(pair, { ...ALL_KEYS, prev_kv: true });
    const compare = [{ ...ALL_KEYS, target: "VERSION", version: "1" }];
    const sorted = { ...ALL_KEYS, sort_order: "DESCEND" };
    const { succeeded } = await pair.succeed("txn", {
      compare,
      success: [{ request_range: sorted }, ...puts(["z"])],
    });
    assertEquals(succeeded, true);
    const revision = `${pair.revision}`;
    const { deleted } = await pair.succeed("deleteRange", { ...prefix("key/"), prev_kv: true });
    assertEquals(deleted, "5000");
    await pair.succeed("range", { ...ALL_KEYS, revision, limit: "10" });
    await watch.until(pair.revision);
  },

  async "a lease holds 5,000 keys"(pair) {
    await pair.succeed("grant", { ID: "11", TTL: "3600" });
    await fill(pair, 5_000, { lease: "11" });
    await pair.succeed("timeToLive", { ID: "11", keys: true });
    await pair.succeed("revoke", { ID: "11" });
    await pair.succeed("range", ALL_KEYS);
  },

  async "each event of a revision of 6 MB has its previous value, also in fragments"(pair) {
    await pair.succeed("grant", { ID: "12", TTL: "3600" });
    await fill(pair, 400, { value: "v".repeat(15_000), lease: "12" });
    using whole = await Watch.create(pair, { ...ALL_KEYS, prev_kv: true });
    using parts = await Watch.create(pair, { ...ALL_KEYS, prev_kv: true, fragment: true });
    await pair.succeed("txn", { success: [{ request_range: ALL_KEYS }] });
    await pair.succeed("revoke", { ID: "12" });
    assertEquals((await whole.until(pair.revision)).events.length, 400);
    assert((await parts.until(pair.revision)).isFragmented);
  },

  async "a write can return nearly 4 MB of range results or previous values"(pair) {
    await fill(pair, 260, { value: "v".repeat(15_000) });
    await pair.succeed("txn", { success: [...puts(["z"]), { request_range: ALL_KEYS }] });
    await pair.succeed("deleteRange", { ...ALL_KEYS, prev_kv: true });
  },

  async "each list in a transaction is limited to 128 items, and nested transactions share that limit"(
    pair,
  ) {
    const compare = keys(128).map((key) => ({ key }));
    await pair.succeed("txn", { compare, success: puts(keys(128)), failure: puts(keys(128)) });
    await pair.fail("txn", { failure: puts(keys(129)) }, "too many operations");
    await pair.fail("txn", { compare: [...compare, { key: "z" }] }, "too many operations");
    const nested = (count: number) => ({
      success: [{ request_txn: { success: puts(keys(count)) } }],
    });
    await pair.succeed("txn", nested(127));
    await pair.fail("txn", nested(128), "too many operations");
    const wide = keys(10).map((name) => ({ request_txn: { success: puts(keys(100, name)) } }));
    await pair.succeed("txn", { success: wide });
    const wrap = (inner: Request) => ({ success: [{ request_txn: inner }] });
    await pair.succeed("txn", keys(20).reduce(wrap, { success: puts(["deep"]) }));
    await pair.fail("txn", { success: [{}] }, "key not found");
  },
};

const SEMANTICS: Cases = {
  async "a write that changes nothing does not increment the revision"(pair) {
    const before = pair.revision;
    await pair.fail("compact", { revision: "-1" }, "has been compacted");
    await pair.succeed("txn", {});
    await pair.succeed("txn", { compare: [{ key: "k", version: "9" }], success: puts(["k"]) });
    await pair.succeed("deleteRange", { key: "k" });
    await pair.succeed("grant", { ID: "13", TTL: "60" });
    await pair.succeed("revoke", { ID: "13" });
    assertEquals(pair.revision, before);
  },

  async "nested comparisons see the state before the transaction, and a key may be deleted twice"(
    pair,
  ) {
    const inner = { compare: [{ key: "k", version: "0" }], success: puts(["saw nothing"]) };
    await pair.succeed("txn", { success: [...puts(["k"]), { request_txn: inner }] });
    const deletion = { request_delete_range: { key: "k", prev_kv: true } };
    await pair.succeed("txn", { success: [deletion, deletion] });
    await pair.succeed("range", ALL_KEYS);
  },

  async "a watch may start at the compact revision"(pair) {
    for (const method of ["put", "put", "deleteRange"] as const) {
      await pair.succeed(method, { key: "k" });
      const revision = pair.revision;
      await pair.succeed("compact", { revision, physical: true });
      using at = await Watch.create(pair, { key: "k", start_revision: revision, prev_kv: true });
      assertEquals((await at.until(revision)).events.length, 1);
      using before = await Watch.create(pair, { key: "k", start_revision: revision - 1 });
      assertEquals((await before.next()).compact_revision, `${revision}`);
    }
  },

  async "a watch may start in the future, and have both filters"(pair) {
    await pair.succeed("put", { key: "k" });
    await pair.succeed("compact", { revision: pair.revision });
    using future = await Watch.create(pair, { key: "k", start_revision: pair.revision + 2 });
    using _none = await Watch.create(pair, { key: "k", filters: ["NOPUT", "NODELETE"] });
    for (const value of ["early", "due"]) await pair.succeed("put", { key: "k", value });
    assertEquals((await future.until(pair.revision)).events.length, 1);
  },

  async "the status has the same fields, and no alarm is raised"(pair) {
    const [theirs, own] = await pair.both((client) => client.call("status"));
    const minorOf = ({ version }: typeof own) => String(version).split(".").slice(0, 2);
    assertEquals([Object.keys(own), minorOf(own)], [Object.keys(theirs), minorOf(theirs)]);
    await pair.succeed("alarm");
    await pair.succeed("alarm", { action: "DEACTIVATE", alarm: "NOSPACE" });
  },

  async "a watch of an empty range is canceled at once"(pair) {
    using _reversed = await Watch.create(pair, { key: "b", range_end: "a" });
    using _empty = await Watch.create(pair, { key: "a", range_end: "a" });
    using smallest = await Watch.create(pair, { key: "" });
    await pair.succeed("put", { key: "\0" });
    await smallest.until(pair.revision);
  },

  async "a lease grant assigns an ID and enforces the minimum TTL, and expiry deletes the lease's keys"(
    pair,
  ) {
    const [theirs, own] = await pair.both(async (client) => {
      const { ID, ...rest } = await client.call("grant", { TTL: "-1" });
      assert(BigInt(ID as string) > 0n);
      await client.call("revoke", { ID });
      return rest;
    });
    assertSame(own, theirs, "grant");
    await pair.succeed("grant", { ID: "14", TTL: "3600" });
    await pair.succeed("put", { key: "k", value: "v", lease: "14" });
    await pair.succeed("put", { key: "k", ignore_value: true, ignore_lease: true, prev_kv: true });
    using watch = await Watch.create(pair, { key: "k", filters: ["NOPUT"] });
    // The headers are not compared: on a busy machine, the lease may expire at any moment.
    await pair.both(async (client) => {
      for (let ID = 100;; ID++) {
        await client.call("grant", { ID, TTL: "0" });
        if ((await client.call("put", { key: "k", lease: ID })).code === undefined) return;
      }
    });
    const { events } = await watch.until(pair.revision + 2);
    assertEquals(events.map(({ type }) => type), ["DELETE"]);
  },
};

const GRPC_STREAMS: Cases = {
  async "the watches of a stream get ids, report progress and are canceled"(pair) {
    using stream = await Watch.create(pair, { key: "a" });
    const ask = (request: Request) => stream.ask(request);
    assertEquals((await ask({ create_request: { key: "b", watch_id: "1" } })).watch_id, "1");
    assertEquals((await ask({ create_request: { key: "c" } })).watch_id, "2");
    assertEquals((await ask({ create_request: { key: "d", watch_id: "2" } })).canceled, true);
    await pair.succeed("put", { key: "b" });
    assertEquals((await stream.next()).watch_id, "1");
    await pair.succeed("put", { key: "unwatched" });
    assertEquals((await ask({ progress_request: {} })).watch_id, "-1");
    // Neither of these gets a response.
    stream.send({ cancel_request: { watch_id: "99" } });
    stream.send({});
    assertEquals((await ask({ cancel_request: { watch_id: "1" } })).canceled, true);
    await pair.succeed("put", { key: "b" });
    await pair.succeed("put", { key: "c" });
    assertEquals((await stream.next()).watch_id, "2");
    assertEquals((await ask({ create_request: { key: "e" } })).watch_id, "3");
  },

  async "one stream renews several leases"(pair) {
    await pair.succeed("grant", { ID: "-15", TTL: "600" });
    const [theirs, own] = await pair.both(async (client) => {
      using stream = client.stream("keepAlive", { ID: "-15" });
      for (const ID of ["404", "0", "-15"]) stream.send({ ID });
      return [await stream.next(), await stream.next(), await stream.next(), await stream.next()];
    });
    assertSame(own, theirs, "keepAlive");
  },
};

/** The `.proto` files of the gRPC client lack Lock and Election; the Go program calls them there. */
const GATEWAY: Cases = {
  async "JSON may have names in camel case, numbers, nulls and unknown fields"(pair) {
    await pair.succeed("put", { key: "b", value: null, unknown: [{}], lease: 0 });
    await pair.succeed("put", { key: "a", prevKv: true, ignoreLease: null });
    const all = { key: "a", rangeEnd: btoa("\0") };
    await pair.succeed("range", { ...all, sortOrder: 2, sort_target: 3, keysOnly: true, limit: 1 });
    const compare = [{ key: "a", result: 1, target: 2, modRevision: 1 }];
    await pair.succeed("txn", { compare, success: [{ requestRange: all }], failure: null });
  },

  async "a lock passes to the next lease when it is released"(pair) {
    const name = btoa("lock");
    for (const ID of ["255", "-256"]) await pair.succeed("grant", { ID, TTL: "3600" });
    const { key } = await pair.succeed("lock", { name, lease: "255" });
    await pair.succeed("lock", { name, lease: "255" });
    using watch = await Watch.create(pair, prefix("lock/"));
    const waiting = pair.succeed("lock", { name, lease: "-256" });
    await watch.until(pair.revision + 1);
    await pair.succeed("unlock", { key });
    await waiting;
    await pair.succeed("range", ALL_KEYS);
    await pair.fail("lock", { name, lease: "404" }, "lease not found");
  },

  async "a leader proclaims and resigns, and observers see it"(pair) {
    const name = btoa("election");
    await pair.fail("leader", { name }, "no leader");
    for (const ID of ["21", "22"]) await pair.succeed("grant", { ID, TTL: "3600" });
    const { leader } = await pair.succeed("campaign", { name, lease: "21", value: "first" });
    using theirs = pair.clients[0].stream("observe", { name });
    using own = pair.clients[1].stream("observe", { name });
    const observe = async () => assertSame(await own.next(), await theirs.next(), "observe");
    await observe();
    await pair.fail("proclaim", { leader: { ...leader as Request, lease: "404" } }, "not found");
    await pair.fail("campaign", { name, lease: "404" }, "lease not found");
    await pair.succeed("proclaim", { leader, value: "again" });
    await observe();
    using watch = await Watch.create(pair, prefix("election/"));
    const waiting = pair.succeed("campaign", { name, lease: "22", value: "second" });
    await watch.until(pair.revision + 1);
    await pair.succeed("leader", { name });
    await pair.succeed("resign", { leader });
    await waiting;
    await observe();
    await pair.fail("proclaim", { leader, value: "late" }, "not leader");
    await pair.fail("proclaim", { value: "nobody" }, "must be provided");
    await pair.fail("resign", {}, "must be provided");
  },
};

for (const transport of TRANSPORTS) {
  Deno.test(
    `[system] RaftKV matches real etcd on size limits, edge cases and streaming calls over ${transport}`,
    needs(ETCD),
    async (t) => {
      await using pair = await Pair.start(transport);
      const own = transport === "gRPC" ? GRPC_STREAMS : GATEWAY;
      for (
        const [name, run] of Object.entries({ ...SEMANTICS, ...own, ...LIMITS, ...DIFFERENCES })
      ) {
        await t.step(name, () => run(pair));
        await pair.clear();
      }
    },
  );
}

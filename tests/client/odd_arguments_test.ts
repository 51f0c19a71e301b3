// A call means the same on every transport, whatever its arguments are.

import { assertEquals, assertRejects } from "@std/assert";
import {
  connect,
  type ConnectedClient,
  KvError,
  put,
  range,
  removeAll,
  when,
} from "@raftkv/client";
import { RaftKV } from "@raftkv/embed";
import { startMember } from "@raftkv/embed/member";
import { InProcessCluster } from "../support/harness/in_process_cluster.ts";
import { heavy } from "../support/heavy.ts";
import { slow } from "../support/needs.ts";

const PATIENT = { timeoutMs: 60_000 };
const HALF_EMOJI = "😀".slice(0, 1);
const ODD = [
  ...[undefined, null, true, 1, 1.5, -1, NaN, Infinity, 1n, Symbol("a"), () => "a"],
  ...[[], ["a"], [1], {}, new String("a"), new Date(0), Uint8Array.of(97)],
  ...["", "1", "true", ".", "..", "a/../b", "a b+%2F?#&=", "\0", "\n", "€", HALF_EMOJI],
  ...["€".repeat(2_048), "k".repeat(100_000)],
] as never[];
/** The keys that an odd argument would hit if it were turned into text. */
const KEYS = ["1", "a", "true", "null", "undefined", "\ufffd", "\ufffd/a"];

type Call = (kv: ConnectedClient, odd: never) => Promise<unknown>;

const READS: readonly Call[] = [
  (kv, key) => kv.get(key),
  (kv, revision) => kv.get("none", { revision }),
  (kv, consistency) => kv.get("a", { consistency }),
  (kv, requestId) => kv.get("a", { requestId }),
  (kv, prefix) => kv.count({ prefix }),
  (kv, end) => kv.listPage({ end }),
  (kv, limit) => kv.listPage({ limit }),
  (kv, key) => kv.history({ key, limit: 1 }).then(({ versions }) => versions.length),
  (kv, contains) => kv.search({ contains }),
  (kv, delimiter) => kv.folder({ delimiter }),
  (kv, details) => kv.folder({ details }),
  (kv, id) => kv.leaseTime(id),
  (kv, name) => kv.elected(name),
  (kv, prefix) => firstOf(kv.watch({ prefix, bookmarks: true })),
  (kv, key) => firstOf(kv.watch({ key, initial: true })),
  (kv, only) => firstOf(kv.watch({ only, bookmarks: true })),
];
const WRITES: readonly Call[] = [
  (kv, key) => kv.delete(key),
  (kv, key) => kv.increment(key),
  (kv, prefix) => kv.deleteRange({ prefix }),
  (kv, start) => kv.deleteRange({ start }),
  (kv, prefix) => kv.deletePrefix(prefix),
  (kv, requestId) => kv.delete("a", { requestId }),
  (kv, lease) => kv.put("a", 2, { lease }),
  async (kv, prefix) => await kv.txn().then(removeAll({ prefix })).commit(),
  async (kv, limit) => await kv.txn().then(range({ prefix: "a", limit })).commit(),
  async (kv, version) => await kv.txn().if(when("none").version("=", version)).commit(),
  (kv, name) => kv.auth.deleteRole(name),
  (kv, member) => kv.changeMembers({ remove: [member] }),
];

async function firstOf(events: AsyncIterable<unknown>): Promise<unknown> {
  for await (const event of events) return event;
}

/** Returns the result without what differs between stores, or the kind of the failure. */
function outcomeOf(result: Promise<unknown>): Promise<string> {
  const replace = (name: string, part: unknown) =>
    /revision|timeMs|earliestMs|cursor/i.test(name)
      ? undefined
      : typeof part === "bigint"
      ? `${part}`
      : part;
  return result.then(
    (value) => JSON.stringify(value ?? null, replace),
    (error) => error instanceof KvError ? `${error.code}, ${error.outcome}` : error.name,
  );
}

/** Makes every call with every odd argument, and returns the outcomes and the keys that were left. */
async function outcomesAt(kv: ConnectedClient): Promise<string[]> {
  const outcomes = [];
  const fill = () => kv.txn().then(...KEYS.map((key) => put(key, 1))).commit();
  await fill();
  for (const call of [...READS, ...WRITES]) {
    for (const odd of ODD) {
      const name = `${call} with ${Deno.inspect(odd, { strAbbreviateSize: 20 })}`;
      outcomes.push(`${name}: ${await outcomeOf(call(kv, odd))}`);
      if (READS.includes(call)) continue;
      const { items } = await kv.listKeys();
      outcomes.push(`${name} leaves ${items.map(({ key }) => key)}`);
      if (items.length === KEYS.length) continue;
      await kv.deleteRange({ all: true });
      await fill();
    }
  }
  return outcomes;
}

Deno.test("[system] odd arguments have the same outcome on every transport", slow, async () => {
  await using cluster = new InProcessCluster();
  await using bySocket = await RaftKV.open({ directory: ":memory:", listen: "127.0.0.1:0" });
  await using byHttp = await RaftKV.open({ directory: ":memory:", listen: "127.0.0.1:0" });
  await using socket = connect({ ...PATIENT, endpoints: [bySocket.node.url] });
  await using http = connect({ ...PATIENT, endpoints: [byHttp.node.url], webSocket: false });
  await using embedded = await RaftKV.open({ ...PATIENT, directory: ":memory:" });
  await using member = await startMember({
    ...PATIENT,
    directory: cluster.path("member"),
    listen: "127.0.0.1:0",
    onEvent() {},
  });
  const expected = await outcomesAt(socket);
  assertEquals(expected.filter((each) => /: (timeout|internal|\w+, unknown)/.test(each)), []);
  for (const [way, kv] of Object.entries({ http, embedded, member: member.kv })) {
    const differences = (await outcomesAt(kv))
      .flatMap((each, at) => each === expected[at] ? [] : [[expected[at], each]]);
    assertEquals(differences, [], way);
  }
});

Deno.test("a request that cannot be sent fails as not_applied, without an attempt", async () => {
  const fetch = () => Promise.reject(new Error("It was sent"));
  await using kv = connect({ endpoints: ["http://n1.test"], fetch, timeoutMs: Infinity });
  const calls = [
    () => kv.deleteRange({ prefix: HALF_EMOJI }),
    () => kv.namespace("shop").deleteRange({ start: HALF_EMOJI }),
    () => kv.deletePrefix(HALF_EMOJI),
    () => kv.planRollback({ prefix: HALF_EMOJI, to: 1 }),
    () => kv.watch({ prefix: HALF_EMOJI }).next(),
    () => kv.mirror(HALF_EMOJI),
    () => kv.lock(HALF_EMOJI),
    () => kv.put("a", 1, { requestId: "two\nlines" }),
    () => kv.put("a", 1, { ttl: 1n as never }),
    () => kv.compact(1n as never),
    () => kv.auth.deleteRole(undefined as never),
    () => kv.auth.revokeToken(".."),
  ];
  for (const call of calls) {
    const { outcome, retryable } = await assertRejects(call, KvError, "Invalid", String(call));
    assertEquals([outcome, retryable], ["not_applied", false]);
  }
});

Deno.test(
  "numbers that are given as digits, and lease ids as numbers, stay valid",
  heavy,
  async () => {
    await using kv = await RaftKV.open({ ...PATIENT, directory: ":memory:" });
    const { lease } = await kv.put("a", 1, { ttl: "600" as never });
    assertEquals((await kv.leaseTime(Number(lease) as never))?.keys, ["a"]);
  },
);

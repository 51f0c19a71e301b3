// KV Connect on the wire: its versions, bad requests and tokens.

import {
  assert,
  assertEquals,
  assertMatch,
  assertNotEquals,
  assertStringIncludes,
} from "@std/assert";
import {
  ATOMIC_WRITE,
  ATOMIC_WRITE_OUTPUT,
  type AtomicWrite,
  type Mutation,
  MUTATION_TYPE,
  type ReadRange,
  SNAPSHOT_READ,
  WATCH,
} from "@raftkv/core/kv-connect";
import type { RunningNode } from "@raftkv/server";
import * as fc from "fast-check";
import { serialize } from "node:v8";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { heavy } from "../../support/heavy.ts";

type Call = readonly [path: string, body: Uint8Array | string, headers?: Record<string, string>];

const tuple = (...parts: string[]) => parts.map((part) => `\x02${part}\0`).join("");
const SET = { key: tuple("own", "a"), mutationType: MUTATION_TYPE.set, value: { encoding: 3 } };
const ALL = { start: "\0", end: "\xff", limit: 1 };
const write = (message: AtomicWrite): Call => ["app/atomic_write", ATOMIC_WRITE.encode(message)];
const mutate = (change: Mutation) => write({ mutations: [SET, { ...SET, ...change }] });
const read = (
  ...ranges: ReadRange[]
): Call => ["app/snapshot_read", SNAPSHOT_READ.encode({ ranges })];
const watch = (
  ...keys: string[]
): Call => ["app/watch", WATCH.encode({ keys: keys.map((key) => ({ key })) })];

function post(node: RunningNode, [path, body, headers]: Call, token = "any"): Promise<Response> {
  const init = {
    method: "POST",
    body: body as BodyInit,
    headers: { authorization: `Bearer ${token}`, ...headers },
  };
  return node.fetch(new Request(`${node.url}/deno/${path}`, init));
}

Deno.test("the metadata exchange picks the highest common protocol version and returns a distinct id per database", async () => {
  await using site = new InProcessCluster();
  const node = await site.start({ data: ":memory:" });
  const open = async (name: string, body = "") => await (await post(node, [name, body])).json();
  const [first, second] = [await open("app"), await open("app", '{"supportedVersions":[1,2,9]}')];
  assertEquals([first.version, first.endpoints[0].url], [1, `${node.url}/deno/app`]);
  assertEquals([second.version, second.endpoints[0].url, second.databaseId], [
    2,
    "./../deno/app",
    first.databaseId,
  ]);
  assertNotEquals((await open("other")).databaseId, first.databaseId);
});

const BAD: readonly (readonly [Call, string])[] = [
  [["a%20b", ""], "name of a database"],
  [["app", "{"], "not valid JSON"],
  [["app", '{"supportedVersions":[4]}'], "none of 1, 2 and 3"],
  [["app/watch", "", { "x-denokv-version": "4" }], "2 or 3"],
  [["app/watch", "", { "x-denokv-database-id": "other" }], "open it again"],
  [["app/watch?timeout=never", ""], "timeout"],
  [["app/atomic_write", "", { "idempotency-key": "1/x" }], "Idempotency-Key"],
  [["app/atomic_write", mutate({})[1].slice(0, -1)], "exceeds the remaining data"],
  [["app/atomic_write", Uint8Array.of(0x10, 1)], "another type"],
  [
    ["app/atomic_write", Uint8Array.fromHex("12140a012712021003180120feffffffffffffffff01")],
    "negative",
  ],
  [write({ mutations: [SET], enqueue: new Uint8Array() }), "Queues"],
  [write({ mutations: Array(1_001).fill(SET) }), "more than 1000 mutations"],
  [write({ checks: Array(101).fill(SET) }), "more than 100 checks"],
  [write({ checks: [{ ...SET, versionstamp: "short" }] }), "ten bytes"],
  [write({ checks: [{ ...SET, relation: 4 }] }), "unknown relation"],
  [mutate({ mutationType: 6 }), "unknown type"],
  [mutate({ key: "" }), "at least one part"],
  [mutate({ key: "\x02open" }), "encoding of Deno KV"],
  [mutate({ key: tuple("\xc3") }), "encoding of Deno KV"],
  [mutate({ key: tuple("k".repeat(2_048)) }), "2,048"],
  [mutate({ value: { encoding: 2, data: new Uint8Array(7) } }), "no valid encoding"],
  [mutate({ value: { encoding: 3, data: new Uint8Array(1_048_577) } }), "1,048,576"],
  [
    mutate({ mutationType: MUTATION_TYPE.sum, value: { encoding: 2, data: new Uint8Array(8) } }),
    "non-U64 value",
  ],
  [read({ ...ALL, limit: 0 }), "limit"],
  [read(ALL, { ...ALL, limit: 1_000 }), "limit"],
  [read(...Array(11).fill(ALL)), "more than 10 ranges"],
  [read({ ...ALL, start: "\x21\x01" }), "encoding of Deno KV"],
  [watch(...Array(11).fill(SET.key)), "more than 10 keys"],
];

Deno.test("a bad request gets 400 with its reason, and changes nothing", async () => {
  await using site = new InProcessCluster();
  const node = await site.start({ data: ":memory:" });
  for (const [call, reason] of BAD) {
    const response = await post(node, call);
    assertStringIncludes(await response.text(), reason);
    assertEquals([response.status, response.headers.get("raftkv-revision")], [400, "1"], reason);
  }
});

Deno.test(
  "randomly corrupted requests get 200 or 400, cause no internal error and store nothing unreadable",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    const node = await site.start({ data: ":memory:" });
    const value = { encoding: 1, data: serialize({ a: [1, 2.5, "é☃", null], 7: { b: true } }) };
    const bigint = serialize(2n ** 70n);
    const sum = {
      key: "\x15\x05",
      mutationType: MUTATION_TYPE.sum,
      value: { encoding: 1, data: bigint },
      sumMax: bigint,
      sumClamp: true,
    };
    const calls = fc.constantFrom(mutate({ value }), mutate(sum), read({ ...ALL, start: SET.key }));
    const statuses = new Set<number>();
    for (
      const [[path, body], at, byte] of await fc.sample(fc.tuple(calls, fc.nat(), fc.nat(255)), {
        seed: 1,
        numRuns: 1_000,
      })
    ) {
      statuses.add(
        (await post(node, [path, (body as Uint8Array).with(at % body.length, byte)])).status,
      );
      assert((await post(node, read({ start: SET.key, end: "\xff", limit: 1 }))).ok);
    }
    assertEquals(statuses, new Set([200, 400]));
    assertEquals(site.events.filter(({ kind }) => kind === "internal_error"), []);
  },
);

Deno.test("atomic_write returns the indexes of the failed checks", async () => {
  await using site = new InProcessCluster();
  const node = await site.start({ data: ":memory:" });
  const output = async (call: Call) =>
    ATOMIC_WRITE_OUTPUT.decode(await (await post(node, call)).bytes());
  const { versionstamp = "" } = await output(mutate({}));
  const checks = ["", versionstamp, `${versionstamp.slice(0, 9)}\x01`]
    .flatMap((versionstamp) =>
      [0, 1, 2, 3].map((relation) => ({ key: SET.key, versionstamp, relation }))
    );
  const { status, failedChecks } = await output(write({ checks }));
  assertEquals([status, failedChecks], [2, [0, 2, 5, 6, 7, 8, 11]]);
});

Deno.test("a token can access only the Deno KV keys that its roles allow, and revoking it ends its watch", async () => {
  await using site = new InProcessCluster();
  const { node, root, token } = await site.withTenant();
  await root.auth.putRole("own", {
    read: ["deno/app/'own'/"],
    write: ["deno/app/'own'/", "deno/app/'drop'"],
  });
  const [own, drop] = [tuple("own"), tuple("drop")];
  const { sum, deletePrefix, setVersionstampedKey } = MUTATION_TYPE;
  const allowed: Call[] = [
    ["app", ""],
    mutate({ key: drop }),
    mutate({ key: own, mutationType: setVersionstampedKey }),
    mutate({ key: own, mutationType: deletePrefix }),
    read({ start: `${own}\0`, end: `${own}\xff`, limit: 1 }),
  ];
  const denied: Call[] = [
    mutate({ key: own }),
    mutate({ key: "", mutationType: deletePrefix }),
    mutate({ key: drop, mutationType: sum }),
    write({ checks: [{ key: drop }] }),
    ["other/atomic_write", mutate({})[1]],
    read({ start: SET.key, end: `${SET.key}\0`, limit: 1 }, ALL),
    read({ ...ALL, countOnly: true }),
    watch(SET.key, drop),
  ];
  for (const call of allowed) assertEquals((await post(node, call, token)).status, 200);
  for (const call of denied) {
    assertMatch(await (await post(node, call, token)).text(), /^The token may not/);
  }
  const watched = (await post(node, watch(SET.key), token)).body!.getReader();
  assertEquals((await watched.read()).done, false);
  await root.auth.revokeToken("tenant");
  assertEquals((await watched.read()).done, true);
  for (const call of [...allowed, ...denied, read(), watch()]) {
    assertEquals((await post(node, call, token)).status, 401);
  }
});

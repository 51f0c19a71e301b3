// Writes refuse an option that they do not know. Reads, and the methods of Deno KV, ignore it.

/// <reference lib="deno.unstable" />

import { assertEquals, assertRejects, assertThrows } from "@std/assert";
import {
  type Auth,
  connect,
  type ConnectedClient,
  increment,
  KvError,
  type Namespace,
  put,
  range,
  remove,
  removeAll,
  whenCount,
  whenEvery,
} from "@raftkv/client";
import { defineStateMachine, RaftKV } from "@raftkv/embed";
import { IN_MEMORY, InProcessCluster } from "../support/harness/in_process_cluster.ts";
import { heavy } from "../support/heavy.ts";
import { membersOf } from "./contract/usage.ts";

/** An unknown option. The type hides it from the compiler, as a JavaScript program would. */
const UNKNOWN: Record<never, never> = { ifRevision: 1 };
const UNKNOWN_MESSAGE = 'Unknown option "ifRevision"';
const LONG = { ttl: 600 };
const PATIENT = { timeoutMs: 60_000 };
const ANY = {
  "~standard": { version: 1, vendor: "test", validate: (value: unknown) => ({ value }) },
} as const;

/** Calls by the name of the method that they use. */
type Calls<Subject> = {
  readonly [Name in keyof Subject]?: readonly ((subject: Subject) => Promise<unknown>)[];
};

const NAMESPACE_WRITES: Calls<Namespace> = {
  put: [(kv) => kv.put("a", 1, UNKNOWN)],
  delete: [(kv) => kv.delete("a", UNKNOWN)],
  increment: [(kv) => kv.increment("a", UNKNOWN)],
  update: [(kv) => kv.update("a", () => Promise.reject(new Error("It was called")), UNKNOWN)],
  deleteRange: [
    (kv) => kv.deleteRange({ prefix: "a" }, UNKNOWN),
    (kv) => kv.deleteRange({ start: "a", ...UNKNOWN }),
  ],
  deletePrefix: [(kv) => kv.deletePrefix("a", UNKNOWN)],
  txn: [(kv) => kv.txn().then(put("a", 1)).commit(UNKNOWN)],
  collection: [
    (kv) => kv.collection("c/", ANY).put("a", 1, UNKNOWN),
    (kv) => kv.collection("c/", ANY).update("a", () => 1, UNKNOWN),
    (kv) => kv.collection("c/", ANY).delete("a", UNKNOWN),
  ],
  lease: [(kv) => kv.lease({ ...LONG, ...UNKNOWN })],
  adoptLease: [(kv) => kv.adoptLease("1", UNKNOWN)],
  register: [(kv) => kv.register("a", 1, UNKNOWN)],
  lock: [(kv) => kv.lock("a", UNKNOWN)],
  tryLock: [(kv) => kv.tryLock("b", UNKNOWN)],
  withLock: [(kv) => kv.withLock("c", () => {}, UNKNOWN)],
  elect: [(kv) => kv.elect("a", UNKNOWN)],
};

const ADMIN_WRITES: Calls<ConnectedClient> = {
  applyRollback: [
    async (kv) => await kv.applyRollback(await kv.planRollback({ prefix: "a", to: 1 }), UNKNOWN),
  ],
  compact: [(kv) => kv.compact(1, UNKNOWN)],
  raiseRevision: [(kv) => kv.raiseRevision(9, UNKNOWN)],
  takeSnapshot: [(kv) => kv.takeSnapshot(UNKNOWN)],
  changeMembers: [(kv) => kv.changeMembers({ remove: ["n9"] }, UNKNOWN)],
  moveLeader: [(kv) => kv.moveLeader("n9", UNKNOWN)],
};

const AUTH_WRITES: Calls<Auth> = {
  configure: [(auth) => auth.configure({ audit: true }, UNKNOWN)],
  putRole: [(auth) => auth.putRole("app", {}, UNKNOWN)],
  deleteRole: [(auth) => auth.deleteRole("app", UNKNOWN)],
  createToken: [(auth) => auth.createToken("ci", { roles: ["root"], ...UNKNOWN })],
  bindCertificate: [(auth) => auth.bindCertificate("ci", { roles: ["root"], ...UNKNOWN })],
  revokeToken: [(auth) => auth.revokeToken("ci", UNKNOWN)],
};

/** The methods of the client and of `auth` that change nothing, or take no options. */
const OTHER_METHODS: readonly string[] = [
  ...["get", "list", "listPage", "listKeys", "count", "watch", "mirror", "elected", "observe"],
  ...["leaseTime", "leases", "folder", "sizes", "search", "history", "changes", "diff"],
  ...["revisionAt", "planRollback", "members", "describeNode", "samples", "clients", "status"],
  ...["leader", "health", "metrics", "backup", "auditLog", "roles", "tokens", "lastChange"],
  ...["namespace", "close"],
];

/** Connects to a new node, and records the requests that may change something. */
async function connectRecordingWrites(cluster: InProcessCluster) {
  const { url } = await cluster.start({});
  const writes: string[] = [];
  const kv = connect({
    ...PATIENT,
    endpoints: [url],
    fetch: (target, init) => {
      const method = init?.method ?? "GET";
      if (method !== "GET") writes.push(`${method} ${target}`);
      return fetch(target, init);
    },
  });
  return Object.assign(kv, { writes });
}

async function assertEachRefused<Subject>(subject: Subject, calls: Calls<Subject>): Promise<void> {
  for (const call of Object.values<Calls<Subject>[keyof Subject]>(calls).flatMap((each) => each!)) {
    await assertRejects(() => call(subject), TypeError, UNKNOWN_MESSAGE, String(call));
  }
}

Deno.test(
  "every write of a client and a namespace refuses an unknown option, and sends nothing",
  heavy,
  async () => {
    await using cluster = new InProcessCluster(IN_MEMORY);
    await using kv = await connectRecordingWrites(cluster);
    await kv.put("a", 1);
    assertEquals(kv.writes.splice(0).at(-1)?.split(" ")[0], "PUT");
    await assertEachRefused<Namespace>(kv, NAMESPACE_WRITES);
    await assertEachRefused(kv.namespace("shop"), NAMESPACE_WRITES);
    await assertEachRefused<ConnectedClient>(kv, ADMIN_WRITES);
    await assertEachRefused(kv.auth, AUTH_WRITES);
    assertEquals(kv.writes, []);
  },
);

Deno.test("every method of the client is in the table of writes, or listed as another method", async () => {
  await using kv = connect({
    endpoints: ["http://n1.test"],
    fetch: () => Promise.reject(new TypeError()),
  });
  const listed = [
    ...Object.keys({ ...NAMESPACE_WRITES, ...ADMIN_WRITES, ...AUTH_WRITES }),
    ...OTHER_METHODS,
  ];
  const methods = [...membersOf(kv), ...membersOf(kv.auth)]
    .flatMap(([key, { value }]) =>
      typeof key === "string" && typeof value === "function" ? key : []
    );
  assertEquals(
    new Set(methods),
    new Set(listed),
    "Check the options of a write with checkOptionNames, and add it to a table here",
  );
});

Deno.test(
  "a lease, a lock and a registration stay as they are if a change has an unknown option",
  heavy,
  async () => {
    await using cluster = new InProcessCluster(IN_MEMORY);
    await using kv = await connectRecordingWrites(cluster);
    await using lease = await kv.lease(LONG);
    await using lock = await kv.lock("a", LONG);
    await using registration = await kv.register("r", 1, LONG);
    kv.writes.length = 0;
    await assertRejects(() => lease.revoke(UNKNOWN), TypeError, UNKNOWN_MESSAGE);
    await assertRejects(() => lock.release(UNKNOWN), TypeError, UNKNOWN_MESSAGE);
    await assertRejects(() => registration.set(2, UNKNOWN), TypeError, UNKNOWN_MESSAGE);
    assertEquals([lease.signal.aborted, lock.signal.aborted], [false, false]);
    assertEquals((await kv.get("r"))?.value, 1);
    assertEquals(kv.writes, []);
  },
);

Deno.test("the writes and conditions of a transaction refuse an unknown option", () => {
  const selection = { start: "a", ...UNKNOWN };
  const parts = [
    () => put("a", 1, UNKNOWN),
    () => remove("a", UNKNOWN),
    () => removeAll({ prefix: "a" }, UNKNOWN),
    () => removeAll(selection),
    () => increment("a", UNKNOWN),
    () => whenEvery(selection),
    () => whenCount(selection),
  ];
  for (const part of parts) assertThrows(part, TypeError, UNKNOWN_MESSAGE, String(part));
});

Deno.test("the error lists the known options, whatever the unknown option's value", () => {
  const putWith = (options: object) => () => put("a", 1, options);
  assertThrows(putWith({ tll: 60 }), TypeError, 'Unknown option "tll"');
  assertThrows(
    putWith({ ifUnchanged: undefined }),
    TypeError,
    'Unknown option "ifUnchanged"; the options are ttl, lease, prevKv',
  );
  assertThrows(putWith({ constructor: 1 }), TypeError, 'Unknown option "constructor"');
});

Deno.test(
  "an embedded store refuses an unknown option of a write, and ignores one of a read",
  heavy,
  async () => {
    await using kv = await RaftKV.open({ directory: ":memory:", ...PATIENT });
    await assertEachRefused<Namespace>(kv, NAMESPACE_WRITES);
    await kv.put("a", 1);
    const keys = { prefix: "a", ...UNKNOWN };
    assertEquals((await kv.get("a", UNKNOWN))?.value, 1);
    assertEquals(await kv.count(keys), 1);
    assertEquals((await kv.listPage(keys)).items.length, 1);
    assertEquals((await Array.fromAsync(kv.list(keys))).length, 1);
    assertEquals((await kv.folder(keys)).items.length, 1);
    assertEquals((await kv.txn().then(range(keys)).commit()).results[0]?.count, 1);
    await using mirror = await kv.mirror("", UNKNOWN);
    assertEquals(mirror.get("a"), 1);
  },
);

Deno.test(
  "ifUnchanged takes a whole entry, and update, which has its own condition, refuses it",
  heavy,
  async () => {
    await using kv = await RaftKV.open({ directory: ":memory:", ...PATIENT });
    await kv.put("a", 1);
    const condition: object = { ifUnchanged: await kv.get("a") };
    await assertRejects(() => kv.update("a", () => 2, condition), TypeError, '"ifUnchanged"');
    assertEquals((await kv.put("a", 2, condition)).version, 2);
  },
);

Deno.test("the bulk operations give timeoutMs and requestId to each request", heavy, async () => {
  await using cluster = new InProcessCluster(IN_MEMORY);
  const { url } = await cluster.start({});
  const seen = new Set<string | null>();
  const record: typeof fetch = (input, init) => {
    const request = new Request(input, init);
    seen.add(request.headers.get("x-request-id"));
    return fetch(request);
  };
  await using kv = connect({
    ...PATIENT,
    endpoints: [url],
    webSocket: false,
    discover: false,
    fetch: record,
  });
  const { revision } = await kv.put("a", 1);
  seen.clear();
  const options = { timeoutMs: 30_000, requestId: "bulk" };
  await kv.deletePrefix("a", options);
  await kv.applyRollback(await kv.planRollback({ prefix: "a", to: revision, ...options }), options);
  assertEquals([...seen], ["bulk"]);
  assertEquals((await kv.get("a"))?.value, 1);

  const fail = () => Promise.reject(new TypeError("Connection refused"));
  await using cutOff = connect({
    endpoints: [url],
    webSocket: false,
    fetch: fail,
    timeoutMs: Infinity,
  });
  await assertRejects(() => cutOff.deletePrefix("a", { timeoutMs: 1 }), KvError);
});

Deno.test("the node refuses a misspelled field of an administrative change", heavy, async () => {
  await using cluster = new InProcessCluster(IN_MEMORY);
  const { url } = await cluster.start({});
  for (const transport of [{}, { webSocket: false }] as const) {
    await using kv = connect({ ...PATIENT, ...transport, endpoints: [url] });
    const changes = [
      () => kv.changeMembers({ remove: ["n9"], ...UNKNOWN }),
      () => kv.auth.configure({ audit: true, ...UNKNOWN }),
      () => kv.auth.putRole("app", { read: ["a"], ...UNKNOWN }),
    ];
    for (const change of changes) await assertRejects(change, KvError, "ifRevision");
  }
});

Deno.test(
  "a custom state machine refuses an unknown option of a command, and ignores one of a query",
  heavy,
  async () => {
    const counter = defineStateMachine({
      initial: () => 0,
      apply: (count: number, added: number) => ({ state: count + added, result: null }),
      query: (count: number, _: null) => count,
    });
    await using machine = await RaftKV.openMachine(counter, { directory: ":memory:", ...PATIENT });
    await assertRejects(() => machine.propose(1, UNKNOWN), TypeError, UNKNOWN_MESSAGE);
    assertEquals(await machine.query(null, UNKNOWN), 0);
  },
);

Deno.test("the writes of Deno KV ignore an unknown option, as Deno's own do", heavy, async () => {
  using reference = await Deno.openKv(":memory:");
  await using subject = await RaftKV.openKv({ directory: ":memory:", ...PATIENT });
  for (const kv of [reference, subject as unknown as Deno.Kv]) {
    const results = [
      await kv.set(["a"], 1, UNKNOWN),
      await kv.enqueue("job", UNKNOWN),
      await kv.atomic().set(["b"], 1, UNKNOWN).enqueue("job", UNKNOWN).commit(),
    ];
    assertEquals(results.map(({ ok }) => ok), [true, true, true]);
  }
});

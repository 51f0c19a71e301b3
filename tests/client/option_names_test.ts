// Every call refuses an option that it does not know, except for Deno KV's own methods.

/// <reference lib="deno.unstable" />

import {
  assertEquals,
  assertGreater,
  assertRejects,
  assertStringIncludes,
  assertThrows,
} from "@std/assert";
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
import { openKv } from "@raftkv/denokv";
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

const NAMESPACE_CALLS: Calls<Namespace> = {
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
    (kv) => kv.collection("c/", ANY).get("a", UNKNOWN),
    (kv) => kv.collection("c/", ANY).list(UNKNOWN).next(),
    (kv) => kv.collection("c/", ANY).mirror(UNKNOWN),
    async (kv) => await kv.collection("c/", ANY).watch(UNKNOWN).next(),
    async (kv) => await kv.collection("c/", ANY, UNKNOWN).get("a"),
  ],
  lease: [(kv) => kv.lease({ ...LONG, ...UNKNOWN })],
  adoptLease: [(kv) => kv.adoptLease("1", UNKNOWN)],
  register: [(kv) => kv.register("a", 1, UNKNOWN)],
  lock: [(kv) => kv.lock("a", UNKNOWN)],
  tryLock: [(kv) => kv.tryLock("b", UNKNOWN)],
  withLock: [(kv) => kv.withLock("c", () => {}, UNKNOWN)],
  elect: [(kv) => kv.elect("a", UNKNOWN)],
  get: [(kv) => kv.get("a", UNKNOWN)],
  list: [(kv) => kv.list(UNKNOWN).next()],
  listPage: [(kv) => kv.listPage(UNKNOWN)],
  count: [(kv) => kv.count(UNKNOWN)],
  watch: [(kv) => kv.watch(UNKNOWN).next(), (kv) => kv.watch({ initial: true, ...UNKNOWN }).next()],
  mirror: [(kv) => kv.mirror("a", UNKNOWN)],
  leaseTime: [(kv) => kv.leaseTime("1", UNKNOWN)],
  elected: [(kv) => kv.elected("a", UNKNOWN)],
  observe: [async (kv) => await kv.observe("a", UNKNOWN).next()],
};

const ADMIN_CALLS: Calls<ConnectedClient> = {
  applyRollback: [
    async (kv) => await kv.applyRollback(await kv.planRollback({ prefix: "a", to: 1 }), UNKNOWN),
  ],
  compact: [(kv) => kv.compact(1, UNKNOWN)],
  raiseRevision: [(kv) => kv.raiseRevision(9, UNKNOWN)],
  takeSnapshot: [(kv) => kv.takeSnapshot(UNKNOWN)],
  changeMembers: [(kv) => kv.changeMembers({ remove: ["n9"] }, UNKNOWN)],
  moveLeader: [(kv) => kv.moveLeader("n9", UNKNOWN)],
  planRollback: [(kv) => kv.planRollback({ prefix: "a", to: 1, ...UNKNOWN })],
  leases: [(kv) => kv.leases(UNKNOWN).next()],
  search: [(kv) => kv.search({ contains: "a", ...UNKNOWN })],
  history: [(kv) => kv.history({ key: "a", ...UNKNOWN })],
  diff: [(kv) => kv.diff({ from: 1, ...UNKNOWN })],
  listKeys: [(kv) => kv.listKeys(UNKNOWN)],
  folder: [(kv) => kv.folder(UNKNOWN)],
  sizes: [(kv) => kv.sizes(UNKNOWN)],
  changes: [(kv) => kv.changes(UNKNOWN)],
  revisionAt: [(kv) => kv.revisionAt(UNKNOWN)],
  backup: [(kv) => kv.backup(UNKNOWN)],
  auditLog: [(kv) => kv.auditLog(UNKNOWN)],
  status: [(kv) => kv.status(UNKNOWN)],
};

const AUTH_CALLS: Calls<Auth> = {
  configure: [(auth) => auth.configure({ audit: true }, UNKNOWN)],
  putRole: [(auth) => auth.putRole("app", {}, UNKNOWN)],
  deleteRole: [(auth) => auth.deleteRole("app", UNKNOWN)],
  createToken: [(auth) => auth.createToken("ci", { roles: ["root"], ...UNKNOWN })],
  bindCertificate: [(auth) => auth.bindCertificate("ci", { roles: ["root"], ...UNKNOWN })],
  revokeToken: [(auth) => auth.revokeToken("ci", UNKNOWN)],
  status: [(auth) => auth.status(UNKNOWN)],
  roles: [(auth) => auth.roles(UNKNOWN)],
  tokens: [(auth) => auth.tokens(UNKNOWN)],
  lastChange: [(auth) => auth.lastChange("a", UNKNOWN)],
};

const METHODS_WITHOUT_OPTIONS: readonly string[] = ["namespace", "close"];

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
  "every method of a client and a namespace refuses an unknown option, and writes nothing",
  heavy,
  async () => {
    await using cluster = new InProcessCluster(IN_MEMORY);
    await using kv = await connectRecordingWrites(cluster);
    await kv.put("a", 1);
    assertEquals(kv.writes.splice(0).at(-1)?.split(" ")[0], "PUT");
    await assertEachRefused<Namespace>(kv, NAMESPACE_CALLS);
    await assertEachRefused(kv.namespace("shop"), NAMESPACE_CALLS);
    await assertEachRefused<ConnectedClient>(kv, ADMIN_CALLS);
    await assertEachRefused(kv.auth, AUTH_CALLS);
    assertEquals(kv.writes, []);
  },
);

Deno.test("a method that is in no table of calls refuses an unknown option in its last argument", async () => {
  await using kv = connect({
    endpoints: ["http://n1.test"],
    fetch: () => Promise.reject(new TypeError()),
    timeoutMs: 1,
  });
  const listed = [
    ...Object.keys({ ...NAMESPACE_CALLS, ...ADMIN_CALLS, ...AUTH_CALLS }),
    ...METHODS_WITHOUT_OPTIONS,
  ];
  const others = [...membersOf(kv), ...membersOf(kv.auth)].filter(([key, { value }]) =>
    typeof key === "string" && typeof value === "function" && !listed.includes(key)
  );
  assertGreater(others.length, 0);
  for (const [name, { value: method }] of others) {
    const results = await Promise.allSettled(
      [[], ["a"], ["a", 1]].map(async (first) => await method.call(kv, ...first, UNKNOWN)),
    );
    const errors = results.map((each) => each.status === "rejected" ? each.reason : "").join();
    assertStringIncludes(errors, UNKNOWN_MESSAGE, `Use checkOptionNames in ${String(name)}`);
  }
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

Deno.test("the operations and conditions of a transaction refuse an unknown option", () => {
  const selection = { start: "a", ...UNKNOWN };
  const parts = [
    () => put("a", 1, UNKNOWN),
    () => remove("a", UNKNOWN),
    () => removeAll({ prefix: "a" }, UNKNOWN),
    () => removeAll(selection),
    () => increment("a", UNKNOWN),
    () => range(selection),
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
  "an embedded store refuses an unknown option",
  heavy,
  async () => {
    await using kv = await RaftKV.open({ directory: ":memory:", ...PATIENT });
    await assertEachRefused<Namespace>(kv, NAMESPACE_CALLS);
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
  "a custom state machine refuses an unknown option of a command or a query",
  heavy,
  async () => {
    const counter = defineStateMachine({
      initial: () => 0,
      apply: (count: number, added: number) => ({ state: count + added, result: null }),
      query: (count: number, _: null) => count,
    });
    await using machine = await RaftKV.openMachine(counter, { directory: ":memory:", ...PATIENT });
    await assertRejects(() => machine.propose(1, UNKNOWN), TypeError, UNKNOWN_MESSAGE);
    await assertRejects(() => machine.query(null, UNKNOWN), TypeError, UNKNOWN_MESSAGE);
    await assertRejects(() => machine.query(null, { consistency: "stael" as never }), TypeError);
    assertThrows(() => counter.encode(1, UNKNOWN), TypeError, UNKNOWN_MESSAGE);
    assertEquals(await machine.query(null), 0);
  },
);

Deno.test("Deno KV's own methods ignore an unknown option, as in Deno", heavy, async () => {
  using reference = await Deno.openKv(":memory:");
  await using subject = await RaftKV.openKv({ directory: ":memory:", ...PATIENT });
  for (const kv of [reference, subject as unknown as Deno.Kv]) {
    const results = [
      await kv.set(["a"], 1, UNKNOWN),
      await kv.enqueue("job", UNKNOWN),
      await kv.atomic().set(["b"], 1, UNKNOWN).enqueue("job", UNKNOWN).commit(),
    ];
    assertEquals(results.map(({ ok }) => ok), [true, true, true]);
    assertEquals((await kv.get(["a"], UNKNOWN)).value, 1);
    assertEquals((await kv.getMany([["a"]], UNKNOWN))[0].value, 1);
    assertEquals((await kv.list({ prefix: [], ...UNKNOWN }, UNKNOWN).next()).value?.key, ["a"]);
    await kv.watch([["a"]], UNKNOWN).cancel();
  }
});

Deno.test("the methods that Deno KV lacks refuse an unknown option or selector", async () => {
  await using kv = await openKv({ endpoints: ["http://n1.test"] });
  assertThrows(() => kv.keys({ prefix: [] }, UNKNOWN), TypeError, UNKNOWN_MESSAGE);
  assertThrows(() => kv.keys({ prefix: [], ...UNKNOWN }), TypeError, UNKNOWN_MESSAGE);
  await assertRejects(() => kv.count({ prefix: [], ...UNKNOWN }), TypeError, UNKNOWN_MESSAGE);
});

Deno.test("enqueue refuses only the unknown options that resemble queue", heavy, async () => {
  await using kv = await RaftKV.openKv({ directory: ":memory:", ...PATIENT });
  for (
    const name of ["queueName", "queuename", "Queue", "queues", "qeue", "target_queue", "toQueue"]
  ) {
    const options = { [name]: "mail" };
    await assertRejects(() => kv.enqueue(1, options), TypeError, `"${name}"; did you mean queue?`);
    assertThrows(() => kv.atomic().enqueue(1, options), TypeError, name);
  }
  assertEquals((await kv.queueStats()).ready, 0);
  const foreign: object = {
    idsIfUndelivered: ["a"],
    topic: "a",
    query: 1,
    unique: 1,
    enqueuedAt: 1,
  };
  await kv.enqueue(1, { ...foreign, queue: "mail" });
  assertEquals((await kv.queueStats({ queue: "mail" })).ready, 1);
});

Deno.test("connect and openKv refuse an unknown option, and list only the public ones", async () => {
  const endpoints = ["https://n1.test"];
  for (const options of [{ endpoints, ...UNKNOWN }, { endpoints, tls: UNKNOWN }]) {
    const { message } = assertThrows(() => connect(options), TypeError, UNKNOWN_MESSAGE);
    assertEquals(/direct|database/.test(message), false);
    await assertRejects(() => openKv(options), TypeError, UNKNOWN_MESSAGE);
  }
  await assertRejects(() => openKv({ endpoints, ...UNKNOWN }), TypeError, "timers, database");
});

Deno.test("update passes ttl and lease only to its write", heavy, async () => {
  await using kv = await RaftKV.open({ directory: ":memory:", ...PATIENT });
  await kv.update("a", () => 1, LONG);
  await using lease = await kv.lease(LONG);
  await kv.update("b", () => 1, { lease });
  assertEquals(typeof (await kv.get("a"))?.lease, "string");
  assertEquals((await kv.get("b"))?.lease, lease.id);
});

Deno.test("an inherited selector or an argument too many is an error, and selects nothing", async () => {
  await using store = await RaftKV.open({ directory: ":memory:" });
  class Jobs {
    get prefix(): string {
      return "jobs/";
    }
  }
  const mistakes = [[new Jobs()], [Object.create({ start: "jobs/" })], [{}, { prefix: "jobs/" }]];
  for (const kv of [store, store.namespace("shop")]) {
    for (const given of mistakes as [never][]) {
      await assertRejects(async () => await kv.list(...given).next(), TypeError);
      await assertRejects(async () => await kv.watch(...given).next(), TypeError);
      await assertRejects(() => kv.listPage(...given), TypeError);
      await assertRejects(() => kv.count(...given), TypeError);
    }
    await assertRejects(() => kv.list({ maxItems: null as never }).next(), RangeError);
    assertEquals(await Promise.all([{ prefix: "a" }].map(kv.count.bind(kv))), [0]);
  }
  await assertRejects(() => store.listKeys(new Jobs()), TypeError, "inherited");
});

Deno.test("the options of connect may be a module", async () => {
  const source = 'export const endpoints = ["http://127.0.0.1:1"], timeoutMs = 7;';
  await using kv = connect(await import(`data:text/javascript,${source}`));
  await assertRejects(() => kv.get("a"), KvError);
});

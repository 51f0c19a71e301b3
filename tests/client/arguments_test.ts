// Every public method and function refuses a surplus argument, and options that are no object.

/// <reference lib="deno.unstable" />

import { assert, assertEquals, assertMatch, assertRejects, assertThrows } from "@std/assert";
import * as client from "@raftkv/client";
import * as denokv from "@raftkv/denokv";
import * as embed from "@raftkv/embed";
import * as member from "@raftkv/embed/member";
import { heavy } from "../support/heavy.ts";
import { membersOf } from "./contract/usage.ts";

const { RaftKV, defineStateMachine } = embed;
const { get, put, when } = client;

const PATIENT = { directory: ":memory:", timeoutMs: 60_000 };
const LONG = { ttl: 600 };
const ANY = {
  "~standard": { version: 1, vendor: "test", validate: (value: unknown) => ({ value }) },
} as const;
const DEFINITION = {
  initial: () => 0,
  apply: (sum: number, added: number) => ({ state: sum + added, result: null }),
  query: (sum: number) => sum,
};
const COUNTER = defineStateMachine(DEFINITION);
const WORK = () => 1;
const ALL = { prefix: "a" };
/** Stands for the options in a list of arguments. */
const OPTIONS = {};

/** The full list of arguments of each method, and the methods that take any. */
interface Methods {
  readonly async?: Readonly<Record<string, readonly unknown[]>>;
  readonly sync?: Readonly<Record<string, readonly unknown[]>>;
  readonly lenient?: readonly string[];
}

const each = (names: string, ...given: unknown[]) =>
  Object.fromEntries(names.split(" ").map((name) => [name, given]));

const NAMESPACE = {
  async: {
    ...each("listPage count lease", OPTIONS),
    ...each("get delete increment deletePrefix mirror lock tryLock elect elected", "a", OPTIONS),
    ...each("adoptLease leaseTime", "1", OPTIONS),
    ...each("put register", "a", 1, OPTIONS),
    ...each("update withLock", "a", WORK, OPTIONS),
    deleteRange: [ALL, OPTIONS],
  },
  sync: {
    ...each("list watch", OPTIONS),
    txn: [],
    observe: ["a", OPTIONS],
    collection: ["c/", ANY, OPTIONS],
  },
};

const CLIENT: Methods = {
  async: {
    ...NAMESPACE.async,
    ...each("folder sizes search changes diff listKeys history revisionAt planRollback", OPTIONS),
    ...each("backup auditLog takeSnapshot status leader members health describeNode", OPTIONS),
    ...each("samples metrics clients", OPTIONS),
    ...each("compact raiseRevision", 1, OPTIONS),
    applyRollback: [{ changes: [], skipped: [] }, OPTIONS],
    changeMembers: [{ remove: ["n9"] }, OPTIONS],
    moveLeader: ["n9", OPTIONS],
  },
  sync: { ...NAMESPACE.sync, namespace: ["shop"], leases: [OPTIONS] },
};

const AUTH: Methods = {
  async: {
    ...each("status roles tokens", OPTIONS),
    ...each("deleteRole createToken bindCertificate revokeToken lastChange", "a", OPTIONS),
    configure: [{ audit: true }, OPTIONS],
    putRole: ["a", {}, OPTIONS],
  },
};

const COLLECTION: Methods = {
  async: {
    ...each("get delete", "a", OPTIONS),
    put: ["a", 1, OPTIONS],
    update: ["a", WORK, OPTIONS],
    mirror: [OPTIONS],
  },
  sync: each("list watch", OPTIONS),
};

const COMPARABLE: Methods = {
  sync: {
    ...each("exists isMissing"),
    ...each("value modRevision createRevision version lease", "=", 1),
    isUnchanged: [null],
  },
};

const DENO_KV: Methods = {
  async: {
    ...each("queueStats pauseQueue resumeQueue", OPTIONS),
    ...each("runDelayed discardDelayed", { all: true }),
    ...each("expiresAt deletePrefix", ["a"]),
    ...each("enqueue cancelMessage", "a", OPTIONS),
    count: [{ prefix: [] }],
    listenQueue: [WORK, OPTIONS],
    runSchedule: ["a"],
    cron: ["a", "* * * * *", WORK, OPTIONS],
  },
  sync: {
    ...each("failedMessages delayedMessages", OPTIONS),
    keys: [{ prefix: [] }, OPTIONS],
    watchPrefix: [["a"], OPTIONS],
  },
  // These are Deno's.
  lenient: ["get", "getMany", "set", "delete", "list", "watch", "atomic", "commitVersionstamp"],
};

const ATOMIC: Methods = {
  sync: { ...each("enqueue cancelMessage", "a", OPTIONS), deletePrefix: [["a"]] },
  lenient: ["check", "mutate", "sum", "min", "max", "set", "delete", "commit", "then"],
};

const FUNCTIONS: Methods = {
  async: each("openKv startMember", { endpoints: ["http://127.0.0.1:1"] }),
  sync: {
    ...each("get when under deriveCa", "a"),
    ...each("whenEvery whenCount range", OPTIONS),
    ...each("rawJson parseRaw", "1"),
    ...each("remove increment", "a", OPTIONS),
    connect: [OPTIONS],
    put: ["a", 1, OPTIONS],
    removeAll: [ALL, OPTIONS],
    bytesOf: [{ value: 1 }],
    defineStateMachine: [DEFINITION],
  },
};

type Callable = Record<string, (...given: unknown[]) => unknown>;

async function assertStrict(subject: object, methods: Methods): Promise<void> {
  const { async = {}, sync = {}, lenient = [] } = methods;
  const found = [...membersOf(subject)].filter(([name, { value }]) =>
    typeof name === "string" && /^(?!close$)[a-z]/.test(name) && typeof value === "function"
  );
  assertEquals(
    found.map(([name]) => name).sort(),
    [...Object.keys({ ...async, ...sync }), ...lenient].sort(),
    "Give the method a signature for refuseSurplus, and list it in this test",
  );
  for (const [name, given] of Object.entries({ ...async, ...sync })) {
    const call = (...all: unknown[]) => (subject as Callable)[name]!(...all);
    for (const surplus of [[{ ifUnchanged: null }], [0], [undefined, "a"]]) {
      const refused = name in async
        ? await assertRejects(() => call(...given, ...surplus) as Promise<unknown>, TypeError)
        : assertThrows(() => call(...given, ...surplus), TypeError);
      assertMatch(refused.message, /an argument too many/, name);
    }
    if (!given.includes(OPTIONS)) continue;
    for (const wrong of ["mail", "", 0, false, null, [], Promise.resolve({})]) {
      // An iterator may fail only at its first item.
      const use = async () => {
        const result = await call(...given.map((each) => each === OPTIONS ? wrong : each));
        await (result as Partial<AsyncIterator<unknown>>)?.next?.();
      };
      const { message } = await assertRejects(use, TypeError, undefined, `${name} with ${wrong}`);
      if (wrong !== null) assertMatch(message, /must be an object/, `${name}: ${message}`);
    }
  }
}

Deno.test(
  "every public method refuses a surplus argument, and options that are no object",
  heavy,
  async () => {
    await using kv = await RaftKV.open(PATIENT);
    await using db = await RaftKV.openKv(PATIENT);
    await using machine = await RaftKV.openMachine(COUNTER, PATIENT);
    await using own = await member.startMember({ ...PATIENT, listen: "127.0.0.1:0", onEvent() {} });
    const [lease, lock, registration, mirror] = await Promise.all(
      [kv.lease(LONG), kv.lock("held", LONG), kv.register("r", 1, LONG), kv.mirror("m/")],
    );
    const before = await kv.listPage();
    const subjects: readonly (readonly [object, Methods])[] = [
      [{ ...client, ...denokv, ...embed, ...member }, FUNCTIONS],
      [RaftKV, { async: { ...each("open openKv", PATIENT), openMachine: [COUNTER, PATIENT] } }],
      [kv, CLIENT],
      [kv.namespace("shop"), NAMESPACE],
      [kv.auth, AUTH],
      [kv.collection("c/", ANY), COLLECTION],
      [kv.txn(), { async: { commit: [OPTIONS] }, lenient: ["if", "then", "else"] }],
      [when("a"), COMPARABLE],
      [client.whenEvery(ALL), COMPARABLE],
      [client.whenCount(ALL), { sync: { is: ["=", 1] } }],
      [lease, { async: { revoke: [OPTIONS] } }],
      [lock, { async: { release: [OPTIONS] }, sync: { held: [] } }],
      [registration, { async: { set: [2, OPTIONS] } }],
      [mirror, { sync: { get: ["a"], states: [] } }],
      [{ entry: mirror.state.entry }, { sync: { entry: ["a"] } }],
      [db, DENO_KV],
      [db.atomic(), ATOMIC],
      [COUNTER, { sync: { create: [], encode: [1, OPTIONS] } }],
      [machine, { async: each("propose query", 1, OPTIONS) }],
      [own, { async: { isReady: [], openKv: ["a"] } }],
      [{ handler: kv.node.handler.bind(kv.node) }, { sync: { handler: [OPTIONS] } }],
    ];
    for (const [subject, methods] of subjects) await assertStrict(subject, methods);
    assertEquals(await kv.listPage(), before);
    assertEquals([(await db.queueStats()).ready, await machine.query()], [0, 0]);
  },
);

Deno.test("what a callback gets without the program's meaning it is no surplus", async () => {
  const kv = await RaftKV.open(PATIENT);
  await using db = await RaftKV.openKv(PATIENT);
  const keys = ["a", "b"];
  await Promise.all(keys.map(kv.increment.bind(kv) as (key: string) => unknown));
  const { results } = await kv.txn().then(...keys.map(get)).commit();
  assertEquals(results.map((entry) => entry?.key), keys);
  await Promise.all(keys.map(db.enqueue.bind(db) as (value: string) => unknown));
  assertEquals((await db.queueStats()).ready, 2);
  // A wrapper passes on parameters that it was not given.
  assertEquals(await Reflect.apply(kv.count, kv, [undefined, undefined]), 2);
  await Reflect.apply(kv.close, kv, ["SIGTERM", 15]);
  await assertRejects(() => kv.get("a"), DOMException, "closed");
});

Deno.test("a transaction refuses a part that is no condition or operation", async () => {
  await using kv = await RaftKV.open(PATIENT);
  const write = put("a", 1);
  for (const wrong of [when("a"), [when("a").exists()], { timeoutMs: 1 }, undefined] as never[]) {
    await assertRejects(() => kv.txn().if(wrong).then(write).commit(), TypeError, "Cannot commit");
    await assertRejects(() => kv.txn().then(write, wrong).commit(), TypeError, "Cannot commit");
  }
  assertEquals(await kv.get("a"), null);
});

Deno.test("an undefined queue to steer, or an undefined database, is not the default one", async () => {
  await using db = await RaftKV.openKv(PATIENT);
  await db.enqueue("reminder", { delay: 600_000, messageId: "a" });
  const unset = { queue: undefined };
  const database = undefined as never;
  const calls = [
    () => db.discardDelayed({ all: true, ...unset }),
    () => db.runDelayed({ all: true, ...unset }),
    () => db.cancelMessage("a", unset),
    () => db.pauseQueue(unset),
    () => db.resumeQueue(unset),
    () => RaftKV.openKv({ ...PATIENT, database }),
    () => denokv.openKv({ endpoints: ["http://127.0.0.1:1"], database }),
  ];
  for (const call of calls) await assertRejects(call, TypeError, "undefined", `${call}`);
  assertEquals((await db.queueStats()).delayed, 1);
});

Deno.test("Deno KV's own methods ignore a surplus argument, as in Deno", async () => {
  using reference = await Deno.openKv(":memory:");
  await using subject = await RaftKV.openKv(PATIENT);
  for (const kv of [reference, subject] as unknown as Callable[]) {
    await kv.set!(["a"], 1, "options", "surplus");
    assert(await kv.get!(["a"], "options", "surplus"));
    await kv.delete!(["a"], "surplus");
  }
});

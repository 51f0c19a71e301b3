// A mistaken selection is an error, and never selects more keys than the program meant.

import { assertEquals, assertRejects, assertThrows } from "@std/assert";
import {
  connect,
  type ConnectedClient,
  type Namespace,
  range,
  whenCount,
  whenEvery,
} from "@raftkv/client";
import { RaftKV } from "@raftkv/embed";
import { heavy } from "../support/heavy.ts";

const ANY = {
  "~standard": { version: 1, vendor: "test", validate: (value: unknown) => ({ value }) },
} as const;

const NO_STRINGS = [undefined, null, 7, false, ["jobs/"], new String("jobs/")] as never[];
const MISTAKEN_SELECTIONS = [
  ...["jobs/", "", 0, false, null, [], ["jobs/"], /jobs/, Promise.resolve({ prefix: "jobs/" })],
  { prefx: "jobs/" },
  ...NO_STRINGS.flatMap((each) => [{ prefix: each }, { start: each }, { start: "a", end: each }]),
] as never[];

/** Returns a client that counts its requests, and gets no response to any. */
function connectToNothing(): ConnectedClient & { readonly requests: string[] } {
  const requests: string[] = [];
  const fetch = (url: string) => {
    requests.push(url);
    const error = { code: "internal", message: "Sent", retryable: false, outcome: "not_applied" };
    return Promise.resolve(Response.json({ error }, { status: 500 }));
  };
  return Object.assign(connect({ endpoints: ["http://n1.test"], discover: false, fetch }), {
    requests,
  });
}

/** Asserts that each call rejects with a `TypeError`, rather than throws, for each argument. */
async function assertEachRejects(
  calls: readonly ((argument: never) => Promise<unknown>)[],
  values: readonly never[],
): Promise<void> {
  for (const call of calls) {
    for (const value of values) {
      await assertRejects(
        () => call(value),
        TypeError,
        undefined,
        `${call} with ${Deno.inspect(value)}`,
      );
    }
  }
}

Deno.test("a call with a mistaken selection rejects with a TypeError, and sends nothing", async () => {
  await using kv = connectToNothing();
  for (const view of [kv, kv.namespace("shop")] as Namespace[]) {
    await assertEachRejects([
      (keys) => view.list(keys).next(),
      (keys) => view.listPage(keys),
      (keys) => view.count(keys),
      (keys) => view.deleteRange(keys),
      async (keys) => await view.watch(keys).next(),
    ], MISTAKEN_SELECTIONS);
    await assertEachRejects([
      (key) => view.watch({ key }).next(),
      (key) => view.watch({ key, initial: true }).next(),
      (prefix) => view.mirror(prefix),
      (prefix) => view.deletePrefix(prefix),
    ], NO_STRINGS);
  }
  await assertEachRejects([
    (keys) => kv.listKeys(keys),
    (keys) => kv.folder(keys),
    (keys) => kv.sizes(keys),
    (keys) => kv.changes(keys),
  ], MISTAKEN_SELECTIONS);
  await assertEachRejects([
    (prefix) => kv.search({ contains: "a", prefix }),
    (prefix) => kv.diff({ from: 1, prefix }),
    (prefix) => kv.planRollback({ prefix, to: 1 }),
  ], NO_STRINGS);
  await assertRejects(() => kv.planRollback({ to: 1 } as never), TypeError, "prefix");
  await assertRejects(() => kv.planRollback({ prefix: "a", to: "" as never }), TypeError, "to");
  assertEquals(kv.requests, []);
});

Deno.test("a range or a condition of a transaction throws for a mistaken selection", () => {
  for (const part of [range, whenEvery, whenCount]) {
    for (const keys of MISTAKEN_SELECTIONS) assertThrows(() => part(keys), TypeError);
  }
});

Deno.test("a collection refuses a selector, and a prefix or a name that is no string", async () => {
  await using kv = connectToNothing();
  const jobs = kv.collection("jobs/", ANY);
  await assertRejects(() => jobs.list({ prefix: "done/" } as never).next(), TypeError, '"prefix"');
  assertThrows(() => jobs.watch({ key: "7" } as never), TypeError, '"key"');
  for (const prefix of NO_STRINGS) assertThrows(() => kv.collection(prefix, ANY), TypeError);
  await assertEachRejects([
    (name) => jobs.get(name),
    (name) => jobs.put(name, 1),
    (name) => jobs.delete(name),
  ], NO_STRINGS);
  assertEquals(kv.requests, []);
});

Deno.test("a lock or an election refuses a name that is no string", async () => {
  await using kv = connectToNothing();
  await assertEachRejects([
    (name) => kv.lock(name),
    (name) => kv.elect(name),
    (name) => kv.elected(name),
  ], NO_STRINGS);
  assertEquals(kv.requests, []);
});

Deno.test("a flag that is no boolean, or an after that is no event, does not mean the default", async () => {
  await using kv = connectToNothing();
  await assertEachRejects([
    (reverse) => kv.list({ reverse }).next(),
    (reverse) => kv.listPage({ reverse }),
    (initial) => kv.watch({ initial }).next(),
    (prevKv) => kv.watch({ prevKv }).next(),
    (after) => kv.watch({ after }).next(),
    (includeLeased) => kv.planRollback({ prefix: "a", to: 1, includeLeased }),
  ], ["true", 1, {}] as never[]);
  assertEquals(kv.requests, []);
});

Deno.test("a read without a selector, or with an empty prefix, has all keys", heavy, async () => {
  await using kv = await RaftKV.open({ directory: ":memory:", timeoutMs: 60_000 });
  for (const key of ["a", "b"]) await kv.put(key, 1);
  for (const keys of [undefined, {}, { prefix: "" }, { start: "" }]) {
    assertEquals((await Array.fromAsync(kv.list(keys))).length, 2);
    assertEquals(await kv.count(keys), 2);
  }
});

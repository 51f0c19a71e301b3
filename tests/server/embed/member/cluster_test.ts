// Members of `startMember` that share a cluster.

import { assert, assertEquals, assertMatch, assertNotMatch, assertRejects } from "@std/assert";
import { type MemberOptions, NotAMemberError } from "@raftkv/embed/member";
import type { NodeEvent } from "@raftkv/server";
import { until } from "../../../support/harness/until.ts";
import { heavy } from "../../../support/heavy.ts";
import { CREDENTIALS, envOf, Members } from "./members.ts";

/** Starts a member, and a second one that joins it and becomes a voter. */
async function startPair(members: Members, options: MemberOptions = {}) {
  const events: NodeEvent[] = [];
  const first = await members.start(0, CREDENTIALS);
  const second = await members.start(1, {
    ...CREDENTIALS,
    join: [members.urlOf(0)],
    onEvent: (event) => events.push(event),
    ...options,
  });
  await until("the promotion", () => events.some(({ kind }) => kind === "votes"));
  return [first, second, events] as const;
}

Deno.test(
  "a member without a majority is not ready, and can restart with join",
  heavy,
  async () => {
    await using members = new Members();
    const [first, second] = await startPair(members);
    await second.kv.put("a", 1);
    await first.close();
    await until("the loss of the majority", async () => !await second.isReady());
    const again = await members.start(0, { ...CREDENTIALS, join: [members.urlOf(1)] });
    await until("the majority", () => second.isReady());
    assertEquals((await again.kv.get("a"))?.value, 1);
  },
);

Deno.test(
  "a removed member tells the app why it has failed, and closes its clients",
  heavy,
  async () => {
    await using members = new Members();
    const [first, second, events] = await startPair(members);
    await first.kv.changeMembers({ remove: [second.nodeId] });
    const error = await assertRejects(() => second.finished, NotAMemberError);
    const [reported] = events.flatMap((event) =>
      event.kind === "failed" ? [event.error as Error] : []
    );
    assertEquals([reported?.name, reported?.message], [error.name, error.message]);
    await assertRejects(() => second.kv.get("a"), DOMException, "closed");
    assertEquals(await second.isReady(), false);
    await second.close();
  },
);

Deno.test("pending calls and watches end when their member fails", heavy, async () => {
  await using members = new Members();
  const [first, second] = await startPair(members, { timeoutMs: Infinity });
  const [database, other] = [await second.openKv(), await second.openKv("other")];
  const reader = database.watch([["a"]]).getReader();
  await reader.read();
  await first.close();
  // Without a majority, these would wait for ever.
  const calls = [
    second.kv.put("a", 1),
    database.set(["a"], 1),
    database.get(["a"]),
    other.get(["b"]),
  ];
  const ends = Promise.allSettled(calls);
  const watched = reader.read().then(({ done }) => done, () => true);
  Deno.removeSync(members.directoryOf(1), { recursive: true });
  await assertRejects(() => second.finished);
  assertEquals((await ends).map(({ status }) => status), calls.map(() => "rejected"));
  assert(await watched);
});

Deno.test("a member that has only run alone refuses join before it serves", heavy, async () => {
  await using members = new Members();
  const alone = await members.start(1);
  await alone.kv.put("a", 1);
  await alone.close();

  const events: NodeEvent[] = [];
  const message = await members.refusal(1, {
    ...CREDENTIALS,
    env: envOf({ RAFTKV_JOIN: members.urlOf(0) }),
    onEvent: (event) => events.push(event),
  });
  assertMatch(message, /^RAFTKV_JOIN: The store in .* has no other member.* remove this setting/);
  assertNotMatch(message, /delete/i);
  assertEquals(events, []);
  assertEquals((await (await members.start(1, CREDENTIALS)).kv.get("a"))?.value, 1);
});

Deno.test("closing a failed member does not wait for a running queue job", heavy, async () => {
  await using members = new Members();
  // The listener tries for this long to record the job's result.
  const [first, second] = await startPair(members, { timeoutMs: 1_000 });
  const database = await second.openKv();
  const [begun, released] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const listening = database.listenQueue(() => (begun.resolve(), released.promise)).catch(() => {});
  await (await first.openKv()).enqueue("job");
  await begun.promise;
  await first.kv.changeMembers({ remove: [second.nodeId] });
  await assertRejects(() => second.finished);
  await second.close();
  released.resolve();
  await listening;
});

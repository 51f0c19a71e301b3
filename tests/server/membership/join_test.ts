// Nodes that join a cluster, leave it, and come back in ways they should and should not: real nodes
// over real files and sockets, in one process.

import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import { JoinRefusedError, NotAMemberError, type RunningNode } from "@raftkv/server";
import { IDS, InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { until } from "../../support/harness/until.ts";
import { change, HASTY, inRole, JOINING, members, put, seen } from "./joining_nodes.ts";
import { heavy } from "../../support/heavy.ts";

const SECRET = "a secret of the cluster";

Deno.test(
  "a node joins with one URL, gets an id, catches up, votes and serves",
  heavy,
  async () => {
    await using site = new InProcessCluster(JOINING);
    const first = await site.startAt("a");
    assertEquals(await put(first, "before"), 200);
    const second = await site.startAt("b", { join: first.url });
    assertMatch(second.nodeId, /^n-[\da-f]{16}$/);
    // The space for a full disk, as in the directory of every other node.
    const reserves = ["a", "b"].map((name) => Deno.statSync(`${site.path(name)}/reserve`).size);
    assertEquals(reserves[1], reserves[0]);
    await inRole(first, second, "voter");
    await until("it to have what was there before", () => seen(second, "before"));
    assertEquals(await put(second, "after"), 200);
    const third = await site.startAt("c", { join: second.url });
    await inRole(second, third, "voter");
    assertEquals((await members(third)).members.length, 3);
    const kinds = site.events.map(({ kind }) => kind);
    assert(kinds.includes("joined") && kinds.includes("catching_up"));
    await until("it to say that it votes", () => site.events.some(({ kind }) => kind === "votes"));
  },
);

Deno.test("a restarted node keeps its identity without --join or with a dead --join URL", async () => {
  await using site = new InProcessCluster(JOINING);
  const first = await site.startAt("a");
  const second = await site.startAt("b", { join: first.url });
  await inRole(first, second, "voter");
  await second.close();
  // Without a majority nobody serves: only if it is the same member again, the write can succeed.
  const again = await site.startAt("b");
  assertEquals([again.nodeId, again.url], [second.nodeId, second.url]);
  await until("a write", async () => await put(again, "k") === 200);
  await again.close();
  const misled = await site.startAt("b", { join: site.url("vacant") });
  await until("a write", async () => await put(misled, "k") === 200);
  assertEquals((await members(first)).members.length, 2);
});

Deno.test("a node interrupted while joining takes the member slot already registered for its URL", async () => {
  await using site = new InProcessCluster(JOINING);
  const first = await site.startAt("a");
  const { members: [own] } = await members(first);
  // It has its place, and not one entry of the log.
  const url = site.url("b");
  await change(first, { add: [{ url }] });
  const stop = new AbortController();
  const starting = site.startAt("b", { join: site.url("vacant") }, { signal: stop.signal });
  await until("it to try", () => site.events.some(({ kind }) => kind === "joining"));
  stop.abort(new Error("stopped"));
  await assertRejects(() => starting, Error, "stopped");
  const joined = await site.startAt("b", { join: first.url });
  await inRole(first, joined, "voter");
  const { members: after } = await members(first);
  assertEquals(after.map((member) => member.url).sort(), [own!.url, url].sort());
});

Deno.test("a node waiting to join responds to etcd gateway requests with 503 and etcd's no leader error", async () => {
  await using site = new InProcessCluster(JOINING);
  const stop = new AbortController();
  const starting = site.startAt("b", { join: site.url("vacant") }, { signal: stop.signal });
  await until("it to try", () => site.events.some(({ kind }) => kind === "joining"));
  const response = await fetch(`${site.url("b")}/v3/kv/range`, { method: "POST", body: "{}" });
  const { code, message } = await response.json();
  stop.abort(new Error("stopped"));
  await assertRejects(() => starting, Error, "stopped");
  assertEquals([response.status, code, message], [503, 14, "etcdserver: no leader"]);
});

Deno.test("joining or adding a member with an existing member's URL is refused", async () => {
  await using site = new InProcessCluster(JOINING);
  const first = await site.startAt("a");
  const second = await site.startAt("b", { join: first.url });
  await inRole(first, second, "voter");
  const refused = await assertRejects(
    () => site.startAt("c", { join: first.url, advertise: second.url }),
    JoinRefusedError,
    `is the URL of member ${second.nodeId}`,
  );
  assert(refused.message.includes(`--replaces ${second.nodeId}`));
  const { error } = await change(first, { add: [{ url: second.url }] });
  assertEquals(error?.code, "already_member");
  assertEquals((await members(first)).members.length, 2);
});

Deno.test("two nodes that join at once both become members, under two ids", heavy, async () => {
  await using site = new InProcessCluster(JOINING);
  const first = await site.startAt("a");
  const [b, c] = await Promise.all([
    site.startAt("b", { join: first.url }),
    site.startAt("c", { join: first.url }),
  ]);
  await Promise.all([inRole(first, b, "voter"), inRole(first, c, "voter")]);
  assertEquals(new Set([first, b, c].map(({ nodeId }) => nodeId)).size, 3);
});

Deno.test("a removed leader or follower shuts down with NotAMemberError, and the last voter cannot be removed", async () => {
  await using site = new InProcessCluster(JOINING);
  const first = await site.startAt("a");
  const second = await site.startAt("b", { join: first.url });
  const third = await site.startAt("c", { join: first.url, ...HASTY });
  await Promise.all([inRole(first, second, "voter"), inRole(first, third, "voter")]);
  await change(second, { remove: [third.nodeId] });
  const gone = await assertRejects(() => third.finished, NotAMemberError, "It was removed");
  assertEquals(gone.nodeId, third.nodeId);
  // The leader, asked through the other.
  const answer = await change(second, { remove: [first.nodeId] });
  assertEquals(answer.members?.map(({ id }) => id), [second.nodeId]);
  await assertRejects(() => first.finished, NotAMemberError, "It was removed");
  await until("the other to serve", async () => await put(second, "k") === 200);
  const { error } = await change(second, { remove: [second.nodeId] });
  assertEquals(error?.code, "no_voter_left");
});

Deno.test(
  "a member removed while stopped shuts down on restart and causes no election",
  heavy,
  async () => {
    await using site = new InProcessCluster(JOINING);
    const first = await site.startAt("a");
    const second = await site.startAt("b", { join: first.url });
    const third = await site.startAt("c", { join: first.url });
    await Promise.all([inRole(first, second, "voter"), inRole(first, third, "voter")]);
    await third.close();
    await change(first, { remove: [third.nodeId] });
    const leader = async () => await (await fetch(`${first.url}/cluster/leader`)).json();
    const before = await leader();
    const back = await site.startAt("c", HASTY);
    await assertRejects(() => back.finished, NotAMemberError, "It was removed");
    assertEquals(await leader(), before);
  },
);

Deno.test(
  "a node that lost its directory must rejoin with --replaces and gets a new id",
  heavy,
  async () => {
    await using site = new InProcessCluster(JOINING);
    const first = await site.startAt("a");
    const second = await site.startAt("b", { join: first.url });
    const third = await site.startAt("c", { join: first.url });
    await Promise.all([inRole(first, second, "voter"), inRole(first, third, "voter")]);
    await third.close();
    const again = { listen: site.address("c"), join: first.url };
    await assertRejects(() => site.startAt("empty", again), JoinRefusedError, "--replaces");
    const mistaken = { listen: "127.0.0.1:0", join: first.url, replaces: "n9" };
    await assertRejects(
      () => site.startAt("other", mistaken),
      JoinRefusedError,
      "no member n9 to replace",
    );
    const flags = { ...again, replaces: third.nodeId };
    const heir = await site.startAt("new", flags);
    await inRole(first, heir, "voter");
    const expected = [first, second, heir].map(({ nodeId }) => nodeId).sort();
    await until("the old member to have left", async () => {
      const { joint, members: after } = await members(first);
      return !joint && after.map(({ id }) => id).join() === expected.join();
    });
  },
);

Deno.test(
  "a member that was stopped while all others were replaced catches up given one --join URL",
  heavy,
  async () => {
    await using site = new InProcessCluster(JOINING);
    const first = await site.startAt("a");
    const second = await site.startAt("b", { join: first.url, ...HASTY });
    const third = await site.startAt("c", { join: first.url });
    await Promise.all([inRole(first, second, "voter"), inRole(first, third, "voter")]);
    await third.close();
    const fourth = await site.startAt("d", { join: first.url, replaces: first.nodeId });
    await assertRejects(() => first.finished, NotAMemberError);
    const fifth = await site.startAt("e", { join: fourth.url, replaces: second.nodeId });
    await assertRejects(() => second.finished, NotAMemberError);
    assertEquals(await put(fifth, "meanwhile"), 200);
    const back = await site.startAt("c", { join: fifth.url, ...HASTY });
    await until("it to have what it missed", () => seen(back, "meanwhile"));
    assertEquals(await put(back, "k"), 200);
  },
);

Deno.test(
  "an initial member restarted with an empty directory shuts down with NotAMemberError",
  heavy,
  async () => {
    await using site = new InProcessCluster(JOINING);
    await site.startMembers(IDS, HASTY);
    await inRole(site.node("n1"), site.node("n3"), "voter");
    await site.stop("n3");
    const wiped = await site.startMember("n3", { ...HASTY, data: site.path("n3-wiped") });
    await assertRejects(() => wiped.finished, NotAMemberError, "by another data directory");
    const back = await site.startMember("n3", HASTY);
    await until("it to serve", async () => await put(back, "k") === 200);
  },
);

Deno.test("a node with data stays in its cluster, whatever --join says", async () => {
  await using site = new InProcessCluster(JOINING);
  const one = await site.startAt("a");
  const other = await site.startAt("x", { id: "x1" });
  const second = await site.startAt("b", { join: one.url });
  await inRole(one, second, "voter");
  await second.close();
  const astray = await site.startAt("b", { join: other.url });
  await until("a write", async () => await put(astray, "k") === 200);
  assertEquals((await members(other)).members.length, 1);
});

Deno.test("a joining node with the wrong secret is refused, and becomes a voter once restarted with the right one", async () => {
  await using site = new InProcessCluster(JOINING);
  const right = { "secret-file": site.files.write("right", SECRET) };
  const wrong = { "secret-file": site.files.write("wrong", `not ${SECRET}`) };
  const first = await site.startAt("a", right);
  const stranger = await site.startAt("b", { join: first.url, ...wrong });
  await until(
    "the refusal",
    () =>
      site.events.some((event) => event.kind === "peer_down" && event.reason.includes("bad_proof")),
  );
  await stranger.close();
  const friend = await site.startAt("b", { join: first.url, ...right });
  assertEquals(friend.nodeId, stranger.nodeId);
  await inRole(first, friend, "voter");
});

Deno.test("a cluster with tokens refuses a joining node with the wrong secret, which names the secret and no token", async () => {
  await using site = new InProcessCluster(JOINING);
  const secretFile = (text: string) => ({ "secret-file": site.files.write(text, text) });
  const tokenFile = { "root-token-file": site.files.write("root", `rkv_${"a".repeat(43)}`) };
  const first = await site.startAt("a", { ...secretFile(SECRET), ...tokenFile });
  const { message } = await assertRejects(
    () => site.startAt("b", { join: first.url, ...secretFile(`not ${SECRET}`) }),
    JoinRefusedError,
  );
  assertMatch(message, /same secret as the members \(RAFTKV_SECRET or --secret-file\)$/);
  assert(!message.includes("token"), message);
});

Deno.test("a joining node keeps waiting and reports the problem while no --join URL reaches a member", async () => {
  await using site = new InProcessCluster(JOINING);
  const server = Deno.serve(
    { port: 0, hostname: "127.0.0.1", onListen: () => {} },
    () => new Response("<html>"),
  );
  const stop = new AbortController();
  const flags = { join: `http://127.0.0.1:${server.addr.port},${site.url("vacant")}` };
  const starting = site.startAt("b", flags, { signal: stop.signal });
  await until(
    "both to have failed",
    () => site.events.filter(({ kind }) => kind === "joining").length >= 2,
  );
  stop.abort(new Error("enough"));
  await assertRejects(() => starting, Error, "enough");
  await server.shutdown();
  const problems = site.events.flatMap((each) => each.kind === "joining" ? each.problem : []);
  assert(problems.some((problem) => problem.includes("not a RaftKV node")), problems.join());
});

Deno.test("a learner that never starts does not stop writes and can be removed", async () => {
  await using site = new InProcessCluster(JOINING);
  const first = await site.startAt("a");
  const { members: two } = await change(first, { add: [{ url: site.url("vacant") }] });
  const place = two.find(({ role }) => role === "candidate");
  assertEquals(await put(first, "k"), 200);
  const promoted = await change(first, { promote: [place!.id] });
  assertEquals(promoted.error?.code, "not_caught_up");
  const { members: one } = await change(first, { remove: [place!.id] });
  assertEquals(one.length, 1);
});

Deno.test("a node that keeps its data in memory refuses other members", async () => {
  await using site = new InProcessCluster(JOINING);
  const memory = await site.startAt("a", { data: ":memory:" });
  await until("it to lead", async () => await put(memory, "k") === 200);
  const body = JSON.stringify({ add: [{ url: site.url("vacant") }] });
  const response = await fetch(`${memory.url}/cluster/members`, { method: "POST", body });
  const { error } = await response.json();
  assertEquals([response.status, error.outcome], [409, "not_applied"]);
  assertMatch(error.message, /in memory/);
  assertEquals((await members(memory)).members.length, 1);
});

Deno.test("a single node that restarts at another address updates its URL", async () => {
  await using site = new InProcessCluster(JOINING);
  const first = await site.startAt("a");
  await until("it to lead", async () => await put(first, "k") === 200);
  await first.close();
  const moved = await site.startAt("a", { listen: site.address("elsewhere") });
  assert(moved.url !== first.url);
  await until("its members to show it", async () => {
    return (await members(moved)).members[0]?.url === moved.url;
  });
});

Deno.test("POST /cluster/leader transfers leadership through either node and rejects an unknown member", async () => {
  await using site = new InProcessCluster(JOINING);
  const first = await site.startAt("a");
  const second = await site.startAt("b", { join: first.url });
  await inRole(first, second, "voter");
  const move = async ({ url }: RunningNode, body: unknown) => {
    const init = { method: "POST", body: JSON.stringify(body) };
    return await (await fetch(`${url}/cluster/leader`, init)).json();
  };
  assertEquals((await move(first, { member: second.nodeId })).id, second.nodeId);
  assertEquals((await move(first, { member: second.nodeId })).id, second.nodeId);
  assertEquals((await move(first, { member: first.nodeId })).id, first.nodeId);
  assertEquals((await move(second, {})).id, second.nodeId);
  assertEquals((await move(second, { member: "n9" })).error.code, "member_not_found");
});

Deno.test("a node that replaces a learner stays a learner, and one that replaces a pending voter becomes a voter", async () => {
  for (const role of ["learner", "voter"] as const) {
    await using site = new InProcessCluster(JOINING);
    const first = await site.startAt("a");
    const added = await change(first, {
      add: [{ url: site.url("vacant"), voter: role === "voter" }],
    });
    const former = added.members.find(({ url }) => url === site.url("vacant"))!.id;
    const replace = [{ id: former, url: site.url("vacant") }];
    for (const expectedIndex of [added.index - 1, added.index + 1_000]) {
      const refused = await change(first, { replace, expectedIndex });
      assertEquals(refused.error?.code, "configuration_changed");
    }
    const second = await site.startAt("b", { join: first.url, replaces: former });
    await inRole(first, second, role);
    const ids = (await members(first)).members.map(({ id }) => id);
    assertEquals(ids.toSorted(), [first.nodeId, second.nodeId].sort());
  }
});

Deno.test("a joining node warns of a member whose advertised URL it cannot reach", async () => {
  await using site = new InProcessCluster(JOINING);
  const first = await site.startAt("a", { advertise: site.url("vacant") });
  await site.startAt("b", { join: site.url("a") });
  const warning = site.events.find(({ kind }) => kind === "peer_unreachable");
  assert(warning?.kind === "peer_unreachable" && warning.peer === first.nodeId);
  assert(
    warning.reason.startsWith(
      `Its advertised URL ${site.url("vacant")} does not lead to it`,
    ),
  );
});

import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { ApiError, type FailureCode } from "@raftkv/core/api";
import { configurationOf, type NodeId } from "@raftkv/core/raft";
import { transferFailureOf } from "../../../server/service/requests/refusals.ts";
import { appUnderTest, assertFailure } from "../app_under_test.ts";
import { heavy } from "../../support/heavy.ts";

const id = (name: string) => name as NodeId;

/** Posts a body to `/cluster/members`; returns the app too, to look at what came of it. */
async function post(body: unknown, query = "") {
  const app = appUnderTest();
  const text = typeof body === "string" ? body : JSON.stringify(body);
  const init = { method: "POST", body: text };
  return { ...app, answer: await app.request(`/cluster/members${query}`, init) };
}

Deno.test("GET /cluster/members lists the roles and the configuration's index, joint and committed flags", async () => {
  const { service, request } = appUnderTest();
  const members = ["n1", "n2", "n3", "n4"].map((name) => ({
    id: id(name),
    url: `http://${name}.test:8001`,
    ...name === "n2" ? { incarnation: "5eed" } : {},
  }));
  service.configuration = {
    ...configurationOf(members),
    voters: [id("n2")],
    votersOutgoing: [id("n1"), id("n2")],
    learners: [id("n3"), id("n4")],
    candidates: [{ id: id("n4"), replaces: id("n2") }],
  };
  const answer = await request("/cluster/members?timeout=2s");
  assertEquals(await answer.json(), {
    clusterId: "test-cluster",
    leaderId: "n2",
    index: 12,
    joint: true,
    committed: true,
    members: [
      { id: "n1", url: "http://n1.test:8001", role: "leaving" },
      { id: "n2", url: "http://n2.test:8001", role: "voter", incarnation: "5eed" },
      { id: "n3", url: "http://n3.test:8001", role: "learner" },
      {
        id: "n4",
        url: "http://n4.test:8001",
        role: "candidate",
        replaces: "n2",
        waitsFor: "connection",
      },
    ],
  });
  await request("/cluster/members?consistency=stale");
  assertEquals(service.reads, [
    { consistency: "linearizable", isOfMembers: true, timeoutMs: 2_000 },
    { consistency: "stale", isOfMembers: true, timeoutMs: 5_000 },
  ]);
});

Deno.test("POST /cluster/members combines several changes and generates distinct ids for new members", async () => {
  const { answer, service } = await post({
    add: [{ url: "http://n4.test:8001/" }, { url: "http://n5.test:8001", voter: false }],
    replace: [{ id: "n2", url: "http://n2.test:8001" }],
    remove: ["n3"],
    promote: ["n6"],
    move: [{ id: "n1", url: "https://elsewhere.test" }],
    expectedIndex: 12,
  }, "?timeout=9s");
  const { index, joint, committed } = await answer.json();
  assertEquals([answer.status, index, joint, committed], [200, 13, false, true]);
  const [order] = service.orders as [{ change: { add: { id: string }[] } }];
  const ids = order.change.add.map((each) => each.id);
  for (const each of ids) assertMatch(each, /^n-[\da-f]{16}$/);
  assertEquals(new Set(ids).size, 3);
  assertEquals(order, {
    change: {
      add: [
        { id: ids[0]!, url: "http://n4.test:8001", votes: true, replaces: null },
        { id: ids[1]!, url: "http://n5.test:8001", votes: false, replaces: null },
        { id: ids[2]!, url: "http://n2.test:8001", votes: true, replaces: "n2" },
      ],
      remove: ["n3"],
      promote: ["n6"],
      move: [{ id: "n1", url: "https://elsewhere.test" }],
    },
    expectedIndex: 12,
    timeoutMs: 9_000,
  } as unknown);
});

Deno.test(
  "POST /cluster/members rejects a malformed or oversized request and changes nothing",
  heavy,
  async () => {
    const url = "http://n4.test:8001";
    const wrong: readonly unknown[] = [
      [],
      "null",
      { added: [] },
      { add: {} },
      { add: [url] },
      { add: [{ url, id: "n4" }] },
      { add: [{}] },
      { add: [{ url: 8001 }] },
      { add: [{ url: "n4.test:8001" }] },
      { add: [{ url: `${url}/path` }] },
      { add: [{ url: "http://n4.test:0" }] },
      { add: [{ url: "http://0.0.0.0:8001" }] },
      { add: [{ url: "http://0:8001" }] },
      { replace: [{ id: "n2", url: "http://[::]:8001" }] },
      { move: [{ id: "n2", url: "https://[::ffff:0.0.0.0]:8001" }] },
      { add: [{ url: `http://${"n".repeat(600)}.test` }] },
      { add: [{ url, voter: "yes" }] },
      { add: [{ url, replaces: "n2" }] },
      { replace: [{ url }] },
      { replace: [{ id: "n2" }] },
      { replace: [{ id: "n 2", url }] },
      { replace: [{ id: "n2", url, voter: true }] },
      { remove: "n3" },
      { remove: [3] },
      { remove: [""] },
      { remove: ["n3", "n3"] },
      { remove: ["n3"], promote: ["n3"] },
      { remove: ["n2"], replace: [{ id: "n2", url }] },
      { promote: ["n".repeat(65)] },
      { move: [{ id: "n2" }] },
      { move: [{ id: "n2", url }, { id: "n2", url: "http://n5.test" }] },
      { remove: ["n3"], expectedIndex: -1 },
      { remove: ["n3"], expectedIndex: 1.5 },
      { remove: ["n3"], expectedIndex: null },
      { remove: Array.from({ length: 65 }, (_, at) => `x${at}`) },
    ];
    for (const body of wrong) {
      const { answer, service } = await post(body);
      await assertFailure(answer, 400, "invalid_body");
      assertEquals(service.orders, [], JSON.stringify(body));
    }
    for (const text of ["", "{", "{remove:[]}"]) {
      const { answer, service } = await post(text);
      await assertFailure(answer, 400, "invalid_json");
      assertEquals(service.orders, []);
    }
    const query = await post({ remove: ["n3"] }, "?force=true");
    await assertFailure(query.answer, 400, "invalid_argument");
    const large = await post(`{"remove":["${"n".repeat(1_600_000)}"]}`);
    await assertFailure(large.answer, 413, "body_too_large");
    assertEquals([...query.service.orders, ...large.service.orders], []);
  },
);

Deno.test("membership and leader transfer errors map to their HTTP status, retryable flag and outcome", async () => {
  const refusals: readonly (readonly [FailureCode, number, boolean])[] = [
    ["nothing_to_change", 400, false],
    ["member_not_found", 404, false],
    ["change_in_progress", 409, true],
    ["configuration_changed", 409, false],
    ["already_member", 409, false],
    ["not_a_learner", 409, false],
    ["not_caught_up", 409, true],
    ["not_a_voter", 409, false],
    ["no_voter_left", 409, false],
    ["voters_unreachable", 409, true],
    ["no_heir", 503, true],
    ["not_taken_over", 503, true],
  ];
  const { service, request } = appUnderTest();
  for (const [code, status, retryable] of refusals) {
    service.failure = new ApiError(code);
    for (const path of ["/cluster/members", "/cluster/leader"]) {
      const answer = await request(path, { method: "POST", body: "{}" });
      const { error } = await assertFailure(answer, status, code);
      assertEquals([error.retryable, error.outcome], [retryable, "not_applied"], code);
    }
  }
});

Deno.test("POST /cluster/leader transfers leadership to a given member or to any, and returns the new leader", async () => {
  const { service, request } = appUnderTest();
  const move = (body: string) => request("/cluster/leader?timeout=3s", { method: "POST", body });
  const named = await move('{"member":"n3"}');
  assertEquals(await named.json(), { id: "n3", url: "http://n3.test:8001", term: 8 });
  assertEquals((await move("{}")).status, 200);
  assertEquals(service.orders, [
    { target: "n3", timeoutMs: 3_000 },
    { target: null, timeoutMs: 3_000 },
  ]);
  for (const body of ['{"member":7}', '{"member":""}', '{"to":"n3"}', "[]"]) {
    await assertFailure(await move(body), 400, "invalid_body");
  }
  assertEquals(service.orders.length, 2);
});

Deno.test("a leadership transfer that another member wins returns 503 not_taken_over and names the winner", async () => {
  const { service, request } = appUnderTest();
  service.newLeader = "n2";
  const answer = await request("/cluster/leader", { method: "POST", body: '{"member":"n3"}' });
  const { error } = await assertFailure(answer, 503, "not_taken_over");
  assertEquals([error.message, error.outcome], [
    "n2 won the election in term 8, and leads.",
    "unknown",
  ]);
});

Deno.test("a transfer that its target does not take over names that member, not all voters", () => {
  assertMatch(transferFailureOf("not_taken_over", "n3").message, /^n3 did not take over/);
  assertNotMatch(transferFailureOf("not_taken_over", null).message, /null/);
});

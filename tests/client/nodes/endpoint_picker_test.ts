import { assert, assertEquals, assertThrows } from "@std/assert";
import { EndpointPicker } from "../../../client/nodes/endpoint_picker.ts";

const A = "http://a:1";
const B = "http://b:1";
const C = "http://c:1";
const leaderFirst = { preference: "leader" } as const;
const anyone = { preference: "any" } as const;

Deno.test("clients with the same list start at different nodes", () => {
  assertEquals(new EndpointPicker([A, B, C], () => 0).choose(leaderFirst), A);
  assertEquals(new EndpointPicker([A, B, C], () => 0.5).choose(leaderFirst), B);
  assertEquals(new EndpointPicker([A, B, C], () => 0.999).choose(leaderFirst), C);
});

Deno.test("a leader named by a node is preferred once its URL is known", () => {
  const cache = new EndpointPicker([A, B, C], () => 0);
  cache.onResponse(A, { nodeId: "n1", leaderId: "n2" });
  assert(cache.lacksLeaderUrl);
  assertEquals(cache.choose(leaderFirst), A);
  cache.onResponse(B, { nodeId: "n2", leaderId: "n2" });
  assertEquals(cache.lacksLeaderUrl, false);
  assertEquals(cache.choose(leaderFirst), B);
});

Deno.test("stale reads do not prefer the leader", () => {
  const cache = new EndpointPicker([A, B], () => 0);
  cache.onResponse(B, { nodeId: "n2", leaderId: "n2" });
  assertEquals(cache.choose(leaderFirst), B);
  assertEquals(cache.choose(anyone), A);
});

Deno.test("an unresponsive endpoint is avoided for longer after each consecutive failure", () => {
  const cache = new EndpointPicker([A, B], () => 0);
  cache.onNoResponse(A, 0);
  assertEquals(cache.choose(leaderFirst), B);
  cache.onNoResponse(B, 0);
  cache.onNoResponse(B, 0);
  assertEquals(cache.choose(leaderFirst), A, "both rest: the one that wakes first");
  assertEquals(cache.choose(leaderFirst), A, "the other rests twice as long");
});

Deno.test("an unresponsive leader is not chosen again until it responds, even if other nodes name it", () => {
  const cache = new EndpointPicker([A, B], () => 0);
  cache.onResponse(B, { nodeId: "n2", leaderId: "n2" });
  cache.onNoResponse(B, 0);
  assertEquals(cache.choose(leaderFirst), A);
  cache.onResponse(A, { nodeId: "n1", leaderId: "n2" });
  assertEquals(cache.choose(leaderFirst), A, "no request is to find out whether it is back");
  assertEquals([cache.toTry(499), cache.toTry(500)], [[], [B]]);
  cache.onResponse(B, { nodeId: "n2", leaderId: "n2" });
  assertEquals(cache.choose(leaderFirst), B);
});

Deno.test("the endpoint that has just failed is retried only if it is the only one", () => {
  const two = new EndpointPicker([A, B], () => 0);
  two.onResponse(A, { nodeId: "n1", leaderId: "n1" });
  assertEquals(two.choose({ ...leaderFirst, avoid: [A] }), B);
  const one = new EndpointPicker([A], () => 0);
  assertEquals(one.choose({ ...leaderFirst, avoid: [A] }), A);
});

Deno.test("after a node reports that it is unavailable, the next endpoint is chosen", () => {
  const cache = new EndpointPicker([A, B, C], () => 0);
  cache.onResponse(A, { nodeId: "n1", leaderId: "n1" });
  cache.onUnavailable(A, { nodeId: "n1", leaderId: null });
  assertEquals(cache.choose(leaderFirst), B);
  assertEquals(cache.choose(anyone), B);
});

Deno.test("discovered members are added once, and configured URLs are kept", () => {
  const cache = new EndpointPicker(["http://localhost:1"], () => 0);
  cache.onResponse("http://localhost:1", { nodeId: "n1", leaderId: null });
  const members = [
    { id: "n1", url: "http://10.0.0.1:1/" },
    { id: "n2", url: "http://10.0.0.2:1/" },
    { id: "n3", url: "not a url" },
  ];
  cache.learnMembers(members, "n2");
  cache.learnMembers(members, "n2");
  assertEquals(cache.urls, ["http://localhost:1", "http://10.0.0.2:1"]);
  assertEquals(
    cache.choose(leaderFirst),
    "http://localhost:1",
    "nobody knows if it can be reached",
  );
  assertEquals(cache.toTry(0), ["http://10.0.0.2:1"]);
  cache.onResponse("http://10.0.0.2:1", { nodeId: "n2", leaderId: "n2" });
  assertEquals(cache.choose(leaderFirst), "http://10.0.0.2:1");
});

Deno.test("a node whose response names no cluster is used like the others", () => {
  const cache = new EndpointPicker([A], () => 0);
  cache.onResponse(A, { nodeId: "n1", leaderId: "n2" });
  cache.learnMembers([{ id: "n2", url: B }, { id: "n3", url: C }], "n2");
  assert(cache.onResponse(B, { nodeId: "n2", leaderId: "n2", clusterId: "c1" }));
  assertEquals(cache.choose(leaderFirst), B);
  cache.onResponse(A, { nodeId: "n1", leaderId: "n2", clusterId: "c1" });
  assert(cache.onResponse(C, { nodeId: "n3", leaderId: "n2" }));
  assert(!cache.onResponse(C, { nodeId: "n3", leaderId: "n2", clusterId: "c2" }));
  assertEquals([cache.stores.split, cache.choose(leaderFirst)], [null, B]);
});

Deno.test("endpoints must be http or https URLs, and there must be one", () => {
  assertThrows(() => new EndpointPicker([], () => 0), TypeError, "No endpoint");
  assertThrows(() => new EndpointPicker(["localhost:8001"], () => 0), TypeError, "localhost:8001");
  assertThrows(() => new EndpointPicker(["ftp://x"], () => 0), TypeError, "ftp://x");
  assertEquals(new EndpointPicker(["http://a:1/base/"], () => 0).urls, ["http://a:1/base"]);
});

Deno.test("a member's new URL replaces its discovered URL, and is added when its configured URL fails", () => {
  const cache = new EndpointPicker([A], () => 0);
  cache.onResponse(A, { nodeId: "n1", leaderId: "n1" });
  cache.learnMembers([{ id: "n1", url: A }, { id: "n2", url: B }], "n1");
  cache.learnMembers([{ id: "n1", url: "http://d:1" }, { id: "n2", url: C }], "n1");
  assertEquals(cache.urls, [A, C]);
  cache.onNoResponse(A, 0);
  assertEquals(cache.urls, [A, C, "http://d:1"]);
});

Deno.test("the error for endpoints of two clusters says which has a quorum and which node to stop", () => {
  const picker = new EndpointPicker([A, B], () => 0);
  picker.onResponse(A, { nodeId: "n3", leaderId: null, clusterId: "lost" });
  picker.onResponse(B, { nodeId: "n1", leaderId: "n1", clusterId: "recovered" });
  const advice =
    `Only the store at ${B} has a quorum. If that has replaced the other, stop the node at ${A}.`;
  assert(picker.stores.split?.includes(advice), `${picker.stores.split}`);
  picker.onResponse(B, { nodeId: "n1", leaderId: null, clusterId: "recovered" });
  assert(picker.stores.split?.includes("Neither has a quorum"));
});

Deno.test("an empty node that waits to join is not counted as the old cluster that had its URL", () => {
  const picker = new EndpointPicker([A, B], () => 0);
  const lost = { nodeId: "n2", leaderId: "n2", clusterId: "lost" };
  const recovered = { nodeId: "n1", leaderId: "n1", clusterId: "recovered" };
  for (const url of [A, B]) picker.onResponse(url, lost);
  picker.onResponse(A, recovered);
  assert(picker.maybeChangeStore([{ url: A, source: recovered, lacksQuorum: false }]));
  picker.onResponse(B, { nodeId: null, leaderId: null });
  assertEquals(picker.stores.split, null);
  picker.onResponse(B, lost);
  assert(picker.stores.split !== null);
});

Deno.test("the picker switches to a recovered cluster at a configured endpoint that it never contacted before", () => {
  const picker = new EndpointPicker([A, B], () => 0);
  const recovered = { nodeId: "n2", leaderId: "n2", clusterId: "recovered" };
  picker.onResponse(A, { nodeId: "n1", leaderId: "n1", clusterId: "lost" });
  picker.learnMembers([{ id: "n1", url: A }, { id: "n2", url: B }], "n1");
  picker.onResponse(B, recovered);
  assertEquals(picker.stores.split, null);
  assert(picker.maybeChangeStore([{ url: B, source: recovered, lacksQuorum: false }]));
});

Deno.test("clients that fail over spread across the nodes that are up", () => {
  const homes = [0, 0.3, 0.6, 0.9].map((chance) => {
    const chances = [0];
    const picker = new EndpointPicker([A, B, C, "http://d:1"], () => chances.pop() ?? chance);
    picker.onNoResponse(B, 0);
    picker.onNoResponse(A, 0);
    return picker.choose(anyone);
  });
  assertEquals(homes, [C, C, "http://d:1", "http://d:1"]);
});

import { assertEquals } from "@std/assert";
import type { NodeId, Term } from "@raftkv/core/raft";
import { appUnderTest, assertFailure } from "../app_under_test.ts";

const ROUTES: readonly [path: string, methods: readonly string[]][] = [
  ["/kv", ["DELETE", "GET", "HEAD"]],
  ["/kv/k", ["DELETE", "GET", "HEAD", "PUT"]],
  ["/sessions", ["POST"]],
  ["/v1/kv", ["DELETE", "GET", "HEAD"]],
  ["/v1/kv/k", ["DELETE", "GET", "HEAD", "PUT"]],
  ["/v1/txn", ["POST"]],
  ["/v1/increment", ["POST"]],
  ["/v1/compact", ["POST"]],
  ["/v1/watch", ["GET", "HEAD"]],
  ["/v1/leases", ["GET", "HEAD", "POST"]],
  ["/v1/leases/7", ["DELETE", "GET", "HEAD"]],
  ["/v1/leases/7/keepalive", ["POST"]],
  ["/cluster/status", ["GET", "HEAD"]],
  ["/cluster/leader", ["GET", "HEAD", "POST"]],
  ["/cluster/members", ["GET", "HEAD", "POST"]],
  ["/health", ["GET", "HEAD"]],
];

Deno.test("an unsupported method gets 405 with an Allow header that lists the path's methods", async () => {
  const { service, request } = appUnderTest();
  for (const [path, methods] of ROUTES) {
    const allow = [...methods, "OPTIONS"].sort().join(", ");
    for (const method of ["GET", "PUT", "POST", "DELETE", "PATCH", "PROPFIND"]) {
      if (methods.includes(method)) continue;
      const answer = await request(path, { method });
      assertEquals(answer.headers.get("allow"), allow, `${method} ${path}`);
      await assertFailure(answer, 405, "method_not_allowed");
    }
  }
  assertEquals(service.proposals, []);
});

Deno.test("OPTIONS lists the allowed methods and sends no CORS header to a foreign origin", async () => {
  const { request } = appUnderTest();
  for (const [path, methods] of ROUTES) {
    const headers = { origin: "http://other.test", "access-control-request-method": "PUT" };
    const answer = await request(path, { method: "OPTIONS", headers });
    assertEquals(answer.status, 204);
    assertEquals(answer.headers.get("allow"), [...methods, "OPTIONS"].sort().join(", "));
    assertEquals(answer.headers.get("access-control-allow-origin"), null);
  }
});

Deno.test("/cluster/status lists every member, reachable or not", async () => {
  const { request, service: { monitor: { onsets } } } = appUnderTest();
  onsets.onEvent({ kind: "leader_elected", leaderId: "n2" as NodeId, term: 7 as Term });
  const silentSince = { timeMs: onsets.ofLink("n2" as NodeId)?.timeMs, isExact: false };
  const text = await (await request("/cluster/status")).text();
  assertEquals(JSON.parse(text, (name, value) => name === "ageMs" ? undefined : value), {
    clusterId: "test-cluster",
    nodeId: "n1",
    leaderId: "n2",
    term: 7,
    clusterVersion: 1,
    memory: { usedBytes: 0, historyBytes: 0, leaseBytes: 0, quotaBytes: 2 ** 30, level: "ok" },
    nodes: [
      {
        id: "n1",
        url: "http://n1.test:8001",
        reachable: true,
        role: "follower",
        term: 7,
        leaderId: "n2",
        lastIndex: 0,
        commitIndex: 0,
        appliedIndex: 0,
        snapshotIndex: 0,
        revision: 1,
      },
      { id: "n2", url: "http://n2.test:8001", reachable: false, silentSince },
      { id: "n3", url: "http://n3.test:8001", reachable: false, silentSince },
    ],
  });
});

Deno.test("/cluster/leader returns the leader's id, URL and term, or 503 no_leader", async () => {
  const { service, request } = appUnderTest();
  const answer = await request("/cluster/leader");
  assertEquals(await answer.json(), { id: "n2", url: "http://n2.test:8001", term: 7 });
  service.leaderId = null;
  await assertFailure(await request("/cluster/leader"), 503, "no_leader");
});

Deno.test("/health returns 503 with a reason if the node has no leader, lost its state, is stopping or was removed", async () => {
  const { service, request } = appUnderTest();
  const health = async () => {
    const answer = await request("/health");
    return [answer.status, await answer.json()];
  };
  const node = {
    nodeId: "n1",
    clusterId: "test-cluster",
    role: "follower",
    leaderId: "n2",
    health: "false",
  };
  assertEquals(await health(), [200, { status: "ok", ...node, health: "true" }]);
  service.isStateLost = true;
  assertEquals(await health(), [503, { status: "unavailable", ...node, reason: "state_lost" }]);
  service.isStopping = true;
  assertEquals(await health(), [503, { status: "unavailable", ...node, reason: "stopping" }]);
  service.isRemoved = true;
  assertEquals(await health(), [503, { status: "unavailable", ...node, reason: "removed" }]);
  service.isStopping = false;
  service.isRemoved = false;
  service.isStateLost = false;
  service.leaderId = null;
  assertEquals(await health(), [
    503,
    { status: "unavailable", ...node, leaderId: null, reason: "no_leader" },
  ]);
});

Deno.test("the session id from POST /sessions can be used unchanged in an Idempotency-Key", async () => {
  const { request } = appUnderTest();
  const { session, revision } = await (await request("/sessions", { method: "POST" })).json();
  assertEquals([typeof session, revision], ["string", 1]);
  const headers = { "idempotency-key": `${session}/1` };
  assertEquals((await request("/kv/k", { method: "DELETE", headers })).status, 200);
});

// Calls of gRPC on the node's port: their ends, their limits, and the flow of their messages.

import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import { ApiError } from "@raftkv/core/api";
import { once } from "node:events";
import { connect } from "node:net";
import type { Call, EtcdService } from "../../../../server/etcd/protocol/service.ts";
import { GrpcError } from "../../../../server/etcd/protocol/status.ts";
import { framed } from "../../../support/harness/protocols/grpc_client.ts";
import { until } from "../../../support/harness/until.ts";
import { frame, PREFACE } from "../../listener/raw_http2.ts";
import { endOf, ScriptedNode } from "./scripted_node.ts";
import { hostWithClock } from "../../../support/host.ts";

const put: EtcdService["put"] = ({ value }) =>
  Promise.resolve({ header: { revision: value.length } });

const leaseKeepAlive: EtcdService["leaseKeepAlive"] = async function* (requests) {
  for await (const { id } of requests) yield { id };
};

/** Methods that wait for ever, and the calls that they have got. */
function waiting() {
  const calls: Call[] = [];
  const lock: EtcdService["lock"] = (_, call) => new Promise(() => calls.push(call));
  const watch: EtcdService["watch"] = async function* (_, call) {
    calls.push(call);
    yield { created: true };
    await endOf(call);
  };
  return { calls, methods: { lock, watch, put } };
}

/** Resolves when the node has handled all that the client could send. */
async function settled({ grpc }: ScriptedNode): Promise<void> {
  for (let round = 0; round < 20; round++) await grpc.call("put", {});
}

Deno.test("a unary gRPC call passes its metadata to the handler, returns the response and is counted in the metrics", async () => {
  const calls: Call[] = [];
  await using node = new ScriptedNode({ put: (request, call) => put(request, calls[0] = call) });
  const { header } = await node.grpc.call("put", { value: "abc" }, {
    "grpc-timeout": "1500000u",
    hasleader: "true",
    "x-request-id": "r1",
    ":authority": "localhost",
  });
  const { timeoutMs, requiresLeader, caller } = calls[0]!;
  assertEquals([header?.revision, timeoutMs, requiresLeader], [3, 1_500, true]);
  assertEquals(caller, { credential: "", address: "127.0.0.1", requestId: "r1" });
  assertEquals([...node.service.monitor.route("POST", "/etcdserverpb.KV/Put").counts], [[200, 1]]);
});

Deno.test("errors map to etcd's gRPC statuses, and an unexpected error's message is not sent to the client", async () => {
  const cases = [
    [new GrpcError(5, "é 100%\n."), "5 é 100%\n."],
    [new ApiError("quota_exceeded"), "8 etcdserver: mvcc: database space exceeded"],
    [new ApiError("leadership_lost"), "14 etcdserver: leader changed"],
    [new ApiError("members_outdated", "Wait."), "14 raftkv: Wait."],
    [new Error("secret"), `13 raftkv: ${new ApiError("internal").message}`],
  ] as const;
  await using node = new ScriptedNode({
    put: ({ lease }) => Promise.reject(cases[Number(lease)]![0]),
  });
  for (const [lease, [, status]] of cases.entries()) {
    assertEquals(await node.grpc.open("put").send({ lease }).end().status(), status);
  }
  assertEquals(node.internalErrors.splice(0), [cases[4][0]]);
});

Deno.test("a malformed gRPC call fails with an error status without invoking the handler", async () => {
  let calls = 0;
  await using node = new ScriptedNode({
    put: (...given) => (calls++, put(...given)),
    leaseKeepAlive,
  });
  const valid = [...framed("PutRequest", { key: "a" })];
  const cases: readonly [RegExp, number[], Record<string, string>?][] = [
    [/^13 .*one request/, []],
    [/^13 .*one request/, [...valid, ...valid]],
    [/^13 .*ends inside/, [...valid, 0]],
    [/^13 .*ends inside/, valid.slice(0, -1)],
    [/^13 .*unmarshalling/, [0, 0, 0, 0, 1, 10]],
    [/^13 .*compressed flag/, valid.with(0, 1)],
    [/^12 .*"gzip"/, valid.with(0, 1), { "grpc-encoding": "gzip" }],
    [/^13 malformed grpc-timeout/, valid, { "grpc-timeout": "soon" }],
    [/^3 etcdserver: request is too large$/, [0, 0, 0x18, 0, 1]],
    [/^8 grpc: received message larger than max \(4294967295 vs. 2097152\)$/, [
      0,
      255,
      255,
      255,
      255,
    ]],
    [/^12 .*use raftkv member add$/, valid, { ":path": "/etcdserverpb.Cluster/MemberAdd" }],
    [/^12 .*RangeStream is not implemented$/, valid, { ":path": "/etcdserverpb.KV/RangeStream" }],
    [/^12 .*Txn is not implemented$/, valid, { ":path": "/etcdserverpb.KV/Txn" }],
  ];
  for (const [status, bytes, metadata] of cases) {
    assertMatch(await node.grpc.open("put", metadata).end(bytes).status(), status);
  }
  assertEquals(calls, 0);
  const stream = node.grpc.open("leaseKeepAlive").send({ id: 7 });
  assertEquals((await stream.next())?.id, 7);
  stream.stream.write(Uint8Array.of(0, 0, 0, 0, 1, 8));
  assertMatch(await stream.status(), /^13 .*unmarshalling/);
});

Deno.test("concurrent maximum-size gRPC messages wait for the memory budget, and all succeed", async () => {
  let [held, heldMax] = [0, 0];
  await using node = new ScriptedNode({
    put: async (request, call) => {
      heldMax = Math.max(heldMax, ++held);
      await new Promise((resolve) => node.grpc.session.ping(resolve) || resolve(null));
      held--;
      return put(request, call);
    },
  }, { budgetBytes: 32 * 2 ** 20 });
  await node.grpc.call("put", {});
  const value = new Uint8Array(1_572_860);
  const calls = Array.from({ length: 20 }, () => node.grpc.call("put", { value }));
  for (const { header } of await Promise.all(calls)) assertEquals(header?.revision, value.length);
  assert(heldMax <= 5, `${heldMax} at a time`);
  // A plain request on the same connection is not held to the narrow window.
  const plain = node.grpc.session.request({ ":method": "PUT", ":path": "/kv/a" });
  const [head] = await once(plain.end(`{"value":"${"x".repeat(300_000)}"}`).resume(), "response");
  assertEquals(head[":status"], 200);
});

Deno.test("flow control limits a streaming gRPC client to the rate at which the handler reads", async () => {
  const { promise: begun, resolve: begin } = Promise.withResolvers<void>();
  await using node = new ScriptedNode({
    put,
    watch: async function* (requests) {
      await begun;
      let watchId = 0;
      for await (const _ of requests) watchId++;
      yield { watchId };
    },
  });
  await settled(node);
  const call = node.grpc.open("watch");
  for (let at = 0; at < 200; at++) {
    call.send({ createRequest: { key: new Uint8Array([100, 16_000, 30_000, 70_000][at % 4]!) } });
  }
  await settled(node);
  assert(call.stream.writableLength > 5_000_000);
  begin();
  assertEquals((await call.end().next())?.watchId, 200);
  assertEquals(await call.status(), "0");
});

Deno.test("a streaming handler is asked for responses only as fast as the client reads them", async () => {
  let made = 0;
  await using node = new ScriptedNode({
    put,
    observe: async function* () {
      while (++made <= 100) yield { kv: { value: new Uint8Array(made % 2 ? 20_000 : 200_000) } };
    },
  });
  const call = node.grpc.open("observe").send({}).end();
  await settled(node);
  assert(made < 5, `${made} responses`);
  assertEquals([await call.status(), made], ["0", 101]);
});

Deno.test("300 blocked lock and watch calls do not block other calls on the same connection", async () => {
  const { calls, methods } = waiting();
  await using node = new ScriptedNode(methods);
  for (let at = 0; at < 150; at++) {
    node.grpc.open("lock").send({}).end();
    node.grpc.open("watch");
  }
  await node.grpc.call("put", {});
  assertEquals(calls.length, 300);
  await node.grpc[Symbol.asyncDispose]();
  assertEquals(new Set(await Promise.all(calls.map(endOf))), new Set(["1 context canceled"]));
});

Deno.test("a gRPC call ends on stream reset, deadline, loss of the leader with hasleader set, or server shutdown", async () => {
  const { calls, methods } = waiting();
  await using node = new ScriptedNode(methods);
  const { grpc, dispatcher, service } = node;
  const [reset, led, stopped] = [{}, { hasleader: "true" }, {}].map((each) =>
    grpc.open("watch", each)
  );
  await stopped!.next();
  reset!.stream.close(8);
  assertEquals(await endOf(calls[0]!), "1 context canceled");
  const late = grpc.open("lock", { "grpc-timeout": "1m" }).send({}).end();
  assertEquals(await late.status(), "4 context deadline exceeded");

  service.leaderId = null;
  await assertRejects(
    () => grpc.call("put", {}, { hasleader: "true" }),
    Error,
    "14 etcdserver: no leader",
  );
  const turnAt = (nowMs: number) => {
    service.host = hostWithClock({ nowMs: () => nowMs });
    dispatcher.review(null);
  };
  turnAt(0);
  turnAt(2_999);
  assert(!calls[1]!.signal.aborted);
  const duringElection = grpc.open("watch", { hasleader: "true" });
  assert(await duringElection.next());
  turnAt(3_000);
  assertEquals(await led!.status(), "14 etcdserver: no leader");
  assertEquals(await duringElection.status(), "14 etcdserver: no leader");
  const callCount = calls.length;
  assertEquals(
    await grpc.open("watch", { hasleader: "true" }).status(),
    "14 etcdserver: no leader",
  );
  assertEquals(calls.length, callCount);

  dispatcher.stop();
  assertEquals(await stopped!.status(), "14 etcdserver: server stopped");
  assertEquals(await endOf(calls[2]!), "14 etcdserver: server stopped");
});

Deno.test("a LeaseKeepAlive stream with hasleader survives a hung disk but ends after 3 s without a leader", async () => {
  await using node = new ScriptedNode({ leaseKeepAlive });
  const { grpc, dispatcher, service } = node;
  const renew = () => grpc.open("leaseKeepAlive", { hasleader: "true" }).send({ id: 1 });
  const turnsAt = (...timesMs: number[]) => {
    for (const nowMs of timesMs) {
      service.host = hostWithClock({ nowMs: () => nowMs });
      dispatcher.review(null);
    }
  };
  const stream = renew();
  assert(await stream.next());
  Object.defineProperty(service, "servingLeaderId", { value: null });
  turnsAt(0, 3_000);
  assert(await renew().next());
  service.leaderId = null;
  turnsAt(4_000, 6_999);
  assert(await stream.send({ id: 1 }).next());
  turnsAt(7_000);
  assertEquals(await stream.status(), "14 etcdserver: no leader");
  assertEquals(await renew().status(), "14 etcdserver: no leader");
});

Deno.test("an idle gRPC stream outlives --request-ms-max, but a partially sent message times out", async () => {
  await using node = new ScriptedNode({ leaseKeepAlive }, {
    requestMsMax: 40,
    headersMsMax: 60_000,
  });
  const idle = node.grpc.open("leaseKeepAlive").send({ id: 1 });
  await idle.next();
  const half = node.grpc.open("leaseKeepAlive");
  half.stream.write(Uint8Array.of(0, 0));
  assertMatch(await half.status(), /^14 .*--request-ms-max/);
  assertEquals((await idle.send({ id: 2 }).next())?.id, 2);
});

Deno.test("a silent client is pinged, and disconnected if it does not answer", async () => {
  const { calls, methods } = waiting();
  await using node = new ScriptedNode(methods, { idleMsMax: 300, answerMsMax: 300 });
  // etcdctl 3.4 sends its whole URL as the authority.
  const block = Object.entries({
    ":method": "POST",
    ":scheme": "http",
    ":authority": node.url,
    ":path": "/etcdserverpb.Watch/Watch",
    "content-type": "application/grpc",
  }).flatMap((
    field,
  ) => [0, ...field.flatMap((text) => [text.length, ...new TextEncoder().encode(text)])]);
  const socket = connect(node.listener.port, "127.0.0.1").on("error", () => {});
  let received = "";
  socket.on("data", (bytes: Uint8Array) => received += bytes.toHex());
  socket.write(Uint8Array.from([...PREFACE, ...frame(1, 4, 1, block)]));
  await until("the call", () => calls.length > 0);
  await once(socket, "close");
  assert(received.endsWith(Uint8Array.from(frame(6, 0, 0, Array(8).fill(0))).toHex()));
  assertEquals(await endOf(calls[0]!), "1 context canceled");
});

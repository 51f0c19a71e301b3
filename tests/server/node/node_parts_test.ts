import { assertEquals, assertRejects } from "@std/assert";
import { KvStateMachine } from "@raftkv/core/kv";
import type { Replica } from "@raftkv/core/replica";
import { loadNodeConfig } from "@raftkv/server";
import { systemHost } from "../../../server/host/system_host.ts";
import { replicatedStore } from "../../../server/node/store_api.ts";
import { NodePartHookRunner, NodeStateChangeDetector } from "../../../server/node/node_parts.ts";
import { startNodeWithMachine } from "../../../server/node/start_node.ts";
import { until } from "../../support/harness/until.ts";
import { connect } from "../ws_client.ts";

Deno.test("NodePartHookRunner.close stops all parts first, then closes them one at a time in order", async () => {
  const calls: string[] = [];
  const note = (call: string) => () => void calls.push(call);
  const slow = Promise.withResolvers<void>();
  const closing = new NodePartHookRunner([
    { stop: note("stop a"), close: note("close a") },
    { close: note("close b") },
    { close: () => slow.promise.then(note("close c")) },
    { stop: note("stop d"), close: note("close d") },
  ]).close();
  assertEquals(calls.splice(0), ["stop a", "stop d", "close a", "close b"]);
  slow.resolve();
  await closing;
  assertEquals(calls, ["close c", "close d"]);
});

Deno.test("NodePartHookRunner.onCycle calls review hooks in order, at once after a change and otherwise periodically", () => {
  const calls: string[] = [];
  const note = (call: string) => () => void calls.push(call);
  const parts = new NodePartHookRunner([
    { review: note("rare") },
    { onCycle: note("always") },
    { review: note("state"), readsState: true },
  ]);
  const callsAt = (nowMs: number, { hasApplied = false, isChanged = false } = {}) => {
    parts.onCycle({ nowMs, hasApplied, isChanged });
    return calls.splice(0).join(" ");
  };
  assertEquals(callsAt(0), "rare always state");
  assertEquals(callsAt(1), "always");
  assertEquals(callsAt(2, { hasApplied: true }), "always state");
  assertEquals(callsAt(3, { isChanged: true }), "rare always state");
  assertEquals(callsAt(252), "always");
  assertEquals(callsAt(253), "rare always state");
});

Deno.test("KeyFactsTracker.maybeUpdate returns true once for each change of leader, term, configuration or other field", () => {
  const node = {
    leaderId: null,
    term: 1,
    configuration: {},
    configurationIndex: 1,
    isConfigurationCommitted: false,
    damage: { isWhole: true },
    isShortOfRoom: false,
    contents: { difference: null },
    clusterVersion: 1,
    storeId: null,
  };
  const standing = new NodeStateChangeDetector();
  const isChanged = () => standing.maybeUpdate(node as unknown as Replica<unknown>, node);
  const changes = [
    {},
    { leaderId: "n2" },
    { term: 2 },
    { configuration: {} },
    { configurationIndex: 2 },
    { isConfigurationCommitted: true },
    { damage: { isWhole: false } },
    { isShortOfRoom: true },
    { contents: { difference: { sides: [["n1"], ["n2"]] } } },
    { contents: { difference: { sides: [["n1", "n3"], ["n2"]] } } },
    { clusterVersion: 2 },
    { storeId: "s" },
  ];
  for (const change of changes) {
    Object.assign(node, change);
    assertEquals([isChanged(), isChanged()], [true, false], JSON.stringify(change));
  }
});

Deno.test("NodePartHookRunner.drain calls every part, even while an earlier part still has work", () => {
  let [isIdle, drains] = [false, 0];
  const parts = new NodePartHookRunner([{ drain: () => isIdle }, {}, {
    drain: () => ++drains > 0,
  }]);
  assertEquals([parts.drain(), drains], [false, 1]);
  isIdle = true;
  assertEquals(parts.drain(), true);
});

Deno.test("a failing node responds to pending WebSocket requests before it closes the socket", async () => {
  const machine = new KvStateMachine();
  const flags = { listen: "127.0.0.1:0", data: ":memory:" };
  const node = await startNodeWithMachine(
    replicatedStore(machine),
    loadNodeConfig({ flags, env: {}, file: null }),
    { host: systemHost },
  );
  await using _closing = { [Symbol.asyncDispose]: () => node.close() };
  await until("the id, which is the leader's last own command", () => machine.storeId);
  await using client = await connect(node.url);
  machine.onApplied = ({ command }) => {
    if (command.kind === "commit") throw new Error("A broken machine");
  };
  client.send({ id: 1, op: "put", key: "a", value: 1, timeout: "60s" });
  const { id, error } = await client.next();
  assertEquals([id, error.code, error.outcome], [1, "leadership_lost", "unknown"]);
  assertEquals((await client.closed).code, 1012);
  await assertRejects(() => node.finished, Error, "A broken machine");
});

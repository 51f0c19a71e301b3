// The peers that a node connects to while its log catches up with the membership.

import { assertEquals } from "@std/assert";
import type { Transport } from "@raftkv/core";
import { type Configuration, configurationOf, type Member, type NodeId } from "@raftkv/core/raft";
import { PeerSelector } from "../../../server/membership/peer_connections.ts";
import { until } from "../../support/harness/until.ts";
import { systemHost } from "../../../server/host/system_host.ts";

const member = (id: string): Member => ({ id: id as NodeId, url: `http://${id}.test` });

/** Returns a node n3 whose configuration and leader the test sets, and the peers it connects to. */
function setUp(ids: readonly string[], known: readonly string[], removed: readonly Member[] = []) {
  const log = {
    id: "n3" as NodeId,
    leaderId: null as NodeId | null,
    isConfigurationCommitted: true,
    configuration: configurationOf(ids.map(member)) as Configuration,
    get members() {
      return this.configuration.members;
    },
    get peers() {
      return [...this.members.filter(({ id }) => id !== "n3"), ...removed];
    },
  };
  let held: string[] = [];
  const transport: Transport = {
    setPeers: (peers) => void (held = peers.map(({ id }) => `${id}`).sort()),
    send: () => true,
    isUp: () => true,
    close: () => Promise.resolve(),
  };
  const dropped: string[] = [];
  const stop = new AbortController();
  const connections = new PeerSelector({
    clock: systemHost.clock,
    replica: log,
    transport,
    url: "http://n3.test",
    listed: [],
    knownMembers: known.map(member),
    signal: stop.signal,
    onDropped: (peer) => dropped.push(peer),
  });
  return { log, connections, dropped, held: () => held, [Symbol.dispose]: () => stop.abort() };
}

Deno.test("a node is connected to the members in its log", () => {
  using node = setUp(["n1", "n2", "n3"], []);
  const { log, connections, held } = node;
  connections.update();
  assertEquals(held(), ["n1", "n2"]);
  log.configuration = configurationOf(["n1", "n2", "n3", "n4"].map(member));
  connections.update();
  assertEquals(held(), ["n1", "n2", "n4"]);
});

Deno.test("a joining node stays connected to the members it learned at join while it replays old configurations", () => {
  using node = setUp([], ["n3", "n8", "n9"]);
  const { log, connections, held } = node;
  connections.update();
  assertEquals(held(), ["n8", "n9"]);
  // It reads of members of the past, from a leader that they did not know.
  log.leaderId = "n9" as NodeId;
  log.configuration = configurationOf(["n1", "n2"].map(member));
  connections.update();
  assertEquals(held(), ["n1", "n2", "n8", "n9"]);
  log.configuration = configurationOf(["n3", "n9"].map(member));
  connections.update();
  assertEquals(held().includes("n9"), true);
});

Deno.test("the connection to a removed member is closed after a delay, and onDropped is called", async () => {
  using node = setUp(["n1", "n2", "n3"], []);
  const { log, connections, dropped, held } = node;
  connections.update();
  log.configuration = configurationOf(["n2", "n3"].map(member));
  connections.update();
  assertEquals([held(), dropped], [["n1", "n2"], []]);
  await until("the link to end", () => dropped.length > 0);
  assertEquals([held(), dropped], [["n2"], ["n1"]]);
});

Deno.test("a node does not connect to a member that it has replaced at the same URL", () => {
  const [former, gone] = [{ ...member("n2"), url: member("n3").url }, member("n4")];
  using node = setUp(["n1", "n3"], [], [former, gone]);
  node.connections.update();
  assertEquals(node.held(), ["n1", "n4"]);
});

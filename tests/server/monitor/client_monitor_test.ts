// The counts of clients, in virtual time.

import { assert, assertEquals } from "@std/assert";
import { type Caller, certificateCredential } from "@raftkv/core/kv";
import {
  ClientMonitor,
  COUNTED_CLIENTS_MAX,
  TOP_CLIENTS_PER_METRIC,
} from "../../../server/monitor/client_monitor.ts";
import { ManualClock } from "../../support/host.ts";

const callerOf = (credential: string, address = "10.0.0.1"): Caller => ({
  credential,
  address,
  requestId: "",
});

/** A monitor that knows the token `shop`. */
class MonitorUnderTest {
  readonly clock = new ManualClock();
  readonly tokens = new Map([["hash", "shop"]]);
  lookups = 0;
  readonly monitor = new ClientMonitor({
    clock: this.clock,
    tokenNameOf: ({ credential }) => {
      this.lookups++;
      return this.tokens.get(credential);
    },
  });

  send(caller: Caller, count = 1): void {
    for (let sent = 0; sent < count; sent++) this.monitor.onRequest(caller);
  }

  pass(seconds: number): void {
    this.clock.advance(1_000 * seconds);
    this.monitor.onTime(this.clock.nowMs());
  }

  get rates(): readonly string[] {
    return this.monitor.report([]).map((row) => `${row.kind} ${row.name} ${row.requestsPerSecond}`);
  }
}

Deno.test("ClientMonitor reports a steady request rate and forgets a client after ten idle seconds", () => {
  const node = new MonitorUnderTest();
  for (let second = 0; second < 23; second++) {
    node.send(callerOf("hash"), 100);
    node.pass(1);
    assertEquals(node.rates, ["token shop 100"]);
  }
  for (let second = 0; second < 10; second++) node.pass(1);
  assertEquals(node.rates, []);
  assertEquals([node.monitor.size, node.clock.timerCount], [0, 0]);
});

Deno.test("ClientMonitor identifies a client by token, else by certificate, else by address", () => {
  const node = new MonitorUnderTest();
  node.send(callerOf("hash", "10.0.0.1"), 3);
  node.send(callerOf("hash", "10.0.0.2"), 3);
  node.send(callerOf(certificateCredential("Zoë")!), 5);
  node.send(callerOf("", "10.0.0.1"), 3);
  node.send(callerOf("wrong", "10.0.0.1"));
  node.send(callerOf("wrong", "10.0.0.2"));
  assertEquals(node.rates, [
    "token shop 6",
    "certificate Zoë 5",
    "address 10.0.0.1 4",
    "address 10.0.0.2 1",
  ]);
  node.tokens.clear();
  assertEquals(node.rates[0], "address 10.0.0.1 10");
});

Deno.test("ClientMonitor looks up a token's name only once for repeated requests", () => {
  const node = new MonitorUnderTest();
  node.send(callerOf("hash"), 1_000);
  node.send(callerOf(""), 1_000);
  assertEquals(node.lookups, 1);
});

Deno.test("a flood of invalid tokens uses a single counter, keyed by source address", () => {
  const node = new MonitorUnderTest();
  for (let at = 0; at < 10_000; at++) node.send(callerOf(`wrong ${at}`));
  assertEquals([node.monitor.size, node.rates], [1, ["address 10.0.0.1 10000"]]);
});

Deno.test("a flood of addresses is aggregated as others in bounded memory, and a late heavy client is still listed", () => {
  const node = new MonitorUnderTest();
  // Each of these has more requests than the late client sends between two rounds of dropping.
  for (let at = 0; at < COUNTED_CLIENTS_MAX; at++) node.send(callerOf("", `early ${at}`), 20);
  for (let at = 0; at < 100_000; at++) {
    node.send(callerOf("", `flood ${at}`));
    if (at % 100 === 0) node.send(callerOf("hash"));
    assert(node.monitor.size <= COUNTED_CLIENTS_MAX);
  }
  const rows = node.monitor.report([]);
  assertEquals(rows.length, TOP_CLIENTS_PER_METRIC + 1);
  assertEquals([rows[0]!.name, rows.at(-1)!.kind], ["shop", "others"]);
  const sum = rows.reduce((sum, row) => sum + row.requestsPerSecond, 0);
  assertEquals(sum, 20 * COUNTED_CLIENTS_MAX + 101_000);
});

Deno.test("a client with no requests but the most connections or watches is listed among busier clients", () => {
  const node = new MonitorUnderTest();
  const busy = Array.from({ length: 1_000 }, (_, at) => callerOf("", `busy ${at}`));
  for (const caller of busy) node.send(caller);
  const leaking = callerOf("", "leaking");
  node.monitor.addConnections(() => [...busy, leaking, leaking]);
  const rows = node.monitor.report([
    ...busy.map((caller) => ({ caller, countWatches: () => 1 })),
    { caller: callerOf("hash"), countWatches: () => 7 },
  ]);
  assert(rows.length <= 3 * TOP_CLIENTS_PER_METRIC + 1);
  assertEquals(rows.find(({ name }) => name === "leaking")?.connections, 2);
  assertEquals(rows.find(({ name }) => name === "shop")?.watches, 7);
  assertEquals(rows.reduce((sum, { connections }) => sum + connections, 0), 1_002);
  assertEquals(rows.reduce((sum, { watches }) => sum + watches, 0), 1_007);
});

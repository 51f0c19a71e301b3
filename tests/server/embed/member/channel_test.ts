// The bounds and the flow control of a member's channel. The test decides when messages arrive.

import { setImmediate } from "node:timers/promises";
import { assert, assertEquals, assertGreater, assertLess, assertRejects } from "@std/assert";
import { connect, KvError, type Timers } from "@raftkv/client";
import { READS_IN_FLIGHT_MAX, systemTimers } from "@raftkv/client/direct";
import { openKv } from "@raftkv/denokv";
import { RaftKV } from "@raftkv/embed";
import type { MessageToApp, MessageToNode } from "../../../../server/embed/channel/messages.ts";
import {
  UNREAD_RESULT_BYTES_MAX,
  WINDOW_BYTES,
} from "../../../../server/embed/channel/node_end.ts";
import { VirtualTime } from "../../../support/client/virtual_time.ts";
import { channelTo } from "../../../support/harness/member_channel.ts";
import { until } from "../../../support/harness/until.ts";
import { heavy } from "../../../support/heavy.ts";

const PATIENT = { timeoutMs: 600_000 };

/** One direction of the channel. It records its messages, and can hold them back like a busy thread. */
class Direction<Message> {
  readonly sent: Message[] = [];
  #deliver: (messages: readonly Message[]) => void = () => {};
  #held: Message[] | null = null;

  readonly connect = (deliver: (messages: readonly Message[]) => void) => {
    this.#deliver = deliver;
    return (message: Message) => {
      this.sent.push(message);
      const copy = structuredClone(message);
      if (this.#held !== null) this.#held.push(copy);
      else void setImmediate().then(() => deliver([copy]));
    };
  };

  /** Holds back further messages, and returns their list. */
  hold(): readonly Message[] {
    return this.#held = [];
  }

  release(): void {
    const held = this.#held!;
    this.#held = null;
    this.#deliver(held);
  }
}

async function openChannel(timers: Timers = systemTimers) {
  await using owned = new AsyncDisposableStack();
  const store = owned.use(await RaftKV.open({ directory: ":memory:", ...PATIENT }));
  const [toNode, toApp] = [new Direction<MessageToNode>(), new Direction<MessageToApp>()];
  const app = channelTo(store.node, { toNode: toNode.connect, toApp: toApp.connect });
  const common = { endpoints: [store.node.url], discover: false, timers, ...PATIENT };
  const kv = owned.use(connect({ ...common, ...app.clientOptions() }));
  const database = owned.use(await openKv({ ...common, ...app.clientOptions() }));
  // This opens the sessions.
  await Promise.all([kv.put("first", 1), database.set(["first"], 1)]);
  return Object.assign(owned.move(), { store, app, kv, database, toNode, toApp });
}

function operationsIn(messages: readonly MessageToNode[]): string[] {
  return messages.flatMap((each) => each.kind === "call" ? each.request.op : []);
}

function chunkBytesIn(messages: readonly MessageToApp[]): number {
  return messages.reduce((sum, each) => sum + (each.kind === "chunk" ? each.bytes.length : 0), 0);
}

Deno.test(
  "reads wait outside a full channel, and a write and a renewal do not wait behind them",
  heavy,
  async () => {
    const time = new VirtualTime();
    await using channel = await openChannel(time);
    const { kv, toNode } = channel;
    await kv.lease({ ttl: 3 });
    const held = toNode.hold();
    const reads = Array.from({ length: 2 * READS_IN_FLIGHT_MAX }, () => kv.get("first"));
    const write = kv.put("a", 1);
    await time.pass(1_500);
    await until("the write and the renewal", () => new Set(operationsIn(held)).size === 3);
    assertEquals(operationsIn(held).filter((op) => op === "get").length, READS_IN_FLIGHT_MAX);
    toNode.release();
    await Promise.all([...reads, write]);
  },
);

Deno.test(
  "the node delays reads while the app has not received their results, but serves writes",
  heavy,
  async () => {
    await using channel = await openChannel();
    const { store, kv, toApp } = channel;
    const value = "x".repeat(1_000_000);
    await kv.put("large", value);
    const held = toApp.hold();
    const reads = Array.from({ length: 40 }, () => kv.get("large"));
    await until("the bound", () => held.length * value.length > UNREAD_RESULT_BYTES_MAX);
    const write = kv.put("a", 1);
    await until("the write", () => store.get("a"));
    assertLess(held.length, 20);
    toApp.release();
    await write;
    assert((await Promise.all(reads)).every((entry) => entry?.value === value));
  },
);

Deno.test(
  "an unread stream takes only its credit, holds up no other, and later arrives whole",
  heavy,
  async () => {
    await using channel = await openChannel();
    const { store, kv, database, toApp } = channel;
    await Promise.all(
      Array.from(
        { length: 60 },
        (_, at) => store.put(`${at}`, crypto.getRandomValues(new Uint8Array(65_536))),
      ),
    );
    const backup = await kv.backup();
    await until("the first window", () => chunkBytesIn(toApp.sent) >= WINDOW_BYTES.other / 2);
    const reader = database.watch([["a"]]).getReader();
    await reader.read();
    await database.set(["a"], 1);
    assertEquals((await reader.read()).value?.[0]?.value, 1);
    assertLess(chunkBytesIn(toApp.sent), 3 * WINDOW_BYTES.other);
    assertGreater((await new Response(backup).bytes()).length, 60 * 65_536);
  },
);

Deno.test("repeated reads of 100 KB through Deno KV stay direct calls", async () => {
  await using channel = await openChannel();
  const { database, toNode } = channel;
  await database.set(["large"], "x".repeat(100_000));
  const first = toNode.sent.length;
  for (const _ of [1, 2]) await database.get(["large"]);
  assertEquals(operationsIn(toNode.sent.slice(first)), ["snapshotRead", "snapshotRead"]);
});

Deno.test("a cancelled watch ends in the node", async () => {
  await using channel = await openChannel();
  const { store, database, toApp } = channel;
  const reader = database.watch([["a"]]).getReader();
  await reader.read();
  const watchers = async () => /^raftkv_mvcc_watchers (\d+)/m.exec(await store.metrics())?.[1];
  assertEquals(await watchers(), "1");
  await reader.cancel();
  await until("the end of the body", () => toApp.sent.some(({ kind }) => kind === "end"));
  assertEquals(await watchers(), "0");
});

Deno.test("the end of the channel fails pending calls with an unknown outcome, and later ones as not applied", async () => {
  await using channel = await openChannel();
  const { app, kv, toNode } = channel;
  const held = toNode.hold();
  const pending = kv.put("a", 1);
  await until("the write", () => held.length === 1);
  app.end(new Error("The disk is gone"));
  const outcomes = [];
  for (const call of [() => pending, () => kv.put("b", 1)]) {
    outcomes.push((await assertRejects(call, KvError, "The disk is gone")).outcome);
  }
  assertEquals(outcomes, ["unknown", "not_applied"]);
});

Deno.test("a call that cannot be posted or sent fails alone, as on an embedded store", async () => {
  await using channel = await openChannel();
  const { store, kv } = channel;
  const mistakes = [{ lease: () => 1 }, { lease: Symbol() }, { idempotencyKey: "a\nb" }];
  for (const options of mistakes) {
    const [own, posted] = await Promise.all(
      [store, kv].map((each) => each.put("a", 1, options as object).then(() => "stored", String)),
    );
    assertEquals(posted, own);
  }
  assertEquals((await kv.put("b", 1)).version, 1);
});

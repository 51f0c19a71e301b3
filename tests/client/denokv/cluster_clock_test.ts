// The date of a majority as a client estimates it.

import { assertEquals, assertRejects } from "@std/assert";
import { RaftKV } from "@raftkv/embed";
import { ClusterClock } from "../../../client/denokv/cluster_clock.ts";
import { drain } from "../../support/client/failed_messages.ts";

const HOUR_MS = 3_600_000;

/** A machine whose clocks the test moves, beside a cluster whose responses take 10 ms. */
class Scene {
  monotonicMs = 0;
  aheadMs = 0;
  suspendedMs = 0;
  asked = 0;
  respond = (): number | undefined => this.trueMs;
  readonly clock = new ClusterClock({
    nowMs: () => this.monotonicMs,
    dateMs: () => this.trueMs + this.aheadMs,
    after: () => () => {},
  }, () => {
    this.asked++;
    this.monotonicMs += 10;
    return Promise.try(this.respond);
  });

  get trueMs(): number {
    return 1.8e12 + this.monotonicMs + this.suspendedMs;
  }

  /** Returns the error of the next deadline, and how often a node has been asked so far. */
  async next(): Promise<[errorMs: number, asked: number]> {
    await Promise.all([this.clock.learn(), this.clock.learn()]);
    return [this.clock.dateMs() - this.trueMs, this.asked];
  }
}

Deno.test("the clock asks before the first deadline, after a jump or suspend, and after an idle minute", async () => {
  const scene = new Scene();
  scene.aheadMs = -HOUR_MS;
  assertEquals([await scene.next(), await scene.next()], [[0, 1], [0, 1]]);
  scene.aheadMs = HOUR_MS;
  assertEquals(await scene.next(), [11, 2]);
  scene.suspendedMs = HOUR_MS;
  assertEquals(await scene.next(), [11, 3]);
  scene.monotonicMs += 59_000;
  scene.clock.adjust(scene.trueMs, scene.clock.reading());
  scene.monotonicMs += 59_000;
  assertEquals(await scene.next(), [1, 3]);
  scene.monotonicMs += 1_000;
  assertEquals(await scene.next(), [1, 4]);
});

Deno.test("the local date counts if no node gives one, but not if none responds", async () => {
  const scene = new Scene();
  scene.aheadMs = HOUR_MS;
  scene.respond = () => {
    throw new Error("No leader");
  };
  await assertRejects(() => scene.next(), Error, "No leader");
  scene.respond = () => undefined;
  assertEquals([await scene.next(), await scene.next()], [[HOUR_MS, 2], [HOUR_MS, 2]]);
});

Deno.test("a response from before a suspend is ignored, and a small correction keeps the order", async () => {
  const scene = new Scene();
  await scene.next();
  const [sent, dateMs] = [scene.clock.reading(), scene.trueMs];
  scene.suspendedMs = HOUR_MS;
  scene.clock.adjust(dateMs, sent);
  assertEquals(scene.clock.dateMs(), scene.trueMs);
  scene.clock.adjust(scene.trueMs - 500, scene.clock.reading());
  assertEquals(scene.clock.dateMs(), scene.trueMs);
});

Deno.test("a test that fakes the date for an embedded store gets its delayed message", async () => {
  await using kv = await RaftKV.openKv({ directory: ":memory:", timeoutMs: 60_000 });
  await kv.enqueue("tomorrow", { delay: 24 * HOUR_MS });
  const { now } = Date;
  Date.now = () => now() + 24 * HOUR_MS;
  try {
    assertEquals(await drain(kv), ["tomorrow"]);
  } finally {
    Date.now = now;
  }
});

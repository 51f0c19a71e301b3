// The queues of Deno KV on three nodes in virtual time: wrong clocks, timeouts, and jobs that kill their
// process.

import { assert, assertAlmostEquals, assertEquals } from "@std/assert";
import { type DenoKv, type KvDelivery, openKv } from "@raftkv/denokv";
import { connectOptionsOf } from "../../../sim/nodes/clients/native_client.ts";
import { USER_ADDRESSES } from "../../../sim/nodes/clients/virtual_user.ts";
import { Process } from "../../../sim/nodes/world/process.ts";
import { heavy } from "../../support/heavy.ts";
import { withThreeNodes } from "./three_nodes.ts";

const HOUR_MS = 3_600_000;
const NEVER = () => new Promise<never>(() => {});

interface Scene {
  /** Starts a program on another machine, whose date is ahead by `clock.aheadMs`. */
  start(clock?: { aheadMs: number }): Promise<{ kv: DenoKv; kill(): void }>;
  sleep(delayMs: number): Promise<void>;
  nowMs(): number;
}

function test(name: string, script: (scene: Scene) => Promise<void>): void {
  Deno.test(name, heavy, () =>
    withThreeNodes(({ world, members }, { operator }) =>
      script({
        async start(clock = { aheadMs: 0 }) {
          const program = operator.programFor([...members].map(({ url }) => url));
          const process = new Process(world, USER_ADDRESSES[0]!);
          const options = connectOptionsOf({ ...program, process, timeoutMs: 20_000 }, "HTTP");
          const timers = {
            ...options.timers!,
            dateMs: () => options.timers!.dateMs!() + clock.aheadMs,
          };
          return {
            kv: await openKv({ ...options, timers }),
            kill: () => process.kill({ isPowerCut: false }),
          };
        },
        sleep: (delayMs) => world.sleep(delayMs),
        nowMs: () => world.nowMs,
      })
    ));
}

for (const aheadMs of [HOUR_MS, -HOUR_MS]) {
  test(`delays, retries and expireIn ignore a clock that is ${aheadMs} ms ahead, or jumps`, async (scene) => {
    const clock = { aheadMs };
    const [{ kv: producer }, { kv: worker }] = [await scene.start(clock), await scene.start(clock)];
    const runs: number[] = [];
    void worker.listenQueue(() => {
      if (runs.push(scene.nowMs()) > 1) return;
      clock.aheadMs = -aheadMs;
      throw new Error("Later");
    }, { onError() {} });
    const startMs = scene.nowMs();
    await producer.enqueue("job", { delay: 5_000, backoffSchedule: [5_000] });
    await scene.sleep(6_000);
    await producer.set(["session"], 1, { expireIn: 5_000 });
    await scene.sleep(4_500);
    assertEquals((await producer.get(["session"])).value, 1);
    await scene.sleep(3_000);
    assertEquals([runs.length, (await producer.get(["session"])).value], [2, null]);
    runs.forEach((atMs, at) =>
      assertAlmostEquals(atMs - startMs, 5_250 * (at + 1), 250 * (at + 1))
    );
  });
}

test("a timeout frees the place, fails the attempt, ignores the late result and holds no shutdown", async (scene) => {
  const { kv } = await scene.start();
  await kv.atomic().enqueue("late", { backoffSchedule: [HOUR_MS] }).enqueue("hangs", {
    backoffSchedule: [],
  })
    .commit();
  const [stop, deliveries, errors] = [new AbortController(), [] as KvDelivery[], [] as Error[]];
  await kv.listenQueue((job, delivery) => {
    deliveries.push(delivery);
    return job === "late" ? scene.sleep(1_500) : (stop.abort(), NEVER());
  }, {
    concurrency: 1,
    timeoutMs: 1_000,
    signal: stop.signal,
    onError: (error) => errors.push(error as Error),
  });
  const { delayed, failed, running } = await kv.queueStats();
  assertEquals([delayed, failed, running], [1, 1, 0]);
  assertEquals(deliveries.map(({ signal }) => signal.reason), errors);
  assertEquals(errors.map(({ name }) => name), ["TimeoutError", "TimeoutError"]);
});

for (const backoffSchedule of [[], [100, 200, 400]]) {
  test(`a job with ${backoffSchedule.length} retries that kills its process fails alone, in any queue`, async (scene) => {
    const { kv } = await scene.start();
    const write = kv.atomic().enqueue("poison", { backoffSchedule });
    for (let at = 0; at < 6; at++) {
      write.enqueue(`good ${at}`, { backoffSchedule, queue: at < 3 ? undefined : "other" });
    }
    await write.commit();
    const handled = new Set<string>();
    let alive: object | null = null;
    for (let rounds = 0; handled.size < 6 || (await kv.queueStats()).failed === 0; rounds++) {
      assert(rounds < 400, `Only ${[...handled]} were handled`);
      await scene.sleep(1_000);
      if (alive !== null) continue;
      const worker = await scene.start();
      alive = worker;
      const handle = async (job: string) => {
        await scene.sleep(job === "poison" ? 2_000 : 20_000);
        if (alive !== worker) return NEVER();
        if (job !== "poison") return void handled.add(job);
        alive = null;
        return worker.kill();
      };
      for (const queue of [undefined, "other"]) {
        void worker.kv.listenQueue(handle, { queue, leaseMs: 1_000 });
      }
    }
    const failed = [undefined, "other"].map((queue) =>
      Array.fromAsync(kv.failedMessages({ queue }))
    );
    assertEquals((await Promise.all(failed)).flat().map(({ value }) => value), ["poison"]);
  });
}

test("a message that must run alone waits only a minute for a job that never ends", async (scene) => {
  const { kv } = await scene.start();
  const runs: unknown[] = [];
  void kv.listenQueue((job) => (runs.push(job), job === "later" || NEVER()));
  await kv.enqueue("hangs");
  await scene.sleep(1_000);
  await kv.set(["raftkv:queue", "ready", "0", "0"], {
    value: "suspect",
    losses: 2,
    backoffSchedule: [],
  });
  await kv.enqueue("later");
  const counts = [];
  for (const _ of [1, 2, 3]) counts.push(await scene.sleep(50_000).then(() => runs.length));
  assertEquals([counts, runs], [[1, 2, 3], ["hangs", "suspect", "later"]]);
});

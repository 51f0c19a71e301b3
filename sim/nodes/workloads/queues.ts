// The workload that tests the queues of Deno KV (I76, I77). Its users enqueue messages, and run
// listeners that compete for them. Handlers throw or outlast their lease, and listeners are cut off
// or die. The date of a listener may be an hour wrong.
//
// `checkers/queue_checker.ts` states the rules and checks the deliveries. `workload.ts` explains
// how workloads run.

import { assertEquals } from "@std/assert";
import type { Fetch } from "@raftkv/client";
import { type DenoKv, type KvDelivery, openKv } from "@raftkv/denokv";
import { awaitAllAndThrowWorst } from "./checkers/failures.ts";
import {
  type Listener,
  type Message,
  QueueChecker,
  type TimeSpan,
} from "./checkers/queue_checker.ts";
import type { User } from "./user.ts";
import type { Scenario, Workload, WorkloadContext } from "./workload.ts";

const HOUR_MS = 3_600_000;
const LEASE_MS = 4_000;
/**
 * The duration of a slow handler. It is long enough for another listener to take over the message
 * if the lease is not renewed.
 */
const SLOW_HANDLER_MS = 1.75 * LEASE_MS;
const MESSAGES_PER_WRITE_MAX = 50;
/**
 * The number of writes in a step of the queue workload. It is `many` while the run must still
 * enqueue more messages and the queue's backlog is below `BULK_ENQUEUE_BACKLOG_MAX`, and `few`
 * otherwise.
 */
const WRITES_PER_STEP = { few: 2, many: 300 };
const BULK_ENQUEUE_BACKLOG_MAX = 5_000;

/**
 * Returns the workload that tests a queue of Deno KV; the default one without a name. Each step enqueues
 * messages while it runs a listener of its own.
 */
export function queueWorkload(queue: string | undefined): Workload {
  return { rule: "queue", users: 3, pauseMs: 400, create: (context) => scenarioOf(queue, context) };
}

function scenarioOf(
  queue: string | undefined,
  { messages = 0, hasDateJumped = () => false }: WorkloadContext,
): Scenario {
  const checker = new QueueChecker();
  const isUnfinished = () => checker.acknowledged < messages;
  return {
    isUnfinished,
    summary: () => `${checker.acknowledged} messages so far`,
    async step(user) {
      await using kv = await user.openKv("own");
      const isHurried = isUnfinished() &&
        (await kv.queueStats({ queue })).ready < BULK_ENQUEUE_BACKLOG_MAX;
      const length = isHurried ? WRITES_PER_STEP.many : WRITES_PER_STEP.few;
      const writes = Array.from(
        { length },
        () => enqueueRandomMessages(kv, { user, checker, queue }),
      );
      const end = user.sleep(user.draw.between(200, LEASE_MS));
      await awaitAllAndThrowWorst([
        ...writes,
        runListenerWithOptionalFault(user, { checker, queue, end, isFaulty: true }),
      ]);
    },
    async verify(user) {
      await using kv = await user.openKv("own");
      while (!await isQueueEmpty(kv, queue)) {
        // A message that listeners have lost twice may be delayed by an hour.
        await kv.runDelayed({ all: true, ...queue === undefined ? {} : { queue } });
        const end = waitForEmpty(kv, user, queue);
        await awaitAllAndThrowWorst([
          end,
          runListenerWithOptionalFault(user, { checker, queue, end, isFaulty: false }),
        ]);
      }
      const failed = await checkAndListFailedMessages(kv, {
        queue,
        mayHaveExpired: hasDateJumped(),
      });
      if (failed.size > 0) user.options.hit?.("a message uses up its attempts");
      checker.check(failed);
    },
  };
}

function enqueueRandomMessages(
  kv: DenoKv,
  { user: { draw }, checker, queue }: { user: User } & Pick<ListenOptions, "checker" | "queue">,
) {
  const length = draw.size(MESSAGES_PER_WRITE_MAX);
  const delay = draw.pick([0, 0, 200, 2_000]);
  return checker.enqueue(Array.from({ length }, () => draw.chance(0.3 / length)), (messages) => {
    const write = kv.atomic();
    for (const each of messages) {
      const keysIfUndelivered = [["undelivered", queue ?? "", each.id]];
      write.enqueue(each, { queue, delay, backoffSchedule: [200], keysIfUndelivered });
    }
    return write.commit();
  });
}

interface ListenOptions {
  readonly checker: QueueChecker;
  readonly queue: string | undefined;
  /** Settles when the listener should stop. */
  readonly end: Promise<void>;
  /**
   * Whether the first call of the handler may outlast the lease, be cut off, or kill the listener.
   */
  readonly isFaulty: boolean;
}

async function runListenerWithOptionalFault(
  user: User,
  { checker, queue, end, isFaulty }: ListenOptions,
): Promise<void> {
  const { draw } = user;
  const listener: Listener = { leaseMs: LEASE_MS, aliveMs: 0, writes: new Map(), outages: [] };
  const death = new AbortController();
  let isCutOff = false;
  const send: Fetch = (url, init) =>
    isCutOff ? Promise.reject(new TypeError("Network is down")) : user.options.fetch(url, init);
  await using program = user.forkDisconnectable(
    death.signal,
    fetchRecordingWriteTimes(fetchRecordingOutages(send, { user, listener }), { user, listener }),
  );
  let rival = Promise.resolve();
  const { connect, connect: { timers } } = program.options;
  const aheadMs = draw.pick([0, HOUR_MS, -HOUR_MS]);
  const dateMs = () => timers.dateMs!() + aheadMs;
  await using kv = await openKv({ ...connect, timers: { ...timers, dateMs }, database: "own" });
  const faults = isFaulty
    ? [draw.pick(["none", "none", "none", "slow", "cut", "death"] as const)]
    : [];
  const handle = async ({ id, isPoison }: Message, claim: KvDelivery) => {
    if (death.signal.aborted) return;
    const delivery = { listener, atMs: user.nowMs(), heldMs: 0, isHandled: false };
    checker.onDelivery(id, delivery);
    const fault = faults.pop();
    await user.sleep(draw.between(0, 20));
    if (fault === "death") {
      user.options.hit?.("a listener dies with a message");
      return death.abort();
    }
    if (fault === "slow" || fault === "cut") {
      isCutOff = fault === "cut";
      rival = runListenerWithOptionalFault(user, {
        checker,
        queue,
        end: user.sleep(SLOW_HANDLER_MS),
        isFaulty: false,
      });
      rival.catch(() => {});
      for (; user.nowMs() < delivery.atMs + SLOW_HANDLER_MS; await user.sleep(200)) {
        if (!claim.signal.aborted) delivery.heldMs = user.nowMs();
      }
      isCutOff = false;
    }
    if (isPoison) throw new Error("Poison");
    delivery.isHandled = true;
  };
  const stop = new AbortController();
  void Promise.allSettled([end]).then(() => stop.abort());
  death.signal.addEventListener("abort", () => void kv.close());
  const concurrency = isFaulty ? draw.pick([3, 100]) : 100;
  const options = { queue, leaseMs: LEASE_MS, concurrency, signal: stop.signal };
  await kv.listenQueue(handle, { ...options, onError: () => {} }).catch((error) => {
    if (!death.signal.aborted) throw error;
  });
  if (!death.signal.aborted) listener.aliveMs = Infinity;
  await rival;
}

/** Returns a `fetch` that notes how long each write of a listener takes. */
function fetchRecordingWriteTimes(
  send: Fetch,
  { user, listener }: { user: User; listener: Listener },
): Fetch {
  return async (url, init) => {
    const key = new Headers(init.headers).get("idempotency-key");
    if (key === null) return await send(url, init);
    listener.aliveMs = user.nowMs();
    const write = listener.writes.get(key) ?? { fromMs: user.nowMs(), toMs: Infinity };
    listener.writes.set(key, write);
    const head = await send(url, init);
    const response = new Response(await head.bytes(), head);
    if (response.ok) write.toMs = user.nowMs();
    return response;
  };
}

/** Returns a `fetch` that records the periods in which a listener reaches no node. */
function fetchRecordingOutages(
  send: Fetch,
  { user, listener }: { user: User; listener: Listener },
): Fetch {
  let outage: TimeSpan | undefined;
  return async (url, init) => {
    try {
      const response = await send(url, init);
      if (outage !== undefined) outage.toMs = user.nowMs();
      outage = undefined;
      return response;
    } catch (error) {
      if (outage === undefined && !init.signal?.aborted) {
        listener.outages.push(outage = { fromMs: user.nowMs(), toMs: Infinity });
      }
      throw error;
    }
  };
}

async function isQueueEmpty(kv: DenoKv, queue: string | undefined): Promise<boolean> {
  const { ready, delayed, running } = await kv.queueStats({ queue });
  return ready + delayed + running === 0;
}

/**
 * Waits until the queue is empty, but at most for three lease times. That is enough for a listener
 * to end the leases of dead listeners.
 */
async function waitForEmpty(kv: DenoKv, user: User, queue: string | undefined): Promise<void> {
  const endMs = user.nowMs() + 3 * LEASE_MS;
  while (user.nowMs() < endMs && !await isQueueEmpty(kv, queue)) await user.sleep(300);
}

/**
 * Returns the ids of the messages that the queue gave up on, each with the number of attempts that
 * listeners lost. It checks that exactly these messages were written to their `keysIfUndelivered`,
 * unless the store was full.
 */
async function checkAndListFailedMessages(
  kv: DenoKv,
  { queue, mayHaveExpired }: {
    readonly queue: string | undefined;
    readonly mayHaveExpired: boolean;
  },
): Promise<ReadonlyMap<number, number>> {
  const list = <T>(...prefix: string[]) =>
    Array.fromAsync(kv.list<T>({ prefix }), ({ value }) => value);
  const kept = await list<{ value: Message; losses?: number; error: string }>(
    "raftkv:queue",
    ...queue ? ["named", queue] : [],
    "failed",
  );
  const failed = new Map(kept.map(({ value, losses = 0 }) => [value.id, losses]));
  const undelivered = (await list<Message>("undelivered", queue ?? "")).map(({ id }) => id);
  // The record of a failed message expires early if a majority of the clocks are ahead.
  for (const id of undelivered) if (mayHaveExpired && !failed.has(id)) failed.set(id, Infinity);
  const withoutRoom = kept.filter(({ error }) => error.endsWith("the store was full"));
  const accounted = new Set([...undelivered, ...withoutRoom.map(({ value }) => value.id)]);
  assertEquals(accounted, new Set(failed.keys()), "The keys of failed messages");
  return failed;
}

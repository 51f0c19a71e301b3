// Named queues, schedules and watches of a prefix. The checks need only a database, and import nothing at
// run time but Node's assertions, so they also run in Node.

import { deepStrictEqual, ok, throws } from "node:assert/strict";
import type { DenoKv, KvChange } from "@raftkv/denokv";

/** Each check by its name. They can run one after another on one database. */
export const DENO_KV_EXTENSION_CHECKS: Readonly<Record<string, (kv: DenoKv) => Promise<void>>> = {
  async "a named queue has its own messages, listeners and failures"(kv) {
    const [stop, released] = [new AbortController(), new AbortController()];
    const options = { signal: stop.signal, concurrency: 1, onError() {} };
    const listeners: Promise<void>[] = [];
    const next = (queue: string | undefined, then: () => unknown = () => {}) =>
      new Promise((resolve) =>
        listeners.push(kv.listenQueue((value) => (resolve(value), then()), { ...options, queue }))
      );
    await kv.atomic().enqueue("slow 1", { queue: "slow" }).enqueue("slow 2", { queue: "slow" })
      .enqueue("plain").enqueue("bad", { queue: "fast", backoffSchedule: [] }).commit();
    deepStrictEqual(
      await next("slow", () => new Promise((end) => released.signal.onabort = end)),
      "slow 1",
    );
    deepStrictEqual(await next(undefined), "plain");
    deepStrictEqual(await next("fast", () => Promise.reject(new Error("Refused"))), "bad");
    stop.abort();
    released.abort();
    await Promise.all(listeners);
    const counts = [undefined, "slow", "fast"].map(async (queue) => {
      const { ready, failed } = await kv.queueStats({ queue });
      return [ready, failed];
    });
    deepStrictEqual(await Promise.all(counts), [[0, 0], [1, 0], [0, 1]]);
    const { value: failed } = await kv.failedMessages({ queue: "fast" }).next();
    deepStrictEqual([failed?.value, failed?.error, failed?.failedAt.getTime()! > 0], [
      "bad",
      "Error: Refused",
      true,
    ]);
  },

  async "a schedule runs its latest missed time once, and retries it"(kv) {
    const schedule = "0 0 1 1 *";
    const record = { schedule: `${schedule} UTC`, throughMs: Date.UTC(2020, 5) };
    await kv.set(["raftkv:queue", "named", "cron:yearly", "schedule"], record);
    const stop = new AbortController();
    const runs: unknown[] = [];
    const copies = [1, 2, 3].map(() =>
      kv.cron("yearly", schedule, ({ dueAt, attempt }) => {
        runs.push([dueAt, attempt]);
        if (attempt === 1) throw new Error("Once more");
        stop.abort();
      }, { backoffSchedule: [0], signal: stop.signal, onError() {} })
    );
    await Promise.all(copies);
    const dueAt = new Date(Date.UTC(new Date().getUTCFullYear(), 0));
    deepStrictEqual(runs, [[dueAt, 1], [dueAt, 2]]);
    const { ready, delayed, running, failed } = await kv.queueStats({ queue: "cron:yearly" });
    deepStrictEqual(ready + delayed + running + failed, 0);
    throws(() => kv.cron("weekly", "0 0 * * 1", () => {}), /TypeError.*MON/);
  },

  async "a paused queue delivers nothing, and a timeout fails an attempt that an operator then reruns"(
    kv,
  ) {
    const queue = "steered";
    await kv.pauseQueue({ queue });
    await kv.enqueue("hangs", { queue, backoffSchedule: [3_600_000] });
    const [stop, errors] = [new AbortController(), [] as unknown[]];
    const listen = (signal: AbortSignal, handler: () => unknown) =>
      kv.listenQueue(handler, {
        queue,
        signal,
        timeoutMs: 1,
        onError: (error) => errors.push(error),
      });
    const listening = listen(stop.signal, () => (stop.abort(), new Promise(() => {})));
    const { ready, isPaused } = await kv.queueStats({ queue });
    deepStrictEqual([ready, isPaused, stop.signal.aborted], [1, true, false]);
    await kv.resumeQueue({ queue });
    await listening;
    const { value: waiting } = await kv.delayedMessages({ queue }).next();
    deepStrictEqual([waiting.attempts, waiting.error, errors.length], [1, `${errors[0]}`, 1]);
    ok(waiting.error.startsWith("TimeoutError") && waiting.dueAt.getTime() > Date.now());
    deepStrictEqual(await kv.runDelayed({ key: waiting.key }), 1);
    const again = new AbortController();
    await listen(again.signal, () => again.abort());
    deepStrictEqual(await kv.count({ prefix: ["raftkv:queue", "named", queue] }), 1);
  },

  async "a message with an id is replaced, repeats whether it fails or not, and is cancelled while it runs"(
    kv,
  ) {
    const queue = "repeating";
    const options = { queue, messageId: "check/7", repeatMs: 1, backoffSchedule: [] };
    await kv.enqueue("replaced", { ...options, delay: 3_600_000 });
    const refused = kv.atomic().check({ key: ["none"], versionstamp: "0".repeat(20) });
    deepStrictEqual(await refused.cancelMessage("check/7", { queue }).commit(), { ok: false });
    deepStrictEqual((await kv.queueStats({ queue })).delayed, 1);
    await kv.atomic().set(["monitors", 7], true).enqueue("current", options).commit();
    const [stop, runs] = [new AbortController(), [] as unknown[]];
    await kv.listenQueue(async (value) => {
      if (runs.push(value) === 1) throw new Error("Down");
      if (runs.length < 3) return;
      await kv.atomic().delete(["monitors", 7]).cancelMessage("check/7", { queue }).commit();
      stop.abort();
    }, { queue, signal: stop.signal, onError() {} });
    deepStrictEqual(runs, ["current", "current", "current"]);
    deepStrictEqual(await kv.count({ prefix: ["raftkv:queue", "named", queue] }), 1);
  },

  async "a watch of a prefix yields each change with its decoded key and value, and resumes"(kv) {
    const bytes = Uint8Array.of(0, 255);
    const before = await kv.set(["w", "old"], new Date(1));
    const [live, initial] = [{}, { initial: true }].map((each) =>
      kv.watchPrefix(["w"], each).getReader()
    );
    deepStrictEqual((await initial!.read()).value, {
      type: "reset",
      entries: [{ key: ["w", "old"], value: new Date(1), versionstamp: before.versionstamp }],
      versionstamp: before.versionstamp,
    });
    const large = "x".repeat(200_000);
    const written = await kv.atomic().set(["w", bytes], large).set(["w", 1n], new Set([2])).delete([
      "w",
      "old",
    ])
      .set(["w"], 0).set(["wx", 1], 0).commit();
    ok(written.ok);
    const last = await kv.set(["w", true], bytes);
    const { versionstamp } = written;
    const expected: KvChange<unknown>[] = [
      { type: "set", key: ["w", bytes], value: large, versionstamp },
      { type: "delete", key: ["w", "old"], versionstamp },
      { type: "set", key: ["w", 1n], value: new Set([2]), versionstamp },
      { type: "set", key: ["w", true], value: bytes, versionstamp: last.versionstamp },
    ];
    const resumed = [before, ...expected.slice(0, -1)].map((after) =>
      kv.watchPrefix(["w"], { after }).getReader()
    );
    for (const [skipped, reader] of [[0, live!], [0, initial!], ...resumed.entries()] as const) {
      for (const change of expected.slice(skipped)) {
        deepStrictEqual((await reader.read()).value, change);
      }
      await reader.cancel();
    }
  },
};

// Queues at a real node.

import { assert, assertEquals, assertRejects } from "@std/assert";
import { type DenoKv, KvError } from "@raftkv/denokv";
import { RaftKV } from "@raftkv/embed";
import type { Intercept } from "../../support/client/intercepted_client.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { until } from "../../support/harness/until.ts";
import { VirtualTime } from "../../support/client/virtual_time.ts";
import { heavy } from "../../support/heavy.ts";
import { type TransportTest, variantsOf } from "./transports.ts";
import { quick } from "../../support/test_options.ts";

const PATIENT = { timeoutMs: 60_000 };
const QUIET = { onError: () => {} };
const EMPTY = { ready: 0, delayed: 0, running: 0, failed: 0, readySince: null };
const NEVER = () => new Promise<void>(() => {});

async function fill(kv: DenoKv, values: readonly unknown[]): Promise<void> {
  for (let at = 0; at < values.length; at += 999) {
    const write = kv.atomic();
    for (const value of values.slice(at, at + 999)) write.enqueue(value);
    await write.commit();
  }
}

/** Waits until the queue has no key but its signal and failed messages. */
function drained(kv: DenoKv): Promise<unknown> {
  const left = { start: ["raftkv:queue", "leases"], end: ["raftkv:queue", "signal"] };
  return until(
    "an empty queue",
    async () => await kv.count(left) === 0 && (await kv.queueStats()).delayed === 0,
  );
}

const numbers = (length: number) => Array.from({ length }, (_, at) => at);

/** Registers a test without and with the WebSocket. The socket variants together take seconds. */
function onBothTransports(name: string, body: TransportTest, options = quick): void {
  const [plain, socket] = variantsOf(name, body);
  Deno.test(plain[0], options, plain[1]);
  Deno.test(socket[0], heavy, socket[1]);
}

onBothTransports(
  "messages arrive in order with their types, and only if their write is applied",
  async (transport) => {
    await using kv = await transport.openStore(PATIENT);
    const values = [undefined, new Date(0), Uint8Array.of(1), new Set([1n]), ...numbers(150)];
    const { versionstamp } = await kv.set(["a"], 1);
    await kv.atomic().check({ key: ["a"], versionstamp: null }).enqueue("refused").commit();
    await kv.atomic().check({ key: ["a"], versionstamp }).enqueue("first").commit();
    await fill(kv, values);
    const seen: unknown[] = [];
    const listening = kv.listenQueue((value) => void seen.push(value));
    await drained(kv);
    await kv.enqueue("last");
    await drained(kv);
    assertEquals([seen, await kv.queueStats()], [["first", ...values, "last"], EMPTY]);
    await kv.close();
    await listening;
    await assertRejects(() => kv.listenQueue(() => {}), Error, "Queue already closed");
  },
);

onBothTransports(
  "three consumers get each message once in total, and none exceeds its concurrency",
  async (transport) => {
    await using kv = await transport.openStore(PATIENT);
    const seen: number[] = [];
    const most = [0, 0, 0];
    const consumers = await Promise.all(most.map(() => transport.openClient(kv)));
    consumers.forEach((consumer, at) => {
      let running = 0;
      void consumer.listenQueue(async (value) => {
        most[at] = Math.max(most[at]!, ++running);
        // No consumer can finish the queue alone.
        await until("all consumers", () => most.every((count) => count > 0));
        seen.push(value);
        running--;
      }, { concurrency: 20, leaseMs: 60_000 });
    });
    await fill(kv, numbers(300));
    await drained(kv);
    await Promise.all(consumers.map((each) => each.close()));
    assertEquals([seen.sort((a, b) => a - b), most], [numbers(300), [20, 20, 20]]);
  },
);

onBothTransports(
  "a delayed message waits for its delay, and an undelayed one arrives despite clock skew",
  async (transport) => {
    await using kv = await transport.openStore(PATIENT);
    const timers = Object.assign(new VirtualTime(), { dateMs: () => Date.now() + 3.6e6 });
    await using ahead = await transport.openClient(kv, { timers });
    const seen = new Map<string, number>();
    void kv.listenQueue((name) => void seen.set(name, Date.now()));
    const startMs = Date.now();
    await kv.atomic().enqueue("month", { delay: 30 * 864e5 }).enqueue("soon", { delay: 150 })
      .commit();
    await ahead.enqueue("now");
    await until("two messages", () => seen.has("soon") && seen.has("now"));
    assert(seen.get("soon")! >= startMs + 150);
    assertEquals([seen.size, (await kv.queueStats()).delayed], [2, 1]);
  },
);

onBothTransports(
  "a message that keeps failing is written to keysIfUndelivered and listed by failedMessages",
  async (transport) => {
    await using kv = await transport.openStore(PATIENT);
    const errors: unknown[] = [];
    void kv.listenQueue((job) => {
      job.changed = true;
      throw new RangeError("No");
    }, { onError: (error) => errors.push(error) });
    const keysIfUndelivered = [["dead", 1], ["dead", 2n]];
    await kv.enqueue({ id: 7 }, { backoffSchedule: [0, 20], keysIfUndelivered });
    await until("the failure", async () => (await kv.queueStats()).failed === 1);
    const [failed] = await Array.fromAsync(kv.failedMessages());
    const { key, value, attempts, error } = failed!;
    assertEquals([value, attempts, error, errors.length], [{ id: 7 }, 3, "RangeError: No", 3]);
    for (const entry of await kv.getMany(keysIfUndelivered)) assertEquals(entry.value, { id: 7 });
    assert(Number(await kv.expiresAt(key)) > Date.now() + 6 * 864e5);
    await kv.delete(key);
    assertEquals(await kv.queueStats(), EMPTY);
  },
);

onBothTransports(
  "a closed consumer's message is redelivered after a restart without using up an attempt",
  async (transport) => {
    using directory = new TemporaryDirectory();
    const options = { ...PATIENT, directory: directory.path };
    const first = await transport.openStore(options);
    await first.enqueue("a", { backoffSchedule: [] });
    const listening = first.listenQueue(NEVER, { leaseMs: 100 });
    await until("the claim", async () => (await first.queueStats()).running === 1);
    await first.close();
    await listening;
    await using kv = await transport.openStore(options);
    const seen: unknown[] = [];
    void kv.listenQueue((value) => void seen.push(value), { leaseMs: 100 });
    await drained(kv);
    assertEquals([seen, await kv.queueStats()], [["a"], EMPTY]);
  },
);

/** Returns a clock that runs only when the test says so, and a count of a client's requests. */
function observed() {
  const time = new VirtualTime();
  const requests = { sent: 0, watches: 0, pending: 0 };
  const intercept: Intercept = async (url, send) => {
    requests[url.includes("/watch") ? "watches" : "sent"]++;
    requests.pending++;
    return await send().finally(() => requests.pending--);
  };
  /** Lets time pass in small steps, and waits for the node after each. */
  const pass = async (durationMs: number) => {
    for (let passedMs = 0; passedMs < durationMs; passedMs += 500) {
      await time.run(new Promise<void>((end) => time.after(500, end)));
      await until("the responses", async () => (await time.settle(), requests.pending === 0));
    }
  };
  return { options: { timers: time, intercept }, requests, pass };
}

onBothTransports(
  "a slow handler's message is not redelivered, and an idle consumer does not poll",
  async (transport) => {
    await using kv = await transport.openStore(PATIENT);
    const { options, requests, pass } = observed();
    await using one = await transport.openClient(kv, options);
    await using other = await transport.openClient(kv, options);
    const finish = Promise.withResolvers<void>();
    let deliveries = 0;
    await kv.enqueue("slow");
    for (const each of [one, other]) {
      void each.listenQueue(() => (deliveries++, finish.promise), { leaseMs: 4_000 });
    }
    await until("the delivery", () => deliveries > 0);
    await pass(12_000);
    finish.resolve();
    await drained(kv);
    await pass(2_000);
    const { sent } = requests;
    await pass(12_000);
    assertEquals(deliveries, 1);
    // The node's pings follow the real clock, so the watches are opened again, with a read for each.
    assert(requests.sent - sent <= requests.watches - 2, JSON.stringify(requests));
  },
);

onBothTransports(
  "a message is still delivered after an attempt to claim it ends with an unknown outcome",
  async (transport) => {
    await using kv = await transport.openStore(PATIENT);
    await kv.enqueue("a", { backoffSchedule: [] });
    let isFirst = true;
    await using consumer = await transport.openClient(kv, {
      intercept: async (url, send) => {
        const response = await send();
        if (!url.includes("atomic_write") || !isFirst) return response;
        isFirst = false;
        const error = {
          code: "session_expired",
          message: "",
          retryable: false,
          outcome: "unknown",
        };
        return Response.json({ error }, { status: 409 });
      },
    });
    const seen: unknown[] = [];
    void consumer.listenQueue((value) => void seen.push(value), { leaseMs: 100 });
    await until("the message", () => seen.length > 0);
    await drained(kv);
    assertEquals(seen, ["a"]);
  },
);

onBothTransports(
  "a consumer skips a message whose claim expired before the claim's response arrived",
  async (transport) => {
    await using kv = await transport.openStore(PATIENT);
    await kv.enqueue("a");
    const seen: string[] = [];
    const stop = new AbortController();
    await using slow = await transport.openClient(kv, {
      intercept: async (url, send) => {
        const response = await send();
        if (!url.includes("atomic_write") || stop.signal.aborted) return response;
        void kv.listenQueue(() => void seen.push("other"), { leaseMs: 100 });
        await until("the other consumer", () => seen.length > 0);
        stop.abort();
        return response;
      },
    });
    await slow.listenQueue(() => void seen.push("slow"), { leaseMs: 100, signal: stop.signal });
    assertEquals(seen.filter((name) => name === "slow"), []);
  },
);

onBothTransports(
  "aborting a listener waits for its handlers, and close requeues messages it has just claimed",
  async (transport) => {
    await using kv = await transport.openStore(PATIENT);
    await fill(kv, numbers(3));
    const stop = new AbortController();
    await kv.listenQueue(async () => {
      stop.abort();
      await kv.set(["done"], true);
    }, { signal: stop.signal, concurrency: 1 });
    assertEquals([(await kv.queueStats()).ready, (await kv.get(["done"])).value], [2, true]);
    const closing: DenoKv = await transport.openClient(kv, {
      intercept: (url, send) => {
        if (url.includes("atomic_write")) void closing.close();
        return send();
      },
    });
    await closing.listenQueue(() => assert(false));
    const { ready, running } = await kv.queueStats();
    assertEquals([ready, running], [2, 0]);
  },
);

onBothTransports(
  "list, count and cursors skip the queue's internal keys, and deletePrefix([]) empties the queue",
  async (transport) => {
    await using kv = await transport.openStore(PATIENT);
    await kv.atomic().set(["a"], 1).set(["raftkv:queue"], 1).set(["z"], 1).commit();
    await fill(kv, numbers(5));
    const all = [["a"], ["raftkv:queue"], ["z"]];
    for (const batchSize of [1, 2, 3, 100]) {
      for (const reverse of [false, true]) {
        const keys = [];
        let cursor = "";
        do {
          const page = kv.list({ prefix: [] }, { batchSize, reverse, cursor, limit: 2 });
          for await (const { key } of page) keys.push(key);
          ({ cursor } = page);
        } while (cursor !== "");
        assertEquals(keys, reverse ? all.toReversed() : all);
      }
    }
    assertEquals([await kv.count({ prefix: [] }), (await kv.queueStats()).ready], [3, 5]);
    await kv.deletePrefix([]);
    assertEquals(await kv.queueStats(), EMPTY);
  },
);

onBothTransports(
  "near-maximum messages reach all keysIfUndelivered, and invalid queue arguments are rejected",
  async (transport) => {
    await using kv = await transport.openStore(PATIENT);
    const keysIfUndelivered = numbers(10).map((at) => ["dead", at]);
    const large = new Uint8Array(130_000);
    for (const _ of numbers(6)) await kv.enqueue(large, { keysIfUndelivered, backoffSchedule: [] });
    const mistakes = [
      () => kv.enqueue(new Uint8Array(131_072)),
      () => kv.enqueue(() => {}),
      () => kv.enqueue(1, { delay: -1 }),
      () => kv.enqueue(1, { delay: NaN }),
      () => kv.enqueue(1, { delay: 31 * 864e5 }),
      () => kv.enqueue(1, { keysIfUndelivered: [[]] }),
      () => kv.enqueue(1, { keysIfUndelivered: [...keysIfUndelivered, ["more"]] }),
      () => kv.listenQueue(null as never),
      () => kv.listenQueue(() => {}, { concurrency: 0 }),
      () => kv.listenQueue(() => {}, { leaseMs: NaN }),
    ];
    for (const mistake of mistakes) await assertRejects(mistake, TypeError);
    await kv.set(["raftkv:queue", "ready", "not", "a message"], 5);
    void kv.listenQueue(() => assert(false), QUIET);
    await drained(kv);
    assertEquals([(await kv.queueStats()).failed, await kv.count({ prefix: ["dead"] })], [7, 10]);
  },
);

onBothTransports(
  "listenQueue rejects with permission_denied if it may not write",
  async (transport) => {
    await using kv = await transport.openStore(PATIENT);
    const error = {
      code: "permission_denied",
      message: "",
      retryable: false,
      outcome: "not_applied",
    };
    await using consumer = await transport.openClient(kv, {
      intercept: (url, send) =>
        url.includes("atomic_write")
          ? Promise.resolve(Response.json({ error }, { status: 403 }))
          : send(),
    });
    await kv.enqueue(1);
    const failure = await assertRejects(() => consumer.listenQueue(() => {}), KvError);
    assertEquals(failure.code, "permission_denied");
  },
);

Deno.test("a message may have 100 pauses of 30 days, and its queue has a name like a database's", async () => {
  await using kv = await RaftKV.openKv({ directory: ":memory:", ...PATIENT });
  const [monthMs, queue] = [30 * 86_400_000, "a".repeat(64)];
  await kv.enqueue("retried", { queue, backoffSchedule: Array(100).fill(monthMs) });
  const mistakes = [
    { backoffSchedule: Array(101).fill(1) },
    { backoffSchedule: [monthMs + 1] },
    ...["", "a/b", "-a", "cron:a", `${queue}a`, 7, null].map((queue) => ({
      queue: queue as string,
    })),
  ];
  for (const options of mistakes) {
    await assertRejects(() => kv.enqueue("refused", options), TypeError);
    if ("queue" in options) {
      await assertRejects(() => kv.listenQueue(() => {}, options), TypeError, "A name");
    }
  }
  const stop = new AbortController();
  await kv.listenQueue(() => (stop.abort(), Promise.reject(new Error("Later"))), {
    ...QUIET,
    queue,
    signal: stop.signal,
  });
  assertEquals([await kv.queueStats({ queue }), await kv.queueStats()], [
    { ...EMPTY, delayed: 1 },
    EMPTY,
  ]);
  assertEquals([
    await kv.count({ prefix: [] }),
    await kv.count({ prefix: ["raftkv:queue", "named", queue] }),
  ], [0, 2]);
});

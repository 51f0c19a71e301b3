// Listeners that lose their messages, at a real node. Each listener has a clock that the test moves.

import { assert, assertEquals, assertInstanceOf, assertMatch } from "@std/assert";
import { KvConnectClient } from "@raftkv/client/kv-connect";
import { ENCODING } from "@raftkv/core/kv-connect";
import { ClaimLostError, type DenoKv, type KvDelivery, type KvListenOptions } from "@raftkv/denokv";
import { sequelOf } from "../../../client/denokv/queue/attempts.ts";
import { encodeKey } from "@raftkv/denokv/key";
import type { EmbeddedDenoKv } from "@raftkv/embed";
import { Connection } from "../../../client/denokv/connection.ts";
import { QUEUE_RANGE, setMutation } from "../../../client/denokv/queue/layout.ts";
import { until } from "../../support/harness/until.ts";
import { optionsOf, refusal } from "../../support/client/intercepted_client.ts";
import { VirtualTime } from "../../support/client/virtual_time.ts";
import { type Transport, type TransportTest, variantsOf, WITHOUT_SOCKETS } from "./transports.ts";

const PATIENT = { timeoutMs: 60_000 };
const LEASE_MS = 4_000;
const LAST_ATTEMPT = { backoffSchedule: [], keysIfUndelivered: [["dead"]] };
const RUNNING = { prefix: ["raftkv:queue", "running"] };

type Handler = (value: unknown, delivery: KvDelivery) => unknown;

const NEVER: Handler = () => new Promise(() => {});
/** Stops its work when it loses its message, and returns as if it had finished. */
const UNTIL_LOST: Handler = (_, { signal }) =>
  new Promise((resolve) => signal.addEventListener("abort", resolve));

/** Starts a listener. One whose time does not pass is as good as dead. */
async function listener(
  transport: Transport,
  store: EmbeddedDenoKv,
  handler: Handler,
  options: KvListenOptions = {},
) {
  const time = Object.assign(new VirtualTime(), { dateMs: () => Date.now() + time.nowMs() });
  const network = { isDown: false, deniedWrites: 0, pending: 0 };
  const kv = await transport.openClient(store, {
    timers: time,
    random: () => 0.5,
    intercept: (url, send) => {
      if (network.isDown) return refusal("no_leader");
      if (url.includes("atomic_write") && network.deniedWrites-- > 0) {
        return refusal("permission_denied");
      }
      network.pending++;
      return send().finally(() => network.pending--);
    },
  });
  const [deliveries, errors]: [KvDelivery[], unknown[]] = [[], []];
  const listening = kv.listenQueue((value, delivery) => {
    deliveries.push(delivery);
    return handler(value, delivery);
  }, { leaseMs: LEASE_MS, onError: (error) => errors.push(error), ...options });
  const answered = async () => {
    do await time.settle(); while (network.pending > 0);
  };
  return {
    kv,
    network,
    deliveries,
    errors,
    got: (count: number) => until("the deliveries", () => deliveries.length >= count),
    /** Lets time pass in small steps, and waits for the node after each. */
    async passUntil(holds: () => boolean | Promise<boolean>) {
      while (await answered(), !await holds()) {
        assert(time.nowMs() < 60_000, "It has not happened");
        await time.pass(250);
      }
    },
    nowMs: () => time.nowMs(),
    async [Symbol.asyncDispose]() {
      await kv.close();
      await listening;
    },
  };
}

const hasFailed = (kv: DenoKv) => async () => (await kv.queueStats()).failed > 0;

function kindOf(error: unknown): string {
  assertInstanceOf(error, ClaimLostError);
  return error.kind;
}

/** Registers a test without and with the WebSocket. */
function onBothTransports(name: string, body: TransportTest): void {
  for (const variant of variantsOf(name, body)) Deno.test(...variant);
}

onBothTransports(
  "listenQueue passes no second argument to a handler that declares only one",
  async (transport) => {
    await using store = await transport.openStore(PATIENT);
    await store.enqueue("job");
    const stop = new AbortController();
    const seen: unknown[] = [];
    await store.listenQueue((_, isDryRun: unknown = false) => {
      seen.push(isDryRun);
      stop.abort();
    }, { signal: stop.signal });
    assertEquals(seen, [false]);
  },
);

Deno.test("a handler of length 0 gets its delivery only if listenQueue has options", async () => {
  await using store = await WITHOUT_SOCKETS.openStore(PATIENT);
  const [stop, counts] = [new AbortController(), [] as number[]];
  const traced = (...args: unknown[]) => (counts.push(args.length), stop.abort());
  await store.enqueue("with options");
  await store.listenQueue(traced, { signal: stop.signal });
  await store.enqueue("as in Deno");
  void store.listenQueue(traced);
  await until("the second message", () => counts.length === 2);
  assertEquals(counts, [2, 1]);
});

onBothTransports(
  "each listener crash uses up a delivery attempt, and the last marks the message as failed",
  async (transport) => {
    await using store = await transport.openStore(PATIENT);
    await store.enqueue("poison", {
      backoffSchedule: [3_600_000, 0],
      keysIfUndelivered: [["dead"]],
    });
    await using first = await listener(transport, store, NEVER, { concurrency: 1 });
    await first.got(1);
    await using second = await listener(transport, store, NEVER, { concurrency: 1 });
    await second.passUntil(async () => (await store.queueStats()).delayed === 1);
    assert(second.nowMs() >= LEASE_MS, "it waits for the lease");
    await store.runDelayed({ all: true });
    await second.got(1);
    await using third = await listener(transport, store, NEVER, { concurrency: 1 });
    await third.passUntil(() => third.deliveries.length > 0);
    await using last = await listener(transport, store, NEVER);
    await last.passUntil(hasFailed(store));
    const [failed] = await Array.fromAsync(store.failedMessages());
    assertEquals([failed?.attempts, (await store.get(["dead"])).value], [3, "poison"]);
    const attempts = [first, second, third, last].map((each) => each.deliveries[0]?.attempt);
    assertEquals(attempts, [1, 2, 3, undefined]);
  },
);

onBothTransports(
  "close aborts the handler's signal and uses up no attempt, whether or not the handler returns",
  async (transport) => {
    for (const handler of [NEVER, UNTIL_LOST]) {
      await using store = await transport.openStore(PATIENT);
      await store.enqueue("a", LAST_ATTEMPT);
      await using first = await listener(transport, store, handler);
      await first.got(1);
      await first.kv.close();
      assertEquals([first.deliveries[0]?.signal.reason.name, first.errors], ["AbortError", []]);
      await using second = await listener(transport, store, () => {});
      await second.passUntil(() => second.deliveries.length > 0);
      assertEquals(second.deliveries[0]?.attempt, 1);
    }
  },
);

onBothTransports(
  "a message claimed under a lease whose value is a number is redelivered without using up an attempt",
  async (transport) => {
    await using store = await transport.openStore(PATIENT);
    await store.atomic()
      .set(["raftkv:queue", "leases", "old"], LEASE_MS)
      .set([...RUNNING.prefix, "old", "00"], { value: "a", backoffSchedule: [], losses: 3 })
      .commit();
    await using worker = await listener(transport, store, NEVER);
    await worker.passUntil(() => worker.deliveries.length > 0);
    const [lease] = await Array.fromAsync(store.list({ prefix: ["raftkv:queue", "leases"] }));
    assertEquals(Number(lease?.value), LEASE_MS);
  },
);

onBothTransports(
  "deleting or overwriting a running message aborts the handler's signal and calls onError",
  async (transport) => {
    for (const kind of ["deleted", "overwritten"]) {
      await using store = await transport.openStore(PATIENT);
      await store.enqueue("a");
      await using worker = await listener(transport, store, UNTIL_LOST, { leaseMs: 3_600_000 });
      await worker.got(1);
      const [{ key } = { key: [] }] = await Array.fromAsync(store.keys(RUNNING));
      await (kind === "deleted" ? store.deletePrefix([]) : store.set(key, { value: "b" }));
      await worker.passUntil(() => worker.errors.length > 0);
      assertEquals([worker.deliveries[0]?.signal.reason, ...worker.errors].map(kindOf), [
        kind,
        kind,
      ]);
      assertEquals(await store.count(RUNNING), kind === "deleted" ? 0 : 1);
    }
  },
);

onBothTransports(
  "a handler that finishes late does not remove a message that another listener has taken over",
  async (transport) => {
    await using store = await transport.openStore(PATIENT);
    await store.enqueue("a");
    const finish = Promise.withResolvers<void>();
    await using paused = await listener(transport, store, () => finish.promise, { concurrency: 1 });
    await paused.got(1);
    await using other = await listener(transport, store, NEVER);
    await other.passUntil(() => other.deliveries.length > 0);
    finish.resolve();
    await until("the report", () => paused.errors.length > 0);
    assertEquals([paused.errors.map(kindOf), await store.count(RUNNING)], [["deleted"], 1]);
  },
);

onBothTransports(
  "an outage aborts the handler's signal when its lease ends, and uses up no attempt",
  async (transport) => {
    await using store = await transport.openStore(PATIENT);
    await store.enqueue("a", LAST_ATTEMPT);
    await using worker = await listener(transport, store, UNTIL_LOST);
    await worker.got(1);
    const { signal } = worker.deliveries[0]!;
    worker.network.isDown = true;
    await worker.passUntil(() => signal.aborted);
    assertEquals([kindOf(signal.reason), worker.nowMs()], ["unreachable", LEASE_MS]);
    assertEquals(signal.reason.cause.message.split(",")[0], "Attempts have failed");
    worker.network.isDown = false;
    await worker.passUntil(() => worker.deliveries.length === 2);
    assertEquals([worker.deliveries[1]?.attempt, worker.errors], [1, [signal.reason]]);
  },
);

onBothTransports(
  "a handler that does not read its signal finishes its message through an outage",
  async (transport) => {
    await using store = await transport.openStore(PATIENT);
    await store.enqueue("a");
    const finish = Promise.withResolvers<void>();
    await using worker = await listener(transport, store, () => finish.promise);
    await worker.got(1);
    worker.network.isDown = true;
    await worker.passUntil(() => worker.nowMs() > 2 * LEASE_MS);
    finish.resolve();
    worker.network.isDown = false;
    await worker.passUntil(async () => await store.count(RUNNING) === 0);
    const { ready, delayed } = await store.queueStats();
    assertEquals([ready + delayed, worker.deliveries.length, worker.errors], [0, 1, []]);
  },
);

onBothTransports(
  "a message fails if its handler blocks the process past the lease and then stops on its signal",
  async (transport) => {
    await using store = await transport.openStore(PATIENT);
    await store.enqueue("a", LAST_ATTEMPT);
    const time = new VirtualTime();
    let blockedMs = 0;
    const timers = { nowMs: () => time.nowMs() + blockedMs, after: time.after.bind(time) };
    await using kv = await transport.openClient(store, { timers });
    const errors: unknown[] = [];
    void kv.listenQueue((value, delivery) => {
      blockedMs += LEASE_MS;
      return UNTIL_LOST(value, delivery);
    }, { leaseMs: LEASE_MS, onError: (error) => errors.push(error) });
    await until("the delivery", () => blockedMs > 0);
    await time.pass(LEASE_MS / 4);
    await until("the report", () => errors.length > 0);
    assertEquals([errors.map(kindOf), await hasFailed(store)()], [["paused"], true]);
  },
);

onBothTransports(
  "a listener that may not write keysIfUndelivered marks the message as failed without them",
  async (transport) => {
    await using store = await transport.openStore(PATIENT);
    await store.set(["raftkv:queue", "ready", "0", "0"], {
      value: "a",
      ...LAST_ATTEMPT,
      losses: 2,
    });
    await using dead = await listener(transport, store, NEVER, { concurrency: 1 });
    await dead.got(1);
    await using worker = await listener(transport, store, NEVER);
    worker.network.deniedWrites = 1;
    await worker.passUntil(() => worker.errors.length > 0);
    assertEquals([await hasFailed(store)(), (await store.get(["dead"])).value], [true, null]);
  },
);

Deno.test("a message that cannot be decoded keeps its bytes when its claim ends, and when it fails", async () => {
  await using store = await WITHOUT_SOCKETS.openStore(PATIENT);
  await using client = new KvConnectClient(optionsOf(store));
  const raw = new Connection({ client, release: () => Promise.resolve() }, "default");
  // A host object of another runtime, as a Blob is in Node.
  const value = { data: new Uint8Array([0xff, 0x0f, 0x5c, 0x7f]), encoding: ENCODING.v8 };
  await raw.write({
    mutations: [setMutation(encodeKey(["raftkv:queue", "running", "dead", "00"]), value)],
  });
  await store.set(["raftkv:queue", "leases", "dead"], `${LEASE_MS}`);

  await using worker = await listener(WITHOUT_SOCKETS, store, NEVER);
  await worker.passUntil(hasFailed(store));
  const [stored] = await raw.read([{ ...QUEUE_RANGE, limit: 1 }]);
  const { value: data, encoding } = stored!.values![0]!;
  assertEquals({ data: new Uint8Array(data!), encoding }, value);
  const [failed] = await Array.fromAsync(store.failedMessages());
  assertMatch(failed!.error, /^Cannot read the message/);
  assertEquals([worker.deliveries, worker.errors.length], [[], 1]);
});

Deno.test("the random delay of a lost message without retries is at most its interval", () => {
  const result = { kind: "lost", isShared: true, random: 1 } as const;
  const delayMsOf = (fields: object) =>
    sequelOf({ value: 1, backoffSchedule: [], ...fields }, {
      result,
      error: "",
      dueMs: 0,
      dateMs: 0,
    })
      .next?.delayMs;
  const messages = [{}, { losses: 1 }, { repeatMs: 1_000 }];
  assertEquals(messages.map(delayMsOf), [15_000, 63_000, 1_000]);
});

Deno.test("the lost run of a schedule returns without a random delay, since later times wait for it", async () => {
  await using store = await WITHOUT_SOCKETS.openStore(PATIENT);
  const root = ["raftkv:queue", "named", "cron:tick"];
  const run = { value: new Date(0), backoffSchedule: [], losses: 1 };
  await store.atomic().set([...root, "running", "dead", "00"], run)
    .set([...root, "leases", "dead"], "1").commit();
  await using kv = await WITHOUT_SOCKETS.openClient(store, { random: () => 0.999 });
  const runs: number[] = [];
  void kv.cron("tick", "0 0 1 1 *", ({ dueAt }) => void runs.push(dueAt.getTime()), {
    onError() {},
  });
  await until("the run", () => runs.length > 0);
  assertEquals(runs, [0]);
});

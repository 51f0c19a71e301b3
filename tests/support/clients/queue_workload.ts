// The queues of the production client in the simulator: producers and consumers that fail and die,
// over a network that is slow and loses answers, while nodes and disks fail.

import { pcg32, type Random } from "@raftkv/core";
import type { CommandResult } from "@raftkv/core/kv";
import { type DenoKv, KvError, openKv } from "@raftkv/denokv";
import {
  KV,
  type Violation,
  type Workload,
  type WorkloadKind,
  type WorkloadOptions,
} from "@raftkv/sim";
import { Wire } from "./wire.ts";

const DIED = "a consumer died with a message";
const FAILED = "a message used up its attempts";

/** The key-value store, and programs that pass messages through its queue. */
export const QUEUES: WorkloadKind<CommandResult> = {
  name: "queues",
  marks: [DIED, FAILED],
  createMachine: KV.createMachine,
  create: (options) => new QueueWorkload(options),
  probe: KV.probe,
};

const LEASE_MS = 4_000;
/** The handler always throws for every so many messages. */
const POISON_EVERY = 7;
/** The attempts of each message: one more than the pauses of its schedule. */
const ATTEMPTS = 2;
/** Later than the clock of any node, so that no failed message expires. */
const START_DATE_MS = Date.UTC(2200, 0);

/** A process of a consumer. */
interface Life {
  diedMs: number;
  /** The time from the first attempt of each write to its result, by its idempotency key. */
  readonly writes: Map<string, { readonly fromMs: number; toMs: number }>;
}

interface Delivery {
  readonly life: Life;
  readonly atMs: number;
}

class QueueWorkload implements Workload {
  openCount = 0;
  answeredCount = 0;
  readonly #options: WorkloadOptions<CommandResult>;
  readonly #wire: Wire;
  readonly #violations: Violation[] = [];
  /** The outcome of each `enqueue`, by the number of its message. */
  readonly #sent: ("applied" | "not_applied" | "unknown")[] = [];
  readonly #deliveries = new Map<number, Delivery[]>();
  /** The number of lost claims of each failed message. Each has used an attempt. */
  readonly #losses = new Map<number, number>();
  readonly #drained = new AbortController();
  #isOver = false;

  constructor(options: WorkloadOptions<CommandResult>) {
    this.#options = options;
    this.#wire = new Wire(options.world, options.random);
  }

  begin(): void {
    this.#start("the producers", async () => {
      await Promise.all([this.#produce(), this.#produce()]);
      await this.#drain();
    });
    for (const name of ["c1", "c2", "c3"]) this.#start(name, () => this.#consume());
  }

  act(): void {}

  settle(): void {
    this.#isOver = true;
    this.#wire.isCalm = true;
  }

  judge(): readonly Violation[] {
    this.#sent.forEach((outcome, id) => {
      const deliveries = this.#deliveries.get(id) ?? [];
      const attempts = isPoison(id) || this.#losses.has(id) ? ATTEMPTS : 1;
      const least = outcome !== "applied" ? 0 : attempts - (this.#losses.get(id) ?? 0);
      if (deliveries.length < least) this.#violate("no message is lost", id);
      if (outcome === "not_applied" && deliveries.length > 0) this.#violate("none is invented", id);
      const repeated = deliveries.slice(1).filter((each, at) => !hasLapsed(deliveries[at]!, each));
      if (repeated.length > (isPoison(id) ? 1 : 0)) {
        this.#violate("none comes twice within its lease", id);
      }
    });
    return this.#violations;
  }

  #violate(invariant: string, id: number): void {
    const times = this.#deliveries.get(id)?.map(({ atMs }) => atMs) ?? [];
    this.#violations.push({ invariant, evidence: `message ${id}, delivered at [${times}]` });
  }

  #start(name: string, work: () => Promise<void>): void {
    this.openCount++;
    work().catch((error) => {
      this.#violations.push({ invariant: `${name}: no failure for good`, evidence: error.stack });
    }).finally(() => this.openCount--);
  }

  async #produce(): Promise<void> {
    const random = this.#fork();
    await using kv = await this.#open({ timeoutMs: 1_000 + random() * 8_000 });
    while (!this.#isOver) {
      await this.#sleep(random() * 1_000);
      const id = this.#sent.push("unknown") - 1;
      const delay = random() < 0.3 ? random() * 3_000 : 0;
      try {
        await kv.enqueue(id, { delay, backoffSchedule: [200], keysIfUndelivered: [["dead", id]] });
        this.#sent[id] = "applied";
        this.answeredCount++;
      } catch (error) {
        if (!(error instanceof KvError)) throw error;
        this.#sent[id] = error.outcome;
      }
    }
  }

  /** Waits until the queue is empty, and checks that exactly the messages without attempts have failed. */
  async #drain(): Promise<void> {
    await using kv = await this.#open({ timeoutMs: Infinity });
    for (let left = 1; left > 0; await this.#sleep(500)) {
      const { ready, delayed, running } = await kv.queueStats();
      left = ready + delayed + running;
    }
    const dead = await Array.fromAsync(kv.list({ prefix: ["dead"] }), ({ value }) => value);
    if (dead.length > 0) this.#options.marks.hit(FAILED);
    const failed = { prefix: ["raftkv:queue", "failed"] };
    for await (const { value } of kv.list<{ value: number; losses?: number }>(failed)) {
      this.#losses.set(value.value, value.losses ?? 0);
    }
    this.#sent.forEach((outcome, id) => {
      const isUsedUp = isPoison(id) || (this.#losses.get(id) ?? 0) >= ATTEMPTS;
      if (outcome !== "applied" || dead.includes(id) === isUsedUp) return;
      this.#violate("a message fails if and only if its attempts do", id);
    });
    this.#drained.abort();
  }

  /** Runs one consumer after another. A dead one reaches no node and runs no handler any more. */
  async #consume(): Promise<void> {
    const random = this.#fork();
    const { signal } = this.#drained;
    while (!signal.aborted) {
      const life: Life = { diedMs: Infinity, writes: new Map() };
      const died = Promise.withResolvers<void>();
      const kv = await this.#open({ timeoutMs: 600_000, life });
      const listening = kv.listenQueue(async (id: number) => {
        if (life.diedMs < Infinity) return;
        const earlier = this.#deliveries.get(id) ?? [];
        this.#deliveries.set(id, [...earlier, { life, atMs: this.#wire.timers.nowMs() }]);
        await this.#sleep(random() * (random() < 0.1 ? 2 * LEASE_MS : 100));
        if (!this.#isOver && earlier.length === 0 && random() < 0.05) {
          this.#options.marks.hit(DIED);
          life.diedMs = this.#wire.timers.nowMs();
          died.resolve();
        }
        if (isPoison(id)) throw new Error("Poison");
      }, { concurrency: 3, leaseMs: LEASE_MS, signal, onError: () => {} });
      await Promise.race([listening, died.promise]);
      await kv.close();
    }
  }

  #open(
    { timeoutMs, life }: { readonly timeoutMs: number; readonly life?: Life },
  ): Promise<DenoKv> {
    const { timers, fetch } = this.#wire;
    return openKv({
      endpoints: this.#options.world.nodes.map(({ id }) => Wire.urlOf(id)),
      discover: false,
      timeoutMs,
      random: this.#fork(),
      timers: { ...timers, dateMs: () => START_DATE_MS + timers.nowMs() },
      fetch: async (url, init) => {
        // A refusal that is not retried.
        if (life !== undefined && life.diedMs < Infinity) return new Response("", { status: 400 });
        const key = new Headers(init.headers).get("idempotency-key");
        if (life === undefined || key === null) return await fetch(url, init);
        const write = life.writes.get(key) ?? { fromMs: timers.nowMs(), toMs: Infinity };
        life.writes.set(key, write);
        const head = await fetch(url, init);
        const response = new Response(await head.bytes(), head);
        if (response.ok) write.toMs = timers.nowMs();
        return response;
      },
    });
  }

  #fork(): Random {
    return pcg32(Math.floor(this.#options.random() * 2 ** 32));
  }

  #sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => void this.#wire.timers.after(delayMs, resolve));
  }
}

function isPoison(id: number): boolean {
  return id % POISON_EVERY === 0;
}

/** Whether a lease may have ended between two deliveries: a consumer has died, or had a slow write. */
function hasLapsed(first: Delivery, second: Delivery): boolean {
  const slowMs = LEASE_MS / 4;
  return first.life.diedMs < second.atMs ||
    [...first.life.writes.values(), ...second.life.writes.values()].some(({ fromMs, toMs }) =>
      toMs - fromMs >= slowMs && fromMs <= second.atMs && toMs >= first.atMs - slowMs
    );
}

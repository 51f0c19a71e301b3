// Returns the messages of dead consumers to the queue, or marks them as failed if they have no
// attempts left.
//
// A consumer is dead if its lease key has kept its versionstamp for the length of the lease. Each
// reaper measures that by its own monotonic clock, and only while the cluster responds. Neither
// clocks that differ nor an outage therefore end a lease.

import type { ListenerConnection } from "../connection.ts";
import { KV_LIMITS } from "../refusal.ts";
import { isQuotaExceeded, isTransient } from "./error_kinds.ts";
import { InterruptibleSleep } from "./interruptible_sleep.ts";
import type { AttemptResult } from "./attempts.ts";
import {
  decodeLeaseTerms,
  queueEntriesIn,
  type QueueEntry,
  remove,
  unchangedCheck,
} from "./layout.ts";
import { Outbox } from "./outbox.ts";
import type { Queue } from "./queue.ts";
import { writeResult } from "./results.ts";

interface ReaperContext {
  readonly connection: ListenerConnection;
  readonly queue: Queue;
  /** The length of this consumer's own leases, from which the reaper derives its polling interval. */
  readonly leaseMs: number;
  /** Whether a lease key belongs to this consumer, so that the reaper must skip it. */
  readonly isOwn: (key: string) => boolean;
  readonly onError: (error: unknown) => void;
  readonly stopped: AbortSignal;
}

/**
 * How many times a consumer renews a lease, and a reaper checks the leases, within one lease length.
 */
export const RENEWALS_PER_LEASE = 4;

/**
 * Finds the claims of dead consumers and releases their messages. After `onLeases`, it polls the
 * leases until none is left.
 */
export class Reaper {
  readonly #context: ReaperContext;
  readonly #wanted: InterruptibleSleep;
  readonly #outbox: Outbox;
  #isWanted = false;
  /** How long each lease has been seen without a renewal, by its key and versionstamp. */
  #unrenewedMs = new Map<string, number>();

  constructor(context: ReaperContext) {
    this.#context = context;
    this.#wanted = new InterruptibleSleep(context.connection.timers, context.stopped);
    this.#outbox = new Outbox(context.connection, context.stopped);
  }

  /** Tells the reaper that leases exist, so that it starts to poll them. */
  onLeases(): void {
    this.#isWanted = true;
    this.#wanted.ring();
  }

  /** Runs until the consumer stops. */
  async run(): Promise<void> {
    const { connection, leaseMs, stopped } = this.#context;
    const pause = new InterruptibleSleep(connection.timers, stopped);
    const pauseMs = leaseMs / RENEWALS_PER_LEASE;
    for (;;) {
      if (!this.#isWanted) await this.#wanted.wait();
      await pause.wait(pauseMs);
      if (stopped.aborted) return;
      this.#isWanted = false;
      try {
        await this.#sweep(pauseMs);
      } catch (error) {
        if (!isTransient(error)) throw error;
        this.#unrenewedMs.clear();
        this.#isWanted = true;
      }
    }
  }

  async #sweep(pauseMs: number): Promise<void> {
    const { connection, queue, isOwn } = this.#context;
    const unrenewedMs = new Map<string, number>();
    let range = queue.rangeWithIdsOf("leases");
    for (let isLast = false; !isLast;) {
      const leases = queueEntriesIn(
        (await connection.read([{ ...range, limit: KV_LIMITS.entries }]))[0],
      );
      for (const lease of leases) {
        this.#isWanted = true;
        range = { ...range, start: `${lease.key}\0` };
        if (isOwn(lease.key)) continue;
        const version = lease.key + lease.versionstamp;
        const silentMs = (this.#unrenewedMs.get(version) ?? -pauseMs) + pauseMs;
        unrenewedMs.set(version, silentMs);
        if (silentMs >= decodeLeaseTerms(lease).leaseMs) {
          // A claim that a full store refuses to end must not keep the others from ending.
          await this.#reap(lease).catch((error) => isQuotaExceeded(error) || Promise.reject(error));
        }
      }
      isLast = leases.length < KV_LIMITS.entries;
    }
    this.#unrenewedMs = unrenewedMs;
  }

  /**
   * Requeues or fails the messages of an expired lease, and then ends it. It stops once its consumer or
   * another reaper has written.
   */
  async #reap(lease: QueueEntry): Promise<void> {
    const { connection, queue } = this.#context;
    const range = { ...queue.rangeOfClaim(lease.key), limit: KV_LIMITS.checks };
    const entries = queueEntriesIn((await connection.read([range]))[0]);
    const checks = [unchangedCheck(lease.key, lease)];
    const context = { ...this.#context, outbox: this.#outbox };
    const { usesAttempt } = decodeLeaseTerms(lease);
    // A random delay of a schedule's run would hold back all its later times.
    const random = () => queue.isSchedule ? 0 : connection.random();
    const resultOf = (): AttemptResult =>
      usesAttempt
        ? { kind: "lost", isShared: entries.length > 1, random: random() }
        : { kind: "excused" };
    const outcomes = await Promise.all(
      entries.map((running) => writeResult(context, { running, result: resultOf(), checks })),
    );
    if (outcomes.some((outcome) => outcome !== "applied")) return;
    await this.#outbox.send({ checks, mutations: [remove(lease.key)] });
  }
}

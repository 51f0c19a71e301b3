/**
 * Returns the messages of dead consumers to the queue.
 *
 * A consumer is dead if its lease key has kept its versionstamp for the length of the lease. Each
 * reaper measures that by its own monotonic clock, and only while the cluster responds. Neither
 * clocks that differ nor an outage therefore end a lease.
 *
 * @module
 */

import type { Mutation } from "@raftkv/core/kv-connect";
import type { Connection } from "../connection.ts";
import { decodeKey } from "../key_codec.ts";
import { MAX } from "../refusal.ts";
import { decodeValue, encodeValue } from "../value_codec.ts";
import { Alarm, isFull, isPassing } from "./alarm.ts";
import { messageOf, rangeIn, remove, type Stored, storedIn } from "./layout.ts";
import { type QueueWriter, SIGNAL } from "./queue_writer.ts";

/** The options of a {@linkcode Reaper}. */
export interface ReaperContext {
  readonly connection: Connection;
  readonly writer: QueueWriter;
  /** The length of this consumer's own leases. */
  readonly leaseMs: number;
  /** Whether this consumer renews a lease key. */
  readonly isOwn: (key: string) => boolean;
  readonly stopped: AbortSignal;
}

/** A lease is renewed, and looked at, this often within its length. */
export const BEATS_PER_LEASE = 4;
const LOSS_DELAY_MS_MAX = 3_600_000;

/** Looks at the leases of a queue for as long as there are any. */
export class Reaper {
  readonly #context: ReaperContext;
  readonly #wanted: Alarm;
  #isWanted = false;
  /** The time for which each version of a lease key has been seen, by key and versionstamp. */
  #silences = new Map<string, number>();

  constructor(context: ReaperContext) {
    this.#context = context;
    this.#wanted = new Alarm(context.connection.timers, context.stopped);
  }

  /** Tells it that there are leases. */
  onLeases(): void {
    this.#isWanted = true;
    this.#wanted.ring();
  }

  /** Runs until the consumer stops. */
  async run(): Promise<void> {
    const { connection, leaseMs, stopped } = this.#context;
    const pause = new Alarm(connection.timers, stopped);
    const pauseMs = leaseMs / BEATS_PER_LEASE;
    for (;;) {
      if (!this.#isWanted) await this.#wanted.wait();
      await pause.wait(pauseMs);
      if (stopped.aborted) return;
      this.#isWanted = false;
      try {
        await this.#sweep(pauseMs);
      } catch (error) {
        if (!isPassing(error) && !isFull(error)) throw error;
        this.#silences.clear();
        this.#isWanted = true;
      }
    }
  }

  async #sweep(pauseMs: number): Promise<void> {
    const { connection, isOwn } = this.#context;
    const silences = new Map<string, number>();
    let range = rangeIn("leases");
    for (let isLast = false; !isLast;) {
      const leases = storedIn((await connection.read([{ ...range, limit: MAX.entries }]))[0]);
      for (const lease of leases) {
        this.#isWanted = true;
        range = { ...range, start: `${lease.key}\0` };
        if (isOwn(lease.key)) continue;
        const version = lease.key + lease.versionstamp;
        const silentMs = (this.#silences.get(version) ?? -pauseMs) + pauseMs;
        silences.set(version, silentMs);
        if (silentMs >= Number(decodeValue(lease.value, lease.encoding))) await this.#reap(lease);
      }
      isLast = leases.length < MAX.entries;
    }
    this.#silences = silences;
  }

  /** Ends a lease, unless its consumer or another reaper has written meanwhile. */
  async #reap(lease: Stored): Promise<void> {
    const { connection } = this.#context;
    const range = rangeIn("running", String(decodeKey(lease.key)[2]));
    const running = storedIn((await connection.read([{ ...range, limit: MAX.checks - 1 }]))[0]);
    const ended = [lease, ...running];
    const returned = await Promise.all(running.map((entry) => this.#returned(entry)));
    await connection.write({
      checks: ended.map(({ key, versionstamp }) => ({ key, versionstamp })),
      mutations: [...ended.map(({ key }) => remove(key)), ...returned, SIGNAL],
    });
  }

  /**
   * A lost claim uses up no attempt, since the handler may never have run. A message that is lost
   * again may be what kills its consumers: growing random delays part it from the others.
   */
  async #returned(entry: Stored): Promise<Mutation> {
    const { connection, writer } = this.#context;
    const { losses = 0, ...message } = messageOf(entry);
    const delayMs = connection.random() * Math.min(1_000 * (4 ** losses - 1), LOSS_DELAY_MS_MAX);
    return writer.waiting(await encodeValue({ ...message, losses: losses + 1 }), delayMs);
  }
}

// Returns the messages of dead consumers to the queue, or marks them as failed if they have no
// attempts left.
//
// A consumer is dead if its lease key has kept its versionstamp for the length of the lease. Each
// reaper measures that by its own monotonic clock, and only while the cluster responds. Neither
// clocks that differ nor an outage therefore end a lease.

import { KvError } from "@raftkv/client";
import { type Mutation, STATUS } from "@raftkv/core/kv-connect";
import type { ListenerConnection } from "../connection.ts";
import { KV_LIMITS } from "../refusal.ts";
import { encodeValue } from "../value_codec.ts";
import { InterruptibleSleep, isQuotaExceeded, isTransient } from "./alarm.ts";
import { backoffMsOf, giveUpMutations, withFailedAttemptCounted } from "./attempts.ts";
import {
  decodeLeaseTerms,
  decodeMessageOrMarkUnreadable,
  type Message,
  queueEntriesIn,
  type QueueEntry,
  remove,
  storedValueOf,
} from "./layout.ts";
import type { Queue } from "./queue.ts";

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
const LOST_CLAIM_RETRY_DELAY_MS_MAX = 3_600_000;
const CLAIM_LOST_ERROR_TEXT =
  "Lost the claim of a message: Its listener has died, hangs or is cut off";

/**
 * Finds the claims of dead consumers and releases their messages. After `onLeases`, it polls the
 * leases until none is left.
 */
export class Reaper {
  readonly #context: ReaperContext;
  readonly #wanted: InterruptibleSleep;
  #isWanted = false;
  /** How long each lease has been seen without a renewal, by its key and versionstamp. */
  #unrenewedMs = new Map<string, number>();

  constructor(context: ReaperContext) {
    this.#context = context;
    this.#wanted = new InterruptibleSleep(context.connection.timers, context.stopped);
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
        if (!isTransient(error) && !isQuotaExceeded(error)) throw error;
        this.#unrenewedMs.clear();
        this.#isWanted = true;
      }
    }
  }

  async #sweep(pauseMs: number): Promise<void> {
    const { connection, queue, isOwn } = this.#context;
    const unrenewedMs = new Map<string, number>();
    let range = queue.rangeOf("leases");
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
        if (silentMs >= decodeLeaseTerms(lease).leaseMs) await this.#reap(lease);
      }
      isLast = leases.length < KV_LIMITS.entries;
    }
    this.#unrenewedMs = unrenewedMs;
  }

  /**
   * Ends an expired lease, and requeues or fails its messages. Does nothing if its consumer or
   * another reaper has written meanwhile.
   */
  async #reap(lease: QueueEntry): Promise<void> {
    const { connection, queue } = this.#context;
    const range = queue.rangeOf("running", String(queue.partsOf(lease)[0]));
    const running = queueEntriesIn(
      (await connection.read([{ ...range, limit: KV_LIMITS.checks - 1 }]))[0],
    );
    const ended = [lease, ...running];
    const messages = running.map(decodeMessageOrMarkUnreadable);
    const { usesAttempt } = decodeLeaseTerms(lease);
    const [first] = messages;
    const isShared = messages.length > 1;
    if (usesAttempt && first !== undefined && !isShared && backoffMsOf(first) === undefined) {
      return await this.#giveUp(ended, first);
    }
    // A listener in another runtime may be able to decode a message that this one cannot.
    const returned = messages.map((message, at) =>
      usesAttempt && !message.isUnreadable
        ? this.#retryMutation(message, { isShared })
        : queue.waiting(storedValueOf(running[at]!), 0)
    );
    await this.#replace(ended, [...await Promise.all(returned), queue.wake]);
  }

  /** Deletes entries and applies mutations, if no entry has changed. Returns whether it did. */
  async #replace(entries: readonly QueueEntry[], mutations: readonly Mutation[]): Promise<boolean> {
    const { status } = await this.#context.connection.write({
      checks: entries.map(({ key, versionstamp }) => ({ key, versionstamp })),
      mutations: [...entries.map(({ key }) => remove(key)), ...mutations],
    });
    return status === STATUS.success;
  }

  async #giveUp(ended: readonly QueueEntry[], message: Message): Promise<void> {
    const { queue, onError } = this.#context;
    const failed = {
      error: CLAIM_LOST_ERROR_TEXT,
      ...withFailedAttemptCounted(message),
      losses: (message.losses ?? 0) + 1,
    };
    try {
      await this.#replace(ended, await giveUpMutations(queue, failed));
    } catch (error) {
      if (!(error instanceof KvError && error.code === "permission_denied")) throw error;
      // Fail the message without its `keysIfUndelivered`. A key that the listeners may not write
      // would otherwise stop them one after another.
      const withoutKeys = await giveUpMutations(queue, { ...failed, keysIfUndelivered: [] });
      if (await this.#replace(ended, withoutKeys)) onError(error);
    }
  }

  /**
   * Returns the mutation that requeues a message of a dead consumer. If the claim has several
   * unfinished messages, any of them may have killed the consumer, and the handlers of the others
   * may never have run. So none of them uses up its last attempt, and growing random delays
   * separate them into different claims.
   */
  async #retryMutation(
    message: Message,
    { isShared }: { readonly isShared: boolean },
  ): Promise<Mutation> {
    const { connection, queue } = this.#context;
    const backoffMs = backoffMsOf(message);
    const { losses = 0 } = message;
    const growth = backoffMs === undefined ? losses + 1 : losses;
    const spreadMs = isShared
      ? Math.min(1_000 * (4 ** growth - 1), LOST_CLAIM_RETRY_DELAY_MS_MAX)
      : 0;
    const counted = backoffMs === undefined ? message : withFailedAttemptCounted(message);
    const value = await encodeValue({ ...counted, losses: losses + 1 });
    return queue.waiting(value, (backoffMs ?? 0) + connection.random() * spreadMs);
  }
}

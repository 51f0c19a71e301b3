// Batches the small changes of a consumer. Changes that arrive during one write form the next
// write.
//
// The changes keep their order: a renewal is a set without a check, and would bring back a lease that
// a later change has removed.

import { KvError } from "@raftkv/client";
import { type Check, type Mutation, STATUS } from "@raftkv/core/kv-connect";
import type { ListenerConnection } from "../connection.ts";
import { KV_LIMITS } from "../refusal.ts";
import { isTransient } from "./error_kinds.ts";
import { sleepUnlessAborted } from "./interruptible_sleep.ts";

/** Mutations that are applied together. Applying them twice must do no harm. */
export interface QueueChange {
  /** If one of these conditions does not hold, the change is dropped. */
  readonly checks?: readonly Check[];
  readonly mutations: readonly Mutation[];
}

/**
 * The outcome of a change. `dropped` means that a check failed. `unknown` means that a check
 * failed on a retry, after an earlier write that may have applied the change. `DeliveryRunner` also
 * uses `unknown` if `send` rejects.
 */
export type ChangeOutcome = "applied" | "dropped" | "unknown";

interface PendingChange extends QueueChange {
  readonly resolve: (outcome: ChangeOutcome) => void;
  readonly reject: (error: unknown) => void;
}

/**
 * The limit in bytes on the keys and values in one batch of changes, and on the values in one
 * claim. A single change or message may exceed it.
 */
export const WRITE_BYTES_MAX = 524_288;

/** Writes a consumer's changes to the store in order, in batches, and retries them through outages. */
export class Outbox {
  readonly #connection: ListenerConnection;
  readonly #closing: AbortSignal;
  readonly #waiting: PendingChange[] = [];
  #isSending = false;

  /** @param closing Stops the retries when it is aborted. */
  constructor(connection: ListenerConnection, closing: AbortSignal) {
    this.#connection = connection;
    this.#closing = closing;
  }

  /**
   * Writes a change, retrying through an outage. Rejects if the store refuses it, or if it fails
   * after the close.
   */
  send(change: QueueChange): Promise<ChangeOutcome> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ ...change, resolve, reject });
      if (this.#isSending) return;
      this.#isSending = true;
      // The fake timers of a test would hold `queueMicrotask`.
      void Promise.resolve().then(() => this.#sendAll());
    });
  }

  /** Runs a read that a change depends on, and retries it as `send` does. */
  async read<T>(read: () => Promise<T>): Promise<T> {
    for (;;) {
      try {
        return await read();
      } catch (error) {
        if (!isTransient(error) || this.#closing.aborted) throw error;
        await sleepUnlessAborted(this.#connection.timers, this.#closing);
      }
    }
  }

  async #sendAll(): Promise<void> {
    while (this.#waiting.length > 0) {
      await this.#write(this.#waiting.splice(0, countChangesFittingOneWrite(this.#waiting)));
    }
    this.#isSending = false;
  }

  async #write(batch: readonly PendingChange[]): Promise<void> {
    let ifCheckFails: ChangeOutcome = "dropped";
    while (batch.length > 0) {
      try {
        const checked = batch.flatMap((change) => (change.checks ?? []).map(() => change));
        const { status, failedChecks = [] } = await this.#connection.write({
          checks: batch.flatMap(({ checks = [] }) => checks),
          mutations: batch.flatMap(({ mutations }) => mutations),
        });
        const ended = status === STATUS.success ? batch : failedChecks.map((at) => checked[at]);
        for (const change of ended) {
          change?.resolve(status === STATUS.success ? "applied" : ifCheckFails);
        }
        batch = batch.filter((change) => !ended.includes(change));
      } catch (error) {
        if (!isTransient(error)) return await this.#isolate(batch, error);
        if (error instanceof KvError && error.outcome === "unknown") ifCheckFails = "unknown";
        if (this.#closing.aborted) {
          return [...batch, ...this.#waiting.splice(0)].forEach(({ reject }) => reject(error));
        }
        await sleepUnlessAborted(this.#connection.timers, this.#closing);
      }
    }
  }

  /**
   * Splits a batch that the store refused, until the offending changes are found. Those are
   * rejected, and the others written.
   */
  async #isolate(batch: readonly PendingChange[], error: unknown): Promise<void> {
    if (batch.length === 1) return batch[0]!.reject(error);
    await this.#write(batch.slice(0, batch.length >> 1));
    await this.#write(batch.slice(batch.length >> 1));
  }
}

/** Returns how many of the first changes fit into one write; at least one. */
function countChangesFittingOneWrite(changes: readonly QueueChange[]): number {
  let checks = 0;
  let count = 0;
  let sizeBytes = 0;
  const firstExcess = changes.findIndex(({ checks: own = [], mutations }) => {
    checks += own.length;
    count += mutations.length;
    for (const { key = "", value } of mutations) {
      sizeBytes += key.length + (value?.data?.length ?? 0);
    }
    return checks > KV_LIMITS.checks || count > KV_LIMITS.mutations || sizeBytes > WRITE_BYTES_MAX;
  });
  return firstExcess < 0 ? changes.length : Math.max(1, firstExcess);
}

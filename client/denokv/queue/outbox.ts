// Batches the small changes of a consumer. Changes that arrive during one write form the next
// write.
//
// These writes skip the queue of the program's own, so that an import does not delay the renewal of a claim.
// All of them do, because they must keep their order: a renewal is a set without a check, and would bring
// back a lease that a later change has removed.

import { KvError } from "@raftkv/client";
import { type Check, type Mutation, STATUS } from "@raftkv/core/kv-connect";
import type { Connection } from "../connection.ts";
import { MAX } from "../refusal.ts";
import { Alarm, isPassing, RETRY_MS } from "./alarm.ts";

/** Mutations that are applied together. Applying them twice must do no harm. */
export interface Change {
  /** If it does not hold, the change is dropped. */
  readonly check?: Check;
  readonly mutations: readonly Mutation[];
}

/** The outcome of a change. It is `unknown` if the check failed after a write that may have applied it. */
export type ChangeOutcome = "applied" | "dropped" | "unknown";

interface Pending extends Change {
  readonly resolve: (outcome: ChangeOutcome) => void;
  readonly reject: (error: unknown) => void;
}

/** The size of the keys and values in a write of a consumer, unless one message needs more. */
export const WRITE_BYTES_MAX = 524_288;

/** The changes that a consumer has yet to write, in order. */
export class Outbox {
  readonly #connection: Connection;
  readonly #closing: AbortSignal;
  readonly #pause: Alarm;
  readonly #waiting: Pending[] = [];
  #isSending = false;

  /** @param closing Ends the retries. */
  constructor(connection: Connection, closing: AbortSignal) {
    this.#connection = connection;
    this.#closing = closing;
    this.#pause = new Alarm(connection.timers, closing);
  }

  /** Writes a change, also through an outage. Rejects if the store refuses it. */
  send(change: Change): Promise<ChangeOutcome> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ ...change, resolve, reject });
      if (this.#isSending) return;
      this.#isSending = true;
      // The fake timers of a test would hold `queueMicrotask`.
      void Promise.resolve().then(() => this.#sendAll());
    });
  }

  async #sendAll(): Promise<void> {
    while (this.#waiting.length > 0) {
      await this.#write(this.#waiting.splice(0, fittingCount(this.#waiting)));
    }
    this.#isSending = false;
  }

  async #write(batch: readonly Pending[]): Promise<void> {
    let ifCheckFails: ChangeOutcome = "dropped";
    while (batch.length > 0) {
      try {
        const checked = batch.filter(({ check }) => check !== undefined);
        const { status, failedChecks = [] } = await this.#connection.write({
          checks: checked.map(({ check }) => check!),
          mutations: batch.flatMap(({ mutations }) => mutations),
        }, { skipsQueue: true });
        const ended = status === STATUS.success ? batch : failedChecks.map((at) => checked[at]);
        for (const change of ended) {
          change?.resolve(status === STATUS.success ? "applied" : ifCheckFails);
        }
        batch = batch.filter((change) => !ended.includes(change));
      } catch (error) {
        if (!isPassing(error)) return await this.#isolate(batch, error);
        if (error instanceof KvError && error.outcome === "unknown") ifCheckFails = "unknown";
        if (this.#closing.aborted) {
          return [...batch, ...this.#waiting.splice(0)].forEach(({ reject }) => reject(error));
        }
        await this.#pause.wait(RETRY_MS);
      }
    }
  }

  /** Finds the changes that the store refuses, and writes the others. */
  async #isolate(batch: readonly Pending[], error: unknown): Promise<void> {
    if (batch.length === 1) return batch[0]!.reject(error);
    await this.#write(batch.slice(0, batch.length >> 1));
    await this.#write(batch.slice(batch.length >> 1));
  }
}

/** Returns the number of changes at the front that one write takes: at least one. */
function fittingCount(changes: readonly Change[]): number {
  let checks = 0;
  let count = 0;
  let sizeBytes = 0;
  const firstExcess = changes.findIndex(({ check, mutations }) => {
    checks += check === undefined ? 0 : 1;
    count += mutations.length;
    for (const { key = "", value } of mutations) {
      sizeBytes += key.length + (value?.data?.length ?? 0);
    }
    return checks > MAX.checks || count > MAX.mutations || sizeBytes > WRITE_BYTES_MAX;
  });
  return firstExcess < 0 ? changes.length : Math.max(1, firstExcess);
}

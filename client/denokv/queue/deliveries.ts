// The messages that a consumer has claimed: runs their handlers, and writes their results.

import { format, inspect } from "node:util";
import { ClaimLostError } from "@raftkv/client";
import type { ListenerConnection } from "../connection.ts";
import type { KvDelivery } from "../deno_kv.ts";
import type { AttemptResult } from "./attempts.ts";
import { Delivery } from "./delivery.ts";
import { RetryAfterError, UnrecoverableError } from "./errors.ts";
import {
  type Claim,
  type ClaimedMessage,
  type ClaimLease,
  claimLostError,
  type HeldClaim,
} from "./held_claim.ts";
import { HeldClaims } from "./held_claims.ts";
import { encodeLeaseTerms, keyExistsCheck, remove, setMutation } from "./layout.ts";
import { type ChangeOutcome, Outbox } from "./outbox.ts";
import type { ProcessJobs } from "./process_jobs.ts";
import type { Queue } from "./queue.ts";
import { writeResult } from "./results.ts";

interface DeliveryRunnerContext {
  readonly connection: ListenerConnection;
  readonly queue: Queue;
  readonly handler: (value: never, delivery: KvDelivery) => unknown;
  readonly onError: (error: unknown) => void;
  readonly leaseMs: number;
  readonly timeoutMs: number;
  readonly jobs: ProcessJobs;
  /** Aborted when the consumer no longer waits for its running handlers. */
  readonly closing: AbortSignal;
  /** Called when a handler has ended, or the write of a result has ended. */
  readonly onProgress: () => void;
}

const ERROR_LENGTH_MAX = 1_000;

/** Runs the handlers of one consumer, and writes their results to the store. */
export class DeliveryRunner {
  /**
   * The number of results and other changes that are still being written to the store. Renewals and
   * the change of `abandonClaim` are not counted.
   */
  unwritten = 0;
  readonly #context: DeliveryRunnerContext;
  readonly #outbox: Outbox;
  readonly #claims: HeldClaims;
  readonly #running = new Set<Delivery>();
  /** The deliveries whose results are not written yet. */
  readonly #unsettled = new Set<Delivery>();
  #isOver = false;

  constructor(context: DeliveryRunnerContext) {
    const { connection, closing } = context;
    this.#context = context;
    this.#outbox = new Outbox(connection, closing);
    this.#claims = new HeldClaims({ ...context, outbox: this.#outbox });
    this.#claims.keep();
    closing.addEventListener("abort", () => this.#onClose(), { once: true });
  }

  /** The number of handlers that are running. */
  get running(): number {
    return this.#running.size;
  }

  /** Whether a lease key belongs to a claim that this consumer holds and renews. */
  holds(key: string): boolean {
    return this.#claims.has(key);
  }

  /**
   * Passes the messages of a claim to the handler. If the consumer is closed, returns them to the
   * queue instead.
   */
  begin(claim: Claim): void {
    const { lease, messages, versionstamp } = claim;
    const held = this.#claims.add(claim);
    let left = messages.length;
    let isWhole = true;
    const onEnd = (outcome: ChangeOutcome) => {
      isWhole &&= outcome === "applied";
      if (--left > 0) return;
      this.#claims.delete(held);
      // A message whose result is not written needs its lease, by which a reaper finds it.
      if (isWhole) void this.#write(() => this.#outbox.send({ mutations: [remove(lease.key)] }));
    };
    const context = { ...this.#context, outbox: this.#outbox };
    for (const claimed of messages) {
      const delivery = new Delivery(claimed.message);
      const running = { ...claimed.entry, key: claimed.key, versionstamp };
      this.#unsettled.add(delivery);
      context.jobs.add(delivery);
      const onResult = (result: AttemptResult) =>
        void this.#write(() => writeResult(context, { running, result }), (outcome) => {
          this.#unsettled.delete(delivery);
          context.jobs.delete(delivery);
          this.#reportLoss(delivery, outcome);
          onEnd(outcome);
        });
      if (context.closing.aborted) onResult({ kind: "excused", from: claimed.entry.key });
      else void this.#deliver(delivery, { claimed, held, onResult });
    }
  }

  /**
   * Abandons a claim that may have been written, but whose messages were never delivered. It marks
   * the lease so that its expiry uses up no attempt.
   */
  abandonClaim(lease: ClaimLease): void {
    // A failure is ignored, since a reaper ends the claim in any case.
    this.#excuseLease(lease).catch(() => {});
  }

  /**
   * Stops recording results. The messages of handlers that are still running return to the queue
   * when their lease expires.
   */
  end(): void {
    this.#isOver = true;
    for (const held of this.#claims.all()) held.end();
    for (const delivery of this.#unsettled) this.#context.jobs.delete(delivery);
  }

  #onClose(): void {
    for (const { lease, deliveries } of this.#claims.all()) {
      if (deliveries.size > 0) void this.#write(() => this.#excuseLease(lease));
    }
    const reason = new DOMException("The listener is closed", "AbortError");
    for (const delivery of this.#running) {
      delivery.cancelTimeout();
      delivery.lose(reason);
    }
  }

  /** Marks a lease so that its expiry uses up no attempt of its messages. */
  async #excuseLease({ key }: ClaimLease): Promise<ChangeOutcome> {
    const value = await encodeLeaseTerms({ leaseMs: this.#context.leaseMs, usesAttempt: false });
    const change = { checks: [keyExistsCheck(key)], mutations: [setMutation(key, value)] };
    return await this.#outbox.send(change);
  }

  async #deliver(
    delivery: Delivery,
    { claimed: { message, key, entry }, held, onResult }: {
      readonly claimed: ClaimedMessage;
      readonly held: HeldClaim;
      readonly onResult: (result: AttemptResult) => void;
    },
  ): Promise<void> {
    const { connection, handler, onError, onProgress, closing, timeoutMs } = this.#context;
    let failure: AttemptResult | undefined;
    this.#running.add(delivery);
    held.deliveries.set(key, delivery);
    // An earlier handler of the claim may have blocked the process.
    held.expireIfOverdue();
    try {
      if (message.error !== undefined) throw new TypeError(message.error);
      const timeout = timeoutMs < Infinity ? delivery.timeout(connection.timers, timeoutMs) : null;
      const handled = handler(message.value as never, delivery.context);
      await (timeout === null ? handled : Promise.race([timeout, handled]));
    } catch (thrown) {
      failure = failureOf(thrown);
      if (delivery.isTimedOut || delivery.loss === undefined || thrown !== delivery.loss) {
        onError(thrown);
      }
    }
    delivery.cancelTimeout();
    this.#running.delete(delivery);
    held.deliveries.delete(key);
    if (delivery.isInterrupted) failure ??= failureOf(delivery.loss);
    const isExcused = closing.aborted || held.isCutOff || wasClaimLostToOutage(delivery);
    if (!this.#isOver) {
      if (failure === undefined) onResult({ kind: "handled" });
      else onResult(isExcused ? { kind: "excused", from: entry.key } : failure);
    }
    onProgress();
  }

  /**
   * Calls `onError` if a handler's result does not count because the claim of its message was lost.
   * It does not once the consumer is closed.
   */
  #reportLoss({ loss, isInterrupted, isTimedOut }: Delivery, outcome: ChangeOutcome): void {
    const { onError, closing } = this.#context;
    if (closing.aborted || isTimedOut) return;
    if (isInterrupted || outcome === "dropped") onError(loss ?? claimLostError("deleted"));
  }

  async #write(
    write: () => Promise<ChangeOutcome>,
    onEnd: (outcome: ChangeOutcome) => void = () => {},
  ): Promise<void> {
    let outcome: ChangeOutcome = "unknown";
    this.unwritten++;
    try {
      outcome = await write();
    } catch (error) {
      if (!this.#context.closing.aborted) this.#context.onError(error);
    }
    onEnd(outcome);
    this.unwritten--;
    this.#context.onProgress();
  }
}

function wasClaimLostToOutage({ loss }: Delivery): boolean {
  return loss instanceof ClaimLostError && loss.kind === "unreachable";
}

function failureOf(thrown: unknown): AttemptResult {
  const text = thrown instanceof Error
    ? format("%s: %s", thrown.name, thrown.message)
    : inspect(thrown);
  return {
    kind: "failed",
    error: text.slice(0, ERROR_LENGTH_MAX).toWellFormed(),
    isFinal: thrown instanceof UnrecoverableError,
    retryAfterMs: thrown instanceof RetryAfterError ? thrown.delayMs : undefined,
  };
}

// The messages that a consumer has claimed: runs their handlers, and writes their results.

import { inspect } from "node:util";
import { ClaimLostError } from "@raftkv/client";
import type { Mutation } from "@raftkv/core/kv-connect";
import type { ListenerConnection } from "../connection.ts";
import type { KvDelivery } from "../deno_kv.ts";
import { encodeValue } from "../value_codec.ts";
import { backoffMsOf, giveUpMutations, withFailedAttemptCounted } from "./attempts.ts";
import { Delivery, type WaitingMessage } from "./delivery.ts";
import { type Claim, type ClaimLease, claimLostError, type HeldClaim } from "./held_claim.ts";
import { HeldClaims } from "./held_claims.ts";
import {
  copyMutation,
  decodeMessageOrMarkUnreadable,
  encodeLeaseTerms,
  keyExistsCheck,
  type QueueEntry,
  remove,
  setMutation,
  storedValueOf,
} from "./layout.ts";
import { type ChangeOutcome, Outbox, type QueueChange } from "./outbox.ts";
import type { Queue } from "./queue.ts";

interface DeliveryRunnerContext {
  readonly connection: ListenerConnection;
  readonly queue: Queue;
  readonly handler: (value: never, delivery: KvDelivery) => unknown;
  readonly onError: (error: unknown) => void;
  readonly leaseMs: number;
  /** Aborted when the consumer no longer waits for its running handlers. */
  readonly closing: AbortSignal;
  /** Called when a handler has ended, or the write of a result has ended. */
  readonly onProgress: () => void;
}

/**
 * The result of one delivery. `excused` means that it did not succeed while the consumer was closed
 * or cut off from the store. The message may not be the cause, so it uses up no attempt.
 */
type DeliveryResult =
  | { readonly kind: "handled" | "excused" }
  | { readonly kind: "failed"; readonly error: string };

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
      if (isWhole) void this.#write(() => ({ mutations: [remove(lease.key)] }));
    };
    for (const { entry, message, key } of messages) {
      const delivery = new Delivery(message);
      const onResult = (result: DeliveryResult) =>
        void this.#write(async () => ({
          check: { key, versionstamp },
          mutations: [remove(key), ...await this.#mutationsAfter(entry, result)],
        }), (outcome) => {
          this.#reportLoss(delivery, outcome);
          onEnd(outcome);
        });
      if (this.#context.closing.aborted) onResult({ kind: "excused" });
      else void this.#deliver(delivery, { message, claimed: { held, key }, onResult });
    }
  }

  /** Passes a message to the handler without claiming it, and deletes it if the handler succeeds. */
  beginUnclaimed({ entry, message }: WaitingMessage, onSuccess: () => void): void {
    const onResult = ({ kind }: DeliveryResult) => {
      if (kind !== "handled") return;
      onSuccess();
      void this.#write(() => ({ mutations: [remove(entry.key)] }));
    };
    void this.#deliver(new Delivery(message), { message, onResult });
  }

  /**
   * Abandons a claim that may have been written, but whose messages were never delivered. It marks
   * the lease so that its expiry uses up no attempt.
   */
  abandonClaim(lease: ClaimLease): void {
    // A failure is ignored, since a reaper ends the claim in any case.
    this.#excuseLeaseChange(lease).then((change) => this.#outbox.send(change)).catch(() => {});
  }

  /**
   * Stops recording results. The messages of handlers that are still running return to the queue
   * when their lease expires.
   */
  end(): void {
    this.#isOver = true;
    for (const held of this.#claims.all()) held.end();
  }

  #onClose(): void {
    for (const { lease, deliveries } of this.#claims.all()) {
      if (deliveries.size > 0) void this.#write(() => this.#excuseLeaseChange(lease));
    }
    const reason = new DOMException("The listener is closed", "AbortError");
    for (const delivery of this.#running) delivery.lose(reason);
  }

  /** Returns the change that marks a lease so that its expiry uses up no attempt of its messages. */
  async #excuseLeaseChange({ key }: ClaimLease): Promise<QueueChange> {
    const value = await encodeLeaseTerms({ leaseMs: this.#context.leaseMs, usesAttempt: false });
    return { check: keyExistsCheck(key), mutations: [setMutation(key, value)] };
  }

  async #deliver(
    delivery: Delivery,
    { message, claimed, onResult }: Pick<WaitingMessage, "message"> & {
      readonly claimed?: { readonly held: HeldClaim; readonly key: string };
      readonly onResult: (result: DeliveryResult) => void;
    },
  ): Promise<void> {
    const { handler, onError, onProgress, closing } = this.#context;
    let error: string | undefined;
    this.#running.add(delivery);
    claimed?.held.deliveries.set(claimed.key, delivery);
    // An earlier handler of the claim may have blocked the process.
    claimed?.held.expireIfOverdue();
    try {
      if (message.error !== undefined) throw new TypeError(message.error);
      // A handler that was written for Deno KV may have a second parameter with a default value.
      if (handler.length >= 2) await handler(message.value as never, delivery.context);
      else await (handler as (value: never) => unknown)(message.value as never);
    } catch (thrown) {
      error = truncatedErrorText(thrown);
      if (delivery.loss === undefined || thrown !== delivery.loss) onError(thrown);
    }
    this.#running.delete(delivery);
    claimed?.held.deliveries.delete(claimed.key);
    if (delivery.isInterrupted) error ??= truncatedErrorText(delivery.loss);
    const isExcused = closing.aborted || claimed?.held.isCutOff || wasClaimLostToOutage(delivery);
    if (!this.#isOver) {
      if (error === undefined) onResult({ kind: "handled" });
      else onResult(isExcused ? { kind: "excused" } : { kind: "failed", error });
    }
    onProgress();
  }

  /**
   * Calls `onError` if a handler's result does not count because the claim of its message was lost.
   * It does not once the consumer is closed.
   */
  #reportLoss({ loss, isInterrupted }: Delivery, outcome: ChangeOutcome): void {
    const { onError, closing } = this.#context;
    if (closing.aborted) return;
    if (isInterrupted || outcome === "dropped") onError(loss ?? claimLostError("deleted"));
  }

  async #write(
    changeOf: () => QueueChange | Promise<QueueChange>,
    onEnd: (outcome: ChangeOutcome) => void = () => {},
  ): Promise<void> {
    let outcome: ChangeOutcome = "unknown";
    this.unwritten++;
    try {
      outcome = await this.#outbox.send(await changeOf());
    } catch (error) {
      if (!this.#context.closing.aborted) this.#context.onError(error);
    }
    onEnd(outcome);
    this.unwritten--;
    this.#context.onProgress();
  }

  /**
   * Returns the mutations that follow from a delivery's result: none after a success, and otherwise
   * those that requeue the message or store it as failed.
   */
  async #mutationsAfter(entry: QueueEntry, result: DeliveryResult): Promise<readonly Mutation[]> {
    const { queue } = this.#context;
    if (result.kind !== "failed") {
      return result.kind === "handled" ? [] : [copyMutation(entry, entry.key), queue.wake];
    }
    // The handler may have changed its copy of the value.
    const message = decodeMessageOrMarkUnreadable(entry);
    // An operator can retry it for a listener in another runtime.
    if (message.isUnreadable) return [queue.failed(storedValueOf(entry))];
    const failed = withFailedAttemptCounted(message);
    const delayMs = backoffMsOf(message);
    if (delayMs === undefined) {
      return await giveUpMutations(queue, { ...failed, error: result.error });
    }
    return [queue.waiting(await encodeValue(failed), delayMs), queue.wake];
  }
}

function wasClaimLostToOutage({ loss }: Delivery): boolean {
  return loss instanceof ClaimLostError && loss.kind === "unreachable";
}

function truncatedErrorText(error: unknown): string {
  const text = error instanceof Error ? `${error.name}: ${error.message}` : inspect(error);
  return text.slice(0, ERROR_LENGTH_MAX);
}

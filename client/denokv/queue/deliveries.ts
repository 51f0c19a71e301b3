// The messages that a consumer has claimed: runs their handlers, and writes their results.

import { inspect } from "node:util";
import { ClaimLostError } from "@raftkv/client";
import type { Mutation } from "@raftkv/core/kv-connect";
import type { Connection } from "../connection.ts";
import type { KvDelivery } from "../deno_kv.ts";
import { encodeValue } from "../value_codec.ts";
import { backoffMsOf, givenUp, withFailure } from "./attempts.ts";
import { Delivery, type Waiting } from "./delivery.ts";
import { type Claim, type ClaimLease, type HeldClaim, lostMessage } from "./held_claim.ts";
import { HeldClaims } from "./held_claims.ts";
import { copy, exists, leaseValue, messageOf, remove, set, type Stored } from "./layout.ts";
import { type Change, type ChangeOutcome, Outbox } from "./outbox.ts";
import { type QueueWriter, SIGNAL } from "./queue_writer.ts";

/** The options of {@linkcode Deliveries}. */
export interface DeliveriesContext {
  readonly connection: Connection;
  readonly writer: QueueWriter;
  readonly handler: (value: never, delivery: KvDelivery) => unknown;
  readonly onError: (error: unknown) => void;
  readonly leaseMs: number;
  /** Aborted when nothing waits for handlers any more. */
  readonly closing: AbortSignal;
  /** Called when a handler has ended, or a result is written. */
  readonly onProgress: () => void;
}

/** The result of a delivery. An `excused` one has not succeeded, through no fault of its message. */
type Result =
  | { readonly kind: "handled" | "excused" }
  | { readonly kind: "failed"; readonly error: string };

const ERROR_LENGTH_MAX = 1_000;

/** The deliveries of one consumer. */
export class Deliveries {
  /** The number of results that are not written yet. */
  unwritten = 0;
  readonly #context: DeliveriesContext;
  readonly #outbox: Outbox;
  readonly #claims: HeldClaims;
  readonly #running = new Set<Delivery>();
  #isOver = false;

  constructor(context: DeliveriesContext) {
    const { connection, leaseMs, closing } = context;
    this.#context = context;
    this.#outbox = new Outbox(connection, closing);
    this.#claims = new HeldClaims({ connection, outbox: this.#outbox, leaseMs, closing });
    this.#claims.keep();
    closing.addEventListener("abort", () => this.#onClose(), { once: true });
  }

  /** The number of handlers that run. */
  get running(): number {
    return this.#running.size;
  }

  /** Whether it renews a lease key. */
  holds(key: string): boolean {
    return this.#claims.has(key);
  }

  /** Hands claimed messages to the handler; after a close it puts them back. */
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
      const onResult = (result: Result) =>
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

  /** Hands a message to the handler where it waits, and deletes it after a success. */
  beginUnclaimed({ entry, message }: Waiting, onSuccess: () => void): void {
    const onResult = ({ kind }: Result) => {
      if (kind !== "handled") return;
      onSuccess();
      void this.#write(() => ({ mutations: [remove(entry.key)] }));
    };
    void this.#deliver(new Delivery(message), { message, onResult });
  }

  /** Marks a claim that may have been written, and whose messages it has not handed out. */
  disown(lease: ClaimLease): void {
    // A reaper ends the claim in any case.
    this.#excused(lease).then((change) => this.#outbox.send(change)).catch(() => {});
  }

  /** Drops the results of handlers that end later. Their messages return when their lease ends. */
  end(): void {
    this.#isOver = true;
    for (const held of this.#claims.all()) held.end();
  }

  #onClose(): void {
    for (const { lease, deliveries } of this.#claims.all()) {
      if (deliveries.size > 0) void this.#write(() => this.#excused(lease));
    }
    const reason = new DOMException("The listener is closed", "AbortError");
    for (const delivery of this.#running) delivery.lose(reason);
  }

  /** Returns the change after which the end of a lease uses no attempt of its messages. */
  async #excused({ key }: ClaimLease): Promise<Change> {
    const value = await leaseValue({ leaseMs: this.#context.leaseMs, usesAttempt: false });
    return { check: exists(key), mutations: [set(key, value)] };
  }

  async #deliver(
    delivery: Delivery,
    { message, claimed, onResult }: Pick<Waiting, "message"> & {
      readonly claimed?: { readonly held: HeldClaim; readonly key: string };
      readonly onResult: (result: Result) => void;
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
      error = textOf(thrown);
      if (delivery.loss === undefined || thrown !== delivery.loss) onError(thrown);
    }
    this.#running.delete(delivery);
    claimed?.held.deliveries.delete(claimed.key);
    if (delivery.isInterrupted) error ??= textOf(delivery.loss);
    const isExcused = closing.aborted || claimed?.held.isCutOff || wasCutOff(delivery);
    if (!this.#isOver) {
      if (error === undefined) onResult({ kind: "handled" });
      else onResult(isExcused ? { kind: "excused" } : { kind: "failed", error });
    }
    onProgress();
  }

  /** Tells the program of a result that does not count, because its claim was lost. */
  #reportLoss({ loss, isInterrupted }: Delivery, outcome: ChangeOutcome): void {
    const { onError, closing } = this.#context;
    if (closing.aborted) return;
    if (isInterrupted || outcome === "dropped") onError(loss ?? lostMessage("deleted"));
  }

  async #write(
    changeOf: () => Change | Promise<Change>,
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

  /** Returns the mutations that put a message at its next place. */
  async #mutationsAfter(entry: Stored, result: Result): Promise<readonly Mutation[]> {
    const { writer } = this.#context;
    if (result.kind !== "failed") {
      return result.kind === "handled" ? [] : [copy(entry, entry.key), SIGNAL];
    }
    // The handler may have changed its copy of the value.
    const message = messageOf(entry);
    const failed = withFailure(message);
    const delayMs = backoffMsOf(message);
    if (delayMs === undefined) return await givenUp(writer, { ...failed, error: result.error });
    return [writer.waiting(await encodeValue(failed), delayMs), SIGNAL];
  }
}

function wasCutOff({ loss }: Delivery): boolean {
  return loss instanceof ClaimLostError && loss.kind === "unreachable";
}

function textOf(error: unknown): string {
  const text = error instanceof Error ? `${error.name}: ${error.message}` : inspect(error);
  return text.slice(0, ERROR_LENGTH_MAX);
}

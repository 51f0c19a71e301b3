/**
 * The messages that a consumer has claimed: runs their handlers, renews their leases, and writes
 * their results.
 *
 * @module
 */

import { inspect } from "node:util";
import type { KvValue, Mutation } from "@raftkv/core/kv-connect";
import type { Connection } from "../connection.ts";
import { encodeKey } from "../key_codec.ts";
import { encodeValue } from "../value_codec.ts";
import { Alarm } from "./alarm.ts";
import { copy, exists, messageOf, remove, set, type Stored } from "./layout.ts";
import { type Change, Outbox } from "./outbox.ts";
import { type QueueWriter, SIGNAL } from "./queue_writer.ts";
import { BEATS_PER_LEASE } from "./reaper.ts";

/** Messages that one write has claimed. */
export interface Claim {
  /** The key and the value of their lease. */
  readonly lease: { readonly key: string; readonly value: KvValue };
  /** Each message as it waited, and its key among the running ones. */
  readonly messages: readonly { readonly entry: Stored; readonly key: string }[];
}

/** The options of {@linkcode Deliveries}. */
export interface DeliveriesContext {
  readonly connection: Connection;
  readonly writer: QueueWriter;
  readonly handler: (value: never) => unknown;
  readonly onError: (error: unknown) => void;
  readonly leaseMs: number;
  /** Aborted when nothing waits for handlers any more. */
  readonly closing: AbortSignal;
  /** Called when a handler has ended, or a result is written. */
  readonly onProgress: () => void;
}

const BACKOFF_SCHEDULE_DEFAULT = [100, 1_000, 5_000, 30_000, 60_000];
const ERROR_LENGTH_MAX = 1_000;

/** The deliveries of one consumer. */
export class Deliveries {
  /** The number of handlers that run. */
  running = 0;
  /** The number of results that are not written yet. */
  unwritten = 0;
  readonly #context: DeliveriesContext;
  readonly #outbox: Outbox;
  readonly #leases = new Map<string, KvValue>();
  readonly #held: Alarm;
  #isOver = false;

  constructor(context: DeliveriesContext) {
    this.#context = context;
    this.#outbox = new Outbox(context.connection, context.closing);
    this.#held = new Alarm(context.connection.timers, context.closing);
  }

  /** Whether it renews a lease key. */
  holds(key: string): boolean {
    return this.#leases.has(key);
  }

  /** Hands claimed messages to the handler; after a close it puts them back. */
  begin({ lease, messages }: Claim): void {
    if (this.#context.closing.aborted) {
      const moves = messages.flatMap(({ entry, key }) => [remove(key), copy(entry, entry.key)]);
      const check = exists(messages[0]!.key);
      return void this.#write(() => ({ check, mutations: [...moves, remove(lease.key), SIGNAL] }));
    }
    this.#leases.set(lease.key, lease.value);
    this.#held.ring();
    let [left, isWhole] = [messages.length, true];
    const onEnd = (isWritten: boolean) => {
      isWhole &&= isWritten;
      if (--left > 0) return;
      this.#leases.delete(lease.key);
      // A message whose result is not written needs its lease, by which a reaper finds it.
      if (isWhole) void this.#write(() => ({ mutations: [remove(lease.key)] }));
    };
    for (const { entry, key } of messages) {
      this.#deliver(entry, (failure) =>
        void this.#write(
          () => failure === null ? { mutations: [remove(key)] } : this.#failed(entry, key, failure),
          onEnd,
        ));
    }
  }

  /** Hands a message to the handler where it waits, and deletes it after a success. */
  beginUnclaimed(entry: Stored, onSuccess: () => void): void {
    this.#deliver(entry, (failure) => {
      if (failure !== null) return;
      onSuccess();
      void this.#write(() => ({ mutations: [remove(entry.key)] }));
    });
  }

  /** Renews the leases until the close. */
  async renew(): Promise<void> {
    const { connection, leaseMs, closing } = this.#context;
    const pause = new Alarm(connection.timers, closing);
    for (;;) {
      if (this.#leases.size === 0) await this.#held.wait();
      await pause.wait(leaseMs / BEATS_PER_LEASE);
      if (closing.aborted) return;
      await Promise.allSettled(
        Array.from(
          this.#leases,
          ([key, value]) => this.#outbox.send({ mutations: [set(key, value)] }),
        ),
      );
    }
  }

  /** Drops the results of handlers that end later. Their messages return when their lease ends. */
  end(): void {
    this.#isOver = true;
  }

  async #deliver(entry: Stored, onResult: (failure: string | null) => void): Promise<void> {
    const { handler, onError, onProgress } = this.#context;
    const { value, error: unreadable } = messageOf(entry);
    let failure = null;
    this.running++;
    try {
      if (unreadable !== undefined) throw new TypeError(unreadable);
      await handler(value as never);
    } catch (error) {
      failure = textOf(error);
      onError(error);
    }
    this.running--;
    if (!this.#isOver) onResult(failure);
    onProgress();
  }

  async #write(changeOf: () => Change | Promise<Change>, onEnd = (_isWritten: boolean) => {}) {
    let isWritten = true;
    this.unwritten++;
    try {
      await this.#outbox.send(await changeOf());
    } catch (error) {
      isWritten = false;
      if (!this.#context.closing.aborted) this.#context.onError(error);
    }
    onEnd(isWritten);
    this.unwritten--;
    this.#context.onProgress();
  }

  /** Returns the change after a failed attempt. The handler may have changed its copy of the value. */
  async #failed(entry: Stored, key: string, error: string): Promise<Change> {
    const { writer } = this.#context;
    const before = messageOf(entry);
    const { attempts = 0, backoffSchedule = BACKOFF_SCHEDULE_DEFAULT, keysIfUndelivered } = before;
    const message = { ...before, attempts: attempts + 1 };
    const delayMs = backoffSchedule[attempts];
    const mutations: Mutation[] = [remove(key)];
    if (delayMs === undefined) {
      const value = await encodeValue(message.value);
      for (const each of keysIfUndelivered ?? []) mutations.push(set(encodeKey(each), value));
      mutations.push(writer.failed(await encodeValue({ ...message, error })));
    } else mutations.push(writer.waiting(await encodeValue(message), delayMs), SIGNAL);
    return { check: exists(key), mutations };
  }
}

function textOf(error: unknown): string {
  const text = error instanceof Error ? `${error.name}: ${error.message}` : inspect(error);
  return text.slice(0, ERROR_LENGTH_MAX);
}

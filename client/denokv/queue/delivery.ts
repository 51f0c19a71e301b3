// One call of a handler, and the signal that tells it of a lost claim or a timeout.

import type { Timers } from "@raftkv/client";
import type { KvDelivery } from "../deno_kv.ts";
import type { Message, QueueEntry } from "./layout.ts";

/** A waiting message that a consumer has read from the queue. */
export interface WaitingMessage {
  /** The message's entry under `ready` or `delayed`, as it was read. */
  readonly entry: QueueEntry;
  readonly message: Message;
}

/** The state of one call of a handler. */
export class Delivery {
  /** The object that the handler gets as its second argument. */
  readonly context: KvDelivery;
  /** Whether the handler has outlasted the listener's `timeoutMs`. */
  isTimedOut = false;
  /** Stops the timer of that limit. */
  cancelTimeout: () => void = () => {};
  #loss: Error | undefined;
  /**
   * The controller of the handler's `signal`. It is created only when the handler first reads that
   * property.
   */
  #controller: AbortController | undefined;

  constructor({ attempts = 0 }: Message) {
    const signal = () => this.#signal();
    this.context = {
      attempt: attempts + 1,
      get signal() {
        return signal();
      },
    };
  }

  /**
   * The reason why the handler should stop: the message's claim was lost or may have been lost, or
   * the listener was closed. Undefined until then.
   */
  get loss(): Error | undefined {
    return this.#loss;
  }

  /** Whether the handler may have stopped early: it has read its signal, and that is aborted. */
  get isInterrupted(): boolean {
    return this.#controller?.signal.aborted ?? false;
  }

  /**
   * Records that the claim is lost or the listener is closed, and aborts the handler's signal. Only
   * the first reason is kept.
   */
  lose(reason: Error): void {
    this.#loss ??= reason;
    this.#controller?.abort(this.#loss);
  }

  /** Aborts the signal and rejects after a time, unless `cancelTimeout` is called before. */
  timeout(timers: Timers, timeoutMs: number): Promise<never> {
    return new Promise((_, reject) => {
      this.cancelTimeout = timers.after(timeoutMs, () => {
        const error = new DOMException(
          `The handler has not ended within ${timeoutMs} ms. If it ignores its signal, it may ` +
            "overlap the next run",
          "TimeoutError",
        );
        this.isTimedOut = true;
        reject(error);
        this.lose(error);
      });
    });
  }

  #signal(): AbortSignal {
    this.#controller ??= new AbortController();
    if (this.#loss !== undefined) this.#controller.abort(this.#loss);
    return this.#controller.signal;
  }
}

// One call of a handler, and the signal that tells it of a lost claim.

import type { KvDelivery } from "../deno_kv.ts";
import type { Message, Stored } from "./layout.ts";

/** A message that a consumer has read. */
export interface Waiting {
  /** Its entry, as it waited. */
  readonly entry: Stored;
  readonly message: Message;
}

/** The state of one call of a handler. */
export class Delivery {
  /** The second argument of the handler. */
  readonly context: KvDelivery;
  #loss: Error | undefined;
  /** Created when the handler reads its signal. */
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

  /** The reason for which the claim has ended or may have ended. */
  get loss(): Error | undefined {
    return this.#loss;
  }

  /** Whether the handler may have stopped early: it has read its signal, and that is aborted. */
  get isInterrupted(): boolean {
    return this.#controller?.signal.aborted ?? false;
  }

  /** Aborts the signal, unless it is aborted. */
  lose(reason: Error): void {
    this.#loss ??= reason;
    this.#controller?.abort(this.#loss);
  }

  #signal(): AbortSignal {
    this.#controller ??= new AbortController();
    if (this.#loss !== undefined) this.#controller.abort(this.#loss);
    return this.#controller.signal;
  }
}

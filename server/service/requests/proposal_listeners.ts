// Tells a node's own program when the replica takes one of its writes. Each of those writes has a listener,
// so they are kept by number: a `Map` of texts would slow small writes by several percent.

import { PendingMap } from "@raftkv/core";
import { type Command, requestKeyOf, type SessionRef } from "@raftkv/core/kv";

interface Listener extends SessionRef {
  readonly callback: () => void;
}

/** The listeners of one node. */
export class ProposalListeners {
  readonly #listeners = new PendingMap<number, Listener>();

  /**
   * Calls back when the replica takes the write with the key `SESSION/SEQUENCE`. A write that begins after
   * that follows it in the log, unless the first is retried. In rare cases another listener displaces this
   * one, so the caller must also wait for the end of the write.
   *
   * @returns A function that removes the listener. The caller must call it in any case.
   */
  add(idempotencyKey: string, callback: () => void): () => void {
    const slash = idempotencyKey.indexOf("/");
    const session = Number(idempotencyKey.slice(0, slash));
    const listener = { session, sequence: Number(idempotencyKey.slice(slash + 1)), callback };
    this.#listeners.set(numberOf(listener), listener);
    return () => void this.#take(listener);
  }

  /** Calls the listener of a command, if it has one. */
  onProposed(command: Command): void {
    const key = this.#listeners.size === 0 ? undefined : requestKeyOf(command);
    if (key !== undefined && "session" in key) this.#take(key)?.callback();
  }

  #take(key: SessionRef): Listener | undefined {
    const listener = this.#listeners.get(numberOf(key));
    const isSame = listener?.session === key.session && listener.sequence === key.sequence;
    return isSame ? this.#listeners.take(numberOf(key)) : undefined;
  }
}

/** Returns a small integer, which is consecutive for the writes of a session. */
function numberOf({ session, sequence }: SessionRef): number {
  return session % 2 ** 12 * 2 ** 18 + sequence % 2 ** 18;
}

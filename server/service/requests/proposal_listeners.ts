// Tells a node's own program when the replica takes one of its writes.

import { PendingMap } from "@raftkv/core";
import { type Command, requestKeyOf, type SessionRef } from "@raftkv/core/kv";

/**
 * Calls back when the replica takes a write of a session. A write that begins after that follows it in the
 * log, unless the first is retried. A session has one listener at a time.
 *
 * @returns A function that removes the listener. The caller must call it in any case.
 */
export type WhenProposed = (write: SessionRef, callback: () => void) => () => void;

interface Listener {
  readonly sequence: number;
  readonly callback: () => void;
}

/** The listeners of one node, by session. */
export class ProposalListeners {
  readonly #listeners = new PendingMap<number, Listener>();

  readonly add: WhenProposed = ({ session, sequence }, callback) => {
    this.#listeners.set(session, { sequence, callback });
    return () => void this.#take({ session, sequence });
  };

  /** Calls the listener of a command, if it has one. */
  onProposed(command: Command): void {
    const key = this.#listeners.size === 0 ? undefined : requestKeyOf(command);
    if (key !== undefined && "session" in key) this.#take(key)?.callback();
  }

  #take({ session, sequence }: SessionRef): Listener | undefined {
    const isSame = this.#listeners.get(session)?.sequence === sequence;
    return isSame ? this.#listeners.take(session) : undefined;
  }
}

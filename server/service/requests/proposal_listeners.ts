// Tells the program that embeds a node when one of its writes has been handed to the replica.

import { PendingMap } from "@raftkv/core";
import { type Command, requestKeyOf, type SessionRef } from "@raftkv/core/kv";

/**
 * Registers a callback for when a write of a session is handed to the replica. A write that begins
 * after that follows it in the log, unless the first is retried. A session has one listener at a time.
 *
 * @returns A function that removes the listener. The caller must call it in any case.
 */
export type AddSessionProposalWaiter = (write: SessionRef, callback: () => void) => () => void;

interface Listener {
  readonly sequence: number;
  readonly callback: () => void;
}

/** The callbacks that wait for a write to be handed to the replica, by session. */
export class SessionProposalWaiters {
  readonly #listeners = new PendingMap<number, Listener>();

  readonly add: AddSessionProposalWaiter = ({ session, sequence }, callback) => {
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

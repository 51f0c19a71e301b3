// The session of this client's writes. Each write has a sequence number. If the server sees a
// number again, it responds with the first result instead of applying the write twice.

import type { RequestScope } from "../time/request_scope.ts";

/**
 * How many sequence numbers may be in use, counted from the oldest write without a response. The
 * server keeps only this many responses, so an older write could not be retried safely.
 */
export const SESSION_WINDOW: number = 64;
/**
 * The limit on the total length of concurrent writes, in characters. A longer write is sent alone.
 * More would delay the leader's heartbeats on the connections between the nodes.
 */
export const IN_FLIGHT_WRITE_LENGTH_MAX: number = 4_000_000;

/**
 * The sequence number that was assigned to a write. Release it when the write has ended or was aborted.
 */
export interface SessionSequence {
  /** The id of the session that the number belongs to. */
  readonly session: string;
  readonly sequence: number;
  /** The value of the `Idempotency-Key` header. */
  readonly idempotencyKey: string;
  /** Frees the sequence number's slot for another write. */
  release(): void;
}

interface OpenSession {
  readonly id: string;
  nextSequence: number;
  /** The sequence numbers of the writes in flight, in ascending order. */
  readonly pending: Set<number>;
  /** The total length of the writes in flight, in characters. */
  length: number;
}

/**
 * A write that waits for a sequence number. `admit` gets the number, or null if the session was
 * dropped.
 */
interface Waiter {
  readonly length: number;
  readonly admit: (sequence: SessionSequence | null) => void;
}

/** Assigns the sequence numbers of one session, which the first write opens. */
export class WriteSession {
  #current: OpenSession | null = null;
  #opening: Promise<void> | null = null;
  readonly #waiters: Waiter[] = [];

  /**
   * Waits for a sequence number, and opens a session first if there is none. Concurrent writes
   * share one opening; if it fails for the write that started it, the next one tries within its own
   * time.
   *
   * @param open Asks the server for a session; its error is thrown to this caller.
   * @param length The length of the write in characters.
   * @returns Null if the caller's time is over.
   * @throws The caller's reason if the caller aborts the request.
   */
  async take(
    scope: RequestScope,
    open: () => Promise<string>,
    length = 0,
  ): Promise<SessionSequence | null> {
    while (scope.remainingMs > 0) {
      const session = this.#current;
      if (!session) {
        await this.#open(scope, open);
      } else if (this.#waiters.length === 0 && mayAdmitWrite(session, length)) {
        return this.#sequenceOf(session, length);
      } else {
        const sequence = await this.#waitForSequence(scope, length);
        if (sequence) return sequence;
      }
    }
    return null;
  }

  /**
   * Drops a session that the server no longer knows, or that may have expired. Does nothing if
   * there is a newer one.
   */
  forget(session: string): void {
    if (this.#current?.id !== session) return;
    this.#current = null;
    for (const { admit } of this.#waiters.splice(0)) admit(null);
  }

  /** Makes the next write open a new session. Writes that are in flight stay in the old one. */
  leave(): void {
    if (this.#current) this.forget(this.#current.id);
  }

  async #open(scope: RequestScope, open: () => Promise<string>): Promise<void> {
    const underWay = this.#opening;
    if (underWay) {
      await scope.waitFor(underWay, scope.remainingMs);
      return;
    }
    const opening = this.#begin(open);
    this.#opening = opening.catch(() => {});
    try {
      await opening;
    } finally {
      this.#opening = null;
    }
  }

  async #begin(open: () => Promise<string>): Promise<void> {
    const id = await open();
    this.#current = { id, nextSequence: 1, pending: new Set(), length: 0 };
  }

  async #waitForSequence(scope: RequestScope, length: number): Promise<SessionSequence | null> {
    const granted: { sequence: SessionSequence | null } = { sequence: null };
    try {
      await scope.limit(scope.remainingMs, (signal) =>
        new Promise<void>((resolve) => {
          const admit = (sequence: SessionSequence | null) => {
            granted.sequence = sequence;
            resolve();
          };
          const waiter = { length, admit };
          this.#waiters.push(waiter);
          signal.addEventListener("abort", () => {
            const index = this.#waiters.indexOf(waiter);
            if (index >= 0) this.#waiters.splice(index, 1);
            resolve();
            // Shorter writes after this one may fit now.
            if (this.#current) this.#admit(this.#current);
          }, { once: true });
        }));
    } catch (error) {
      // The number was assigned while the caller aborted: pass it on.
      granted.sequence?.release();
      throw error;
    }
    return granted.sequence;
  }

  #sequenceOf(session: OpenSession, length: number): SessionSequence {
    const sequence = session.nextSequence;
    session.nextSequence += 1;
    session.pending.add(sequence);
    session.length += length;
    return {
      session: session.id,
      sequence,
      idempotencyKey: `${session.id}/${sequence}`,
      release: () => {
        if (session.pending.delete(sequence)) session.length -= length;
        if (session === this.#current) this.#admit(session);
      },
    };
  }

  #admit(session: OpenSession): void {
    for (let [first] = this.#waiters; first; [first] = this.#waiters) {
      if (!mayAdmitWrite(session, first.length)) return;
      this.#waiters.shift();
      first.admit(this.#sequenceOf(session, first.length));
    }
  }
}

function mayAdmitWrite(session: OpenSession, length: number): boolean {
  const [oldest = session.nextSequence] = session.pending;
  const fits = session.pending.size === 0 || session.length + length <= IN_FLIGHT_WRITE_LENGTH_MAX;
  return fits && session.nextSequence - oldest < SESSION_WINDOW;
}

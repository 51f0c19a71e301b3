// A pool of client sessions (thesis §6.3). The node uses them to give sequence numbers to the
// writes of clients that have no request ids, so that its own retries are applied only once.

import { LIMITS } from "@raftkv/core";
import { ApiError } from "@raftkv/core/api";
import type { SessionRef } from "@raftkv/core/kv";
import { SessionIdleTracker } from "@raftkv/core/session-use";
import type { Clock } from "../host/host.ts";

interface Session {
  readonly use: SessionIdleTracker;
  lastSequence: number;
  /** The sequence numbers in use, oldest first. */
  readonly pending: Set<number>;
}

/**
 * Hands out pairs of session and sequence number. A session remembers only its latest results, so
 * the pool hands out no number that would displace the result of one that is not released yet.
 */
export class SessionPool {
  readonly #open: () => Promise<number>;
  readonly #clock: Clock;
  readonly #sessions = new Map<number, Session>();
  #opening: Promise<unknown> | null = null;

  /** @param open Opens a session in the store, and returns its id. */
  constructor(open: () => Promise<number>, clock: Clock) {
    this.#clock = clock;
    this.#open = open;
  }

  /**
   * Returns an unused sequence number and its session. If no session has capacity for one, it opens
   * a new session, and throws if that fails.
   *
   * @param waitMsMax The longest wait for a new session. A session that opens later serves the next
   *   call.
   */
  async acquire(waitMsMax?: number): Promise<SessionRef> {
    for (const [id, { use }] of this.#sessions) if (use.isStale) this.#sessions.delete(id);
    for (;;) {
      for (const [id, session] of this.#sessions) {
        const sequence = session.lastSequence + 1;
        const [oldest = sequence] = session.pending;
        if (sequence - oldest >= LIMITS.sessionAnswersMax) continue;
        session.pending.add(session.lastSequence = sequence);
        return { session: id, sequence };
      }
      this.#opening ??= this.#open()
        .then((id) => {
          const use = new SessionIdleTracker(this.#clock);
          this.#sessions.set(id, { use, lastSequence: 0, pending: new Set() });
        })
        .finally(() => this.#opening = null);
      await (waitMsMax === undefined ? this.#opening : this.#within(waitMsMax, this.#opening));
    }
  }

  async #within(waitMsMax: number, opening: Promise<unknown>): Promise<void> {
    const { promise: expiry, reject } = Promise.withResolvers<never>();
    const timer = this.#clock.setTimer(waitMsMax, () => reject(new ApiError("timeout")));
    await Promise.race([opening, expiry]).finally(() => timer.cancel());
  }

  /** Notes that the store has applied a write of a session. */
  onApplied({ session }: SessionRef): void {
    this.#sessions.get(session)?.use.confirm();
  }

  /** Releases a sequence number whose write will not be proposed again. */
  release({ session, sequence }: SessionRef): void {
    this.#sessions.get(session)?.pending.delete(sequence);
  }

  /** Forgets a session that the store refuses. */
  discard({ session }: SessionRef): void {
    this.#sessions.delete(session);
  }
}

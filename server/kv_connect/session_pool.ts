// The sessions in which a node numbers the writes of clients that have no request ids (thesis §6.3).

import { LIMITS } from "@raftkv/core";
import type { SessionRef } from "@raftkv/core/kv";
import { SessionUse } from "@raftkv/core/session-use/internal";
import type { Clock } from "../host/host.ts";

interface Session {
  readonly use: SessionUse;
  lastSequence: number;
  /** The sequences in use, oldest first. */
  readonly pending: Set<number>;
}

/** Hands out sequences whose results the store keeps until they are released. */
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

  /** Returns an unused sequence. Opens a session if no other has room, and throws if that fails. */
  async acquire(): Promise<SessionRef> {
    for (const [id, { use }] of this.#sessions) if (use.isStale) this.#sessions.delete(id);
    for (;;) {
      for (const [id, session] of this.#sessions) {
        const sequence = session.lastSequence + 1;
        const [oldest = sequence] = session.pending;
        if (sequence - oldest >= LIMITS.sessionAnswersMax) continue;
        session.pending.add(session.lastSequence = sequence);
        return { session: id, sequence };
      }
      await (this.#opening ??= this.#open()
        .then((id) => {
          const use = new SessionUse(this.#clock);
          this.#sessions.set(id, { use, lastSequence: 0, pending: new Set() });
        })
        .finally(() => this.#opening = null));
    }
  }

  /** Notes that the store has applied a write of a session. */
  onApplied({ session }: SessionRef): void {
    this.#sessions.get(session)?.use.confirm();
  }

  /** Takes back a sequence that will not be proposed again. */
  release({ session, sequence }: SessionRef): void {
    this.#sessions.get(session)?.pending.delete(sequence);
  }

  /** Forgets a session that the store refuses. */
  discard({ session }: SessionRef): void {
    this.#sessions.delete(session);
  }
}

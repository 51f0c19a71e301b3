// The sessions in which a node numbers the writes of clients that have no request ids (thesis §6.3).

import { LIMITS } from "@raftkv/core";
import type { SessionRef } from "@raftkv/core/kv";

interface Session {
  lastSequence: number;
  /** The sequences in use, oldest first. */
  readonly pending: Set<number>;
}

/** Hands out sequences whose results the store keeps until they are released. */
export class SessionPool {
  readonly #open: () => Promise<number>;
  readonly #sessions = new Map<number, Session>();
  #opening: Promise<unknown> | null = null;

  /** @param open Opens a session in the store, and returns its id. */
  constructor(open: () => Promise<number>) {
    this.#open = open;
  }

  /** Returns an unused sequence. Opens a session if no other has room, and throws if that fails. */
  async acquire(): Promise<SessionRef> {
    for (;;) {
      for (const [id, session] of this.#sessions) {
        const sequence = session.lastSequence + 1;
        const [oldest = sequence] = session.pending;
        if (sequence - oldest >= LIMITS.sessionAnswersMax) continue;
        session.pending.add(session.lastSequence = sequence);
        return { session: id, sequence };
      }
      await (this.#opening ??= this.#open()
        .then((id) => this.#sessions.set(id, { lastSequence: 0, pending: new Set() }))
        .finally(() => this.#opening = null));
    }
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

// The reads of a leader that wait until a quorum has confirmed its leadership (thesis §6.4).

import type { LogIndex, ReadRound } from "../ids.ts";
import type { ReadIndex } from "../message.ts";

/** A read that is safe once the state machine has applied `index`. */
export interface ReadState<Token> extends ReadIndex {
  /** The value by which the caller of `RaftNode.read` recognizes the read. */
  readonly token: Token;
}

interface ReadConfirmationRound<Token> {
  readonly round: ReadRound;
  readonly index: LogIndex;
  readonly tokens: readonly Token[];
}

/**
 * The unconfirmed reads of a leader in one term. All waiting reads share the next round of
 * heartbeats.
 */
export class PendingReads<Token> {
  #waiting: Token[] = [];
  #current: ReadConfirmationRound<Token> | null = null;
  #last = 0;

  /** The round that followers must acknowledge; 0 if there is none. */
  get round(): ReadRound {
    return this.#current?.round ?? 0 as ReadRound;
  }

  /** Whether reads wait for the next round. */
  get hasWaiting(): boolean {
    return this.#waiting.length > 0;
  }

  /** Whether a round has started and a quorum has not acknowledged it yet. */
  get isOpen(): boolean {
    return this.#current !== null;
  }

  /**
   * Adds a read to the next round. It cannot join the current one, whose responses may have been
   * sent before the read arrived.
   */
  add(token: Token): void {
    this.#waiting.push(token);
  }

  /**
   * Starts a round for all waiting reads. `index` is the current commit index, which they must wait
   * for.
   */
  startRound(index: LogIndex): void {
    this.#current = { round: ++this.#last as ReadRound, index, tokens: this.#waiting };
    this.#waiting = [];
  }

  /** Ends the round, which a quorum has acknowledged, and returns its reads. */
  endRound(): ReadState<Token>[] {
    const current = this.#current;
    this.#current = null;
    return current?.tokens.map((token) => ({ token, index: current.index, proof: "quorum" })) ?? [];
  }

  /** Returns all fields as plain data. */
  toJSON(): object {
    return { waiting: this.#waiting, current: this.#current, last: this.#last };
  }

  /** Removes and returns all reads, because the leadership has ended. */
  abandon(): readonly Token[] {
    const all = [...(this.#current?.tokens ?? []), ...this.#waiting];
    this.#current = null;
    this.#waiting = [];
    return all;
  }
}

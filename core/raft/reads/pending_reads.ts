// The reads of a leader that wait until a quorum has confirmed its leadership (thesis §6.4).

import type { LogIndex, ReadRound } from "../ids.ts";
import type { ReadIndex } from "../message.ts";

/** A read that is safe once the state machine has applied `index`. */
export interface ReadState<Token> extends ReadIndex {
  /** The host's name for the read. */
  readonly token: Token;
}

interface Round<Token> {
  readonly round: ReadRound;
  readonly index: LogIndex;
  readonly tokens: readonly Token[];
}

/** The reads of one leadership. All that wait share the next round of heartbeats. */
export class PendingReads<Token> {
  #waiting: Token[] = [];
  #current: Round<Token> | null = null;
  #last = 0;

  /** The round that followers must acknowledge; 0 if there is none. */
  get round(): ReadRound {
    return this.#current?.round ?? 0 as ReadRound;
  }

  /** Whether reads wait for the next round. */
  get hasWaiting(): boolean {
    return this.#waiting.length > 0;
  }

  /** Whether a round is unconfirmed. */
  get isOpen(): boolean {
    return this.#current !== null;
  }

  /** Adds a read to the next round: responses to the current one may be older than the read. */
  add(token: Token): void {
    this.#waiting.push(token);
  }

  /** Starts a round for all waiting reads, which are safe at the commit index, `index`. */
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

// Keeps a leader from appending commands for which the state has no memory.

import { PendingMap } from "../pending_map.ts";
import { INDEX_ZERO, type LogIndex, type Term } from "../raft/ids.ts";
import type { Reporting } from "./options.ts";
import type { Admission, StateMachine } from "./state_machine.ts";

/** The quota of a replica, and the memory that its appended commands will take. */
export class MemoryGate {
  readonly #machine: StateMachine<unknown>;
  readonly #own: Pick<Reporting, "quotaBytes">;
  #term: Term | null = null;
  #appliedIndex: LogIndex = INDEX_ZERO;
  /** The last entry that the log had when this node began to lead. */
  #inheritedIndex: LogIndex = INDEX_ZERO;
  /** The growth of each command of a client that this leader has appended and not applied. */
  readonly #pending = new PendingMap<LogIndex, { readonly growthBytes: number }>();
  #pendingBytes = 0;

  /** @param own The quota of this node, which may change. */
  constructor(machine: StateMachine<unknown>, own: Pick<Reporting, "quotaBytes"> = {}) {
    this.#machine = machine;
    this.#own = own;
  }

  /** The smallest quota of this node and of those in the state, or infinity. */
  get quotaBytes(): number {
    return Math.min(this.#own.quotaBytes || Infinity, this.#machine.quotaBytes ?? Infinity);
  }

  /** Notes that this node leads. */
  onLeading({ term, lastIndex }: { readonly term: Term; readonly lastIndex: LogIndex }): void {
    if (term === this.#term) return;
    this.#term = term;
    this.#inheritedIndex = lastIndex;
    for (const [index] of this.#pending.entries()) this.#pending.take(index);
    this.#pendingBytes = 0;
  }

  /** Decides about the next command of a client. */
  admit(payload: Uint8Array): Admission {
    const { quotaBytes } = this;
    if (quotaBytes === Infinity || this.#machine.admit === undefined) return 0;
    // The entries of earlier leaders have no reservation, and one may be a copy of this command.
    if (this.#appliedIndex < this.#inheritedIndex) return "wait";
    return this.#machine.admit(payload, { quotaBytes, pendingBytes: this.#pendingBytes });
  }

  /** Reserves memory for an admitted command. */
  onAppended(index: LogIndex, growthBytes: number): void {
    if (growthBytes === 0) return;
    this.#pending.set(index, { growthBytes });
    this.#pendingBytes += growthBytes;
  }

  /** Ends the reservation of an entry, which now counts in the state. */
  onApplied(index: LogIndex): void {
    this.#appliedIndex = index;
    this.#pendingBytes -= this.#pending.take(index)?.growthBytes ?? 0;
  }
}

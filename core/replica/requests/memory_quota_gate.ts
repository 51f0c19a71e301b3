// Keeps a leader from appending commands that would exceed the memory quota.

import { PendingMap } from "../../pending_map.ts";
import { INDEX_ZERO, type LogIndex, type Term } from "../../raft/ids.ts";
import type { Reporting } from "../options.ts";
import type { Admission, StateMachine } from "../state_machine.ts";

/**
 * Admits commands against the memory quota, and reserves memory for those that are appended but not
 * applied.
 */
export class MemoryQuotaGate {
  readonly #machine: StateMachine<unknown>;
  readonly #own: Pick<Reporting, "quotaBytes">;
  #term: Term | null = null;
  #appliedIndex: LogIndex = INDEX_ZERO;
  /** The last entry that the log had when this node began to lead. */
  #inheritedIndex: LogIndex = INDEX_ZERO;
  /** The bytes reserved for each client command that this leader has appended but not applied. */
  readonly #pending = new PendingMap<
    LogIndex,
    { readonly growthBytes: number; readonly payloadBytes: number }
  >();
  #pendingBytes = 0;
  #pendingPayloadBytes = 0;

  /** @param own This node's memory quota. It is read at each use, since it may change. */
  constructor(machine: StateMachine<unknown>, own: Pick<Reporting, "quotaBytes"> = {}) {
    this.#machine = machine;
    this.#own = own;
  }

  /** The smallest of this node's quota and the members' quotas recorded in the state, or infinity. */
  get quotaBytes(): number {
    return Math.min(this.#own.quotaBytes || Infinity, this.#machine.quotaBytes ?? Infinity);
  }

  /** Called while this node leads. Drops all reservations when a new term begins. */
  onLeading({ term, lastIndex }: { readonly term: Term; readonly lastIndex: LogIndex }): void {
    if (term === this.#term) return;
    this.#term = term;
    this.#inheritedIndex = lastIndex;
    for (const [index] of this.#pending.entries()) this.#pending.take(index);
    this.#pendingBytes = 0;
    this.#pendingPayloadBytes = 0;
  }

  /** Decides whether a client's command is admitted, must wait, or is refused for lack of memory. */
  admit(payload: Uint8Array): Admission {
    const { quotaBytes } = this;
    if (quotaBytes === Infinity || this.#machine.admit === undefined) return 0;
    // The entries of earlier leaders have no reservation, and one may be a copy of this command.
    if (this.#appliedIndex < this.#inheritedIndex) return "wait";
    return this.#machine.admit(payload, {
      quotaBytes,
      pendingBytes: this.#pendingBytes,
      pendingPayloadBytes: this.#pendingPayloadBytes,
    });
  }

  /** Reserves memory for an admitted command. */
  onAppended(index: LogIndex, growthBytes: number, payloadBytes: number): void {
    if (growthBytes === 0) return;
    this.#pending.set(index, { growthBytes, payloadBytes });
    this.#pendingPayloadBytes += payloadBytes;
    this.#pendingBytes += growthBytes;
  }

  /** Ends the reservation of an entry, which now counts in the state. */
  onApplied(index: LogIndex): void {
    this.#appliedIndex = index;
    const reserved = this.#pending.take(index);
    this.#pendingBytes -= reserved?.growthBytes ?? 0;
    this.#pendingPayloadBytes -= reserved?.payloadBytes ?? 0;
  }
}

// Finds the writes in the queue that are copies of each other: retries or hedged attempts of one
// request. If two copies are pending at the leader together, it appends only one. So the queue
// proposes them together.

import type { CommandCopies } from "@raftkv/core/replica";

interface DuplicateWriteGroup<Write> {
  readonly hash: number;
  readonly payload: Uint8Array;
  readonly waiting: Set<Write>;
  readonly underWay: Set<Write>;
}

/**
 * Groups the writes that are copies of one request (retries or hedged attempts), from their arrival
 * until they end. Only writes with a request key are tracked.
 */
export class DuplicateWriteGroups<Write extends { readonly payload: Uint8Array }> {
  readonly #copies: Pick<CommandCopies<unknown>, "hashOf" | "isCopy">;
  readonly #byHash = new Map<number, DuplicateWriteGroup<Write>>();
  readonly #byWrite = new Map<Write, DuplicateWriteGroup<Write>>();

  constructor(copies: Pick<CommandCopies<unknown>, "hashOf" | "isCopy">) {
    this.#copies = copies;
  }

  /**
   * Adds a waiting write to the group of its copies. If its hash collides with that of a different
   * request, it joins no group.
   */
  add(write: Write): void {
    const { payload } = write;
    const hash = this.#copies.hashOf(payload);
    if (hash === null) return;
    const known = this.#byHash.get(hash);
    if (known !== undefined && !this.#copies.isCopy(payload, known.payload)) return;
    const group = known ?? { hash, payload, waiting: new Set(), underWay: new Set() };
    group.waiting.add(write);
    this.#byHash.set(hash, group);
    this.#byWrite.set(write, group);
  }

  /** Whether a copy of this waiting write has already been proposed and has not ended. */
  isUnderWay(write: Write): boolean {
    return (this.#byWrite.get(write)?.underWay.size ?? 0) > 0;
  }

  /**
   * Records that a write is being proposed. If no other copy of it is in flight, returns the copies
   * that still wait, so that they can be proposed with it.
   */
  onProposed(write: Write): readonly Write[] {
    const group = this.#byWrite.get(write);
    if (group === undefined) return [];
    group.waiting.delete(write);
    group.underWay.add(write);
    return group.underWay.size === 1 ? [...group.waiting] : [];
  }

  /** Removes a write that has ended. */
  delete(write: Write): void {
    const group = this.#byWrite.get(write);
    if (group === undefined) return;
    this.#byWrite.delete(write);
    group.waiting.delete(write);
    group.underWay.delete(write);
    if (group.waiting.size + group.underWay.size === 0) this.#byHash.delete(group.hash);
  }
}

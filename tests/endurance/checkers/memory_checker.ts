// The checker of memory: a node stays within the rule of `docs/sizing.md`.

import { assert } from "@std/assert";
import { residentBytesMaxOf } from "@raftkv/server/memory";

const MIB = 2 ** 20;

/** The quota of the nodes, so small that history and kept replies soon reach their shares of it. */
export const QUOTA_BYTES: number = 128 * MIB;

/** The largest process and the largest store so far: a process returns its memory late. */
export class MemoryChecker {
  #residentBytes = 0;
  #storeBytes = 0;

  /** Notes the resident memory of a node. */
  onResident(bytes: number): void {
    this.#residentBytes = Math.max(this.#residentBytes, bytes);
  }

  /** Notes the size of the store. One above the quota earns no more memory. */
  onStore(bytes: number): void {
    this.#storeBytes = Math.max(this.#storeBytes, Math.min(bytes, QUOTA_BYTES));
  }

  /** Throws if a node was above the bound, or none was measured. */
  check(): void {
    assert(this.#residentBytes > 0, "No node was measured");
    assert(this.#residentBytes <= this.#boundBytes, `A node was above its bound: ${this}`);
  }

  toString(): string {
    const [resident, bound, store] = [this.#residentBytes, this.#boundBytes, this.#storeBytes]
      .map((bytes) => Math.round(bytes / MIB));
    return `peak memory ${resident} of ${bound} MiB for a store of ${store} MiB`;
  }

  get #boundBytes(): number {
    return residentBytesMaxOf(this.#storeBytes);
  }
}

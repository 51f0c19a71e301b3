/**
 * The judge of memory: a node stays within the sizing rule of `docs/deployment.md`.
 *
 * @module
 */

import { assert } from "@std/assert";

const MIB = 2 ** 20;

/** The quota of the nodes. The default would allow most of the machine, and so prove nothing. */
export const QUOTA_BYTES: number = 128 * MIB;
/** The manual's bound of resident memory. */
export const BOUND_BYTES: number = 256 * MIB + 4 * QUOTA_BYTES;

/** The most memory that any node has used. */
export class MemoryJudge {
  #peakBytes = 0;

  /** Notes the memory of a node; throws if it is above the bound. */
  onSample(residentBytes: number): void {
    this.#peakBytes = Math.max(this.#peakBytes, residentBytes);
    assert(residentBytes <= BOUND_BYTES, `A node is above its bound: ${this}`);
  }

  /** Throws if no node was ever measured. */
  onEnd(): void {
    assert(this.#peakBytes > 0, "No node was measured");
  }

  toString(): string {
    return `peak memory ${Math.round(this.#peakBytes / MIB)} of ${BOUND_BYTES / MIB} MiB`;
  }
}

// The faults of a node's scratch file alone, while the rest of its disk works.

import type { Prng } from "./prng.ts";

/**
 * A fault of the scratch file. `damaged` flips a bit in what is read, `unreadable` and `unwritable`
 * cause I/O errors, and `hung` lets no operation end. `share` is the fraction of operations that it hits.
 */
export interface ScratchFault {
  readonly kind: "damaged" | "unreadable" | "unwritable" | "hung";
  readonly share: number;
}

/** Chooses a fault. */
export function drawScratchFault(prng: Prng): ScratchFault {
  const kind = prng.pick(["damaged", "damaged", "unreadable", "unwritable", "hung"] as const)!;
  return { kind, share: prng.pick([0.1, 1])! };
}

/**
 * The clocks and the randomness of the machine, which a replica receives as arguments.
 *
 * @module
 */

import { type Instant, pcg32, type Random } from "@raftkv/core";

const { timeOrigin } = performance;

/**
 * Reads the clocks. The timestamps of entries advance with the monotonic one: a change of the system's
 * time must not end leases early or extend them.
 */
export function now(): Instant {
  const monotonicMs = performance.now();
  return { monotonicMs, wallMs: Math.round(timeOrigin + monotonicMs), systemMs: Date.now() };
}

/** Takes the seed from the system, so that nodes draw different election timeouts. */
export function systemRandom(): Random {
  const [seed = 0n] = crypto.getRandomValues(new BigUint64Array(1));
  return pcg32(seed);
}

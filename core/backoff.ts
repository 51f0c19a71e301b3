/**
 * Exponential backoff.
 *
 * @module
 */

/** The limits of a delay that doubles with each failure. */
export interface BackoffLimits {
  /** The delay before the first retry, in milliseconds. */
  readonly delayMsBase: number;
  /** The longest delay, in milliseconds. */
  readonly delayMsMax: number;
}

/** Returns the delay after a number of earlier retries, in milliseconds and without jitter. */
export function backoffDelayMs(
  { delayMsBase, delayMsMax }: BackoffLimits,
  retries: number,
): number {
  return Math.min(delayMsMax, delayMsBase * 2 ** retries);
}

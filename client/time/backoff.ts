// The pauses between tries.

/** The upper bound of the first retry delay. The bound doubles with each attempt. */
const BACKOFF_BASE_MS = 25;
/** The cap on the doubling upper bound of a retry delay. */
const BACKOFF_MAX_MS = 1_000;

/**
 * The upper bound of the first delay before a node is dialed again. The bound doubles with each
 * failure.
 */
const REDIAL_MS_FIRST = 500;
/** The cap on the delay before a node is dialed again. */
const REDIAL_MS_MAX = 30_000;

/**
 * Returns the delay before a node is dialed again: exponential backoff, randomly reduced by up to half.
 */
export function redialDelayMs(failures: number, random: number): number {
  return (1 - random / 2) * Math.min(REDIAL_MS_MAX, REDIAL_MS_FIRST * 2 ** (failures - 1));
}

/**
 * Returns a retry delay: exponential backoff with full jitter, so that the retries of clients
 * spread out.
 */
export function backoffMs(attempts: number, random: number): number {
  return random * Math.min(BACKOFF_MAX_MS, BACKOFF_BASE_MS * 2 ** (attempts - 1));
}

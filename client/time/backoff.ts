// The pauses between tries.

/** The bound of the first retry delay, which doubles with each attempt. */
const BACKOFF_BASE_MS = 25;
/** The greatest bound of a retry delay. */
const BACKOFF_MAX_MS = 1_000;

/** The first bound of the delay before a node is dialed again, which doubles with each failure. */
const REDIAL_MS_FIRST = 500;
/** The greatest bound of that delay. */
const REDIAL_MS_MAX = 30_000;

/** Returns the time before a node is dialed again: between half of a bound that doubles, and all of it. */
export function redialDelayMs(failures: number, random: number): number {
  return (1 - random / 2) * Math.min(REDIAL_MS_MAX, REDIAL_MS_FIRST * 2 ** (failures - 1));
}

/** Returns a random delay up to a bound that doubles, so that retries of clients spread out. */
export function backoffMs(attempts: number, random: number): number {
  return random * Math.min(BACKOFF_MAX_MS, BACKOFF_BASE_MS * 2 ** (attempts - 1));
}

// The pauses between tries.

/** The bound of the first retry delay, which doubles with each attempt. */
const BACKOFF_BASE_MS = 25;
/** The greatest bound of a retry delay. */
const BACKOFF_MAX_MS = 1_000;

/** Returns a random delay up to a bound that doubles, so that retries of clients spread out. */
export function backoffMs(attempts: number, random: number): number {
  return random * Math.min(BACKOFF_MAX_MS, BACKOFF_BASE_MS * 2 ** (attempts - 1));
}

// The pauses between tries.

import { backoffDelayMs } from "@raftkv/core/backoff";

const RETRY_BACKOFF = { delayMsBase: 25, delayMsMax: 1_000 };
const REDIAL_BACKOFF = { delayMsBase: 500, delayMsMax: 30_000 };

/**
 * Returns the delay before a node is dialed again: exponential backoff, randomly reduced by up to half.
 */
export function redialDelayMs(failures: number, random: number): number {
  return (1 - random / 2) * backoffDelayMs(REDIAL_BACKOFF, failures - 1);
}

/**
 * Returns a retry delay: exponential backoff with full jitter, so that the retries of clients
 * spread out.
 */
export function backoffMs(attempts: number, random: number): number {
  return random * backoffDelayMs(RETRY_BACKOFF, attempts - 1);
}

/**
 * The time limit that all interfaces share.
 *
 * @module
 */

/** The default timeout of a request, in milliseconds. */
export const TIMEOUT_MS_DEFAULT = 5_000;

// The time limit that all interfaces share.

/** The default timeout of a request, in milliseconds. */
export const TIMEOUT_MS_DEFAULT = 5_000;

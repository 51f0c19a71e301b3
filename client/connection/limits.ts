// The time limits of connections, in milliseconds. None of them depends on a request's timeout.

/**
 * The idle time, without a request or watch, after which the client closes a socket that would keep
 * the process alive.
 */
export const REFERENCED_SOCKET_IDLE_MS_MAX = 500;

/**
 * The idle time after which a socket closes if it does not keep the process alive
 * (../runtime/idle_sockets.ts). A node keeps an idle HTTP connection for the same time.
 */
export const UNREFERENCED_SOCKET_IDLE_MS_MAX = 60_000;

/** The time after which a dial or a ping is slow. The client then also tries HTTP. */
export const SLOW_RESPONSE_THRESHOLD_MS = 1_000;

/**
 * The shortest time that the client waits for the response to a ping, before it tries HTTP in place
 * of a socket that was idle, or races the ping with a new dial.
 */
export const PING_WAIT_MS_MIN = 50;

/**
 * The transfer time to allow for each character of a frame, which corresponds to a link of 64 kbit/s.
 */
export const TRANSFER_MS_PER_CHARACTER = 1 / 8;

/**
 * The timeout of background requests, and the idle time of the client after which its dials are
 * aborted. It is also the interval at which a silent node is probed again, since `fetch` does not
 * tell a slow dial from a lost one.
 */
export const PROBE_TIMEOUT_MS = 3_000;

/** The time limit of a dial, as in gRPC. */
export const DIAL_MS_MAX = 20_000;

/**
 * The time after which a silent socket is given up. A WebSocket dial is given up after this time too,
 * if its node responds over HTTP. A socket that was idle for this long is pinged before its next use.
 */
export const SOCKET_SILENCE_MS_MAX = DIAL_MS_MAX / 2;

/**
 * The time after which a download that receives nothing fails. The client sends nothing on its
 * connection, so no reset tells it that the node's machine has lost its power.
 */
export const DOWNLOAD_SILENCE_MS_MAX = 30_000;

/**
 * Whether a dial or unattended HTTP request must be aborted: it is too old, or the client has been
 * idle for too long.
 */
export function isDialTooOldOrClientIdle(
  { ageMs, idleMs }: { readonly ageMs: number; readonly idleMs: number },
): boolean {
  // In an idle client, it would keep the process alive.
  return ageMs >= DIAL_MS_MAX || idleMs >= PROBE_TIMEOUT_MS;
}

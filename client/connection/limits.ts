// The time limits of connections, in milliseconds. None of them depends on a request's timeout.

/** The time without a request or watch after which a socket is closed if it would keep the process alive. */
export const IDLE_MS = 500;

/** The same for any other (../runtime/idle_sockets.ts). A node keeps an idle HTTP connection as long. */
export const KEEP_MS = 60_000;

/** The time after which a dial or a ping is slow. The client then also tries HTTP. */
export const SLOW_MS = 1_000;

/** The shortest time for which the check of a socket delays the use of another connection. */
export const CHECK_MS_MIN = 50;

/** The time that one character of a frame is allowed to take, which is that of a link of 64 kbit/s. */
export const CHARACTER_MS = 1 / 8;

/**
 * The time for which the client waits for a node that no request needs. A silent node is dialed again at
 * this interval, since `fetch` does not tell a slow dial from a lost one.
 */
export const PATIENCE_MS = 3_000;

/** The time limit of a dial, as in gRPC. */
export const DIAL_MS_MAX = 20_000;

/**
 * The time after which a silent socket is given up. So is a dial, if its node responds over HTTP. A socket
 * that was idle for as long is checked before its next use.
 */
export const SILENT_MS_MAX = DIAL_MS_MAX / 2;

/** Whether a dial of this age must end, in a client that has been idle for this time. */
export function hasOutstayed(
  { ageMs, idleMs }: { readonly ageMs: number; readonly idleMs: number },
): boolean {
  // It would keep an idle process alive.
  return ageMs >= DIAL_MS_MAX || idleMs >= PATIENCE_MS;
}

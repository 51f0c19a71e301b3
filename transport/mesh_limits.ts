// The timeouts and limits of a mesh.

import { invariant, LIMITS } from "@raftkv/core";
import type { BackoffLimits } from "@raftkv/core/backoff";

/** The timeouts and limits of a mesh. */
export interface MeshLimits extends BackoffLimits {
  /**
   * Longest time from dialing, or from an accepted socket, to the end of the handshake. Up to
   * about ten seconds of waiting for DNS do not count.
   */
  readonly handshakeMsMax: number;
  /** Most accepted sockets whose handshake has not ended. */
  readonly pendingHandshakesMax: number;
  /** Interval of the keepalive ticks of an open link, in milliseconds. */
  readonly keepaliveMs: number;
  /**
   * Most keepalive ticks in a row without received bytes, after which the link is considered dead.
   */
  readonly silentTicksMax: number;
  /** Keepalive ticks after which an open link counts as stable, and resets its backoff. */
  readonly stableTicks: number;
  /** Most bytes in the send buffer of a link, beyond which messages are dropped. */
  readonly sendBufferBytesMax: number;
  /** Longest time a socket may take to close, in milliseconds. */
  readonly closeMsMax: number;
}

/** The default limits, for Raft's default timeouts. */
export const MESH_LIMITS: MeshLimits = {
  delayMsBase: 50,
  // A peer that restarts must connect soon: until then it counts for no quorum.
  delayMsMax: 200,
  handshakeMsMax: 3_000,
  pendingHandshakesMax: 16,
  keepaliveMs: 500,
  silentTicksMax: 6,
  stableTicks: 10,
  // Enough for two of Raft's replication windows: a socket counts a write as buffered until all of
  // it is sent, and the leader refills the window meanwhile. If an append were dropped, a slow link
  // would carry all later ones only to have them rejected.
  sendBufferBytesMax: 20 * 1_048_576,
  closeMsMax: 1_000,
};

invariant(
  MESH_LIMITS.sendBufferBytesMax > LIMITS.messageBytesMax,
  "any message fits in an empty send buffer",
);

/**
 * Persistent WebSocket connections between the nodes of a cluster.
 *
 * {@linkcode openMesh} creates the transport of a node. The host's listener passes every socket
 * under {@linkcode PEER_PATH} to {@linkcode Mesh.acceptPeer}. PROTOCOL.md describes the messages.
 *
 * @module
 */

export type { Mesh } from "./mesh.ts";
export { type DialCertificates, dialWs, type MeshOptions, openMesh } from "./open_mesh.ts";
export type { LinkReport } from "./peer_link.ts";
export type { RosterExchange } from "./roster_exchange.ts";
export type { LinkPhase } from "./link_state.ts";
export { MESH_LIMITS, type MeshLimits } from "./mesh_limits.ts";
export type { BackoffLimits } from "./backoff.ts";
export { FRAME_BYTES_MAX } from "./frame.ts";
export {
  type DialPeer,
  PEER_PATH,
  type PeerSocket,
  type PeerSocketHandlers,
  peerSocketOf,
  type WebSocketLike,
} from "./peer_socket.ts";
export { systemTimers, type Timers } from "./timers.ts";

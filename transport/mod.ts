/**
 * Persistent WebSocket connections between the nodes of a cluster.
 *
 * {@linkcode openMesh} creates the transport of a node. The host's listener passes every socket
 * under {@linkcode PEER_PATH} to {@linkcode Mesh.acceptPeer}. PROTOCOL.md describes the messages.
 *
 * @module
 */

export { type Mesh, SocketMesh } from "./mesh.ts";
export {
  type DialCertificates,
  type DialHeadersAndCallbacks,
  dialWs,
  dialWsWithHeadersAndCallbacks,
  openMesh,
} from "./open_mesh.ts";
export { MESH_LIMITS } from "./mesh_limits.ts";
export { FRAME_BYTES_MAX } from "./frame.ts";
export {
  type DialPeer,
  PEER_PATH,
  type PeerSocket,
  peerSocketOf,
  peerSocketOfWs,
  type WebSocketLike,
} from "./peer_socket.ts";
export type { Timers } from "./timers.ts";
export { DNS_LOOKUP_MS_MAX, setDialTimer } from "./dial_timer.ts";
export type { DiscoveryRoundPlanner } from "./discovery_runner.ts";
export type { AuthenticatedDiscoveryMessage, DiscoveryMessage } from "./discovery_handshake.ts";
export { systemLookups, UnansweredLookupError } from "./lookup.ts";
export { LINK_ID_HEADER_NAMES, MovingSocket } from "./moving_socket.ts";
export { connectTcp, hasTls } from "./tcp.ts";
export { type Certificate, decodePemCertificates, parseCertificate } from "./tls/certificate.ts";
export { connectTls, unverifiedClientHandshake } from "./tls/connect.ts";
export { bareHostOfUrl } from "./tls/names.ts";
export { CA_AS_PEER_REASON, faultOfDates, isWithinValidity, type Role } from "./tls/path_rules.ts";
export { PathSearch } from "./tls/path_search.ts";
export { peerChainOf } from "./tls/peer_chain.ts";
export { loadSignatureLibraries, verifySignature } from "./tls/signature.ts";
export {
  CertificateVerifier,
  parseWellFormedCertificates,
  type PresentedCertificates,
  type TrustDecision,
} from "./tls/trust.ts";

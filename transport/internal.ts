/**
 * The parts of the transport that only other RaftKV packages need. These names may change in any
 * release.
 *
 * @module
 */

export { type DialTimerOptions, DNS_LOOKUP_MS_MAX, setDialTimer } from "./dial_timer.ts";
export type { DiscoveryRoundPlanner } from "./discovery_runner.ts";
export type {
  AuthenticatedDiscoveryMessage,
  DiscoveryHandler,
  DiscoveryMessage,
} from "./discovery_handshake.ts";
export { systemLookups, UnansweredLookupError } from "./lookup.ts";
export { SocketMesh } from "./mesh.ts";
export { LINK_ID_HEADER_NAMES, MovingSocket, type MovingSocketOptions } from "./moving_socket.ts";
export { type DialHeadersAndCallbacks, dialWsWithHeadersAndCallbacks } from "./open_mesh.ts";
export { peerSocketOfWs, type WsPackageWebSocket } from "./peer_socket.ts";
export { connectTcp, hasTls } from "./tcp.ts";
export { type Certificate, decodePemCertificates, parseCertificate } from "./tls/certificate.ts";
export { connectTls, type ConnectTlsOptions, unverifiedClientHandshake } from "./tls/connect.ts";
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

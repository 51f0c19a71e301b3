/**
 * The transport over any kind of sockets, for simulators and tests.
 *
 * @module
 */

export { type Mesh, type MeshOptions, openMeshOver } from "./mesh.ts";
export type { LinkReport } from "./peer_link.ts";
export type { RosterExchange } from "./roster_exchange.ts";
export type { LinkPhase } from "./link_state.ts";
export type { MeshLimits } from "./mesh_limits.ts";
export type { BackoffLimits } from "./backoff.ts";
export type { Timers } from "./timers.ts";
export {
  type DialPeer,
  IGNORE_EVENTS,
  type PeerSocket,
  type PeerSocketHandlers,
} from "./peer_socket.ts";
export {
  acceptHandshake,
  type AuthorizePeer,
  type Claim,
  dialHandshake,
  type ExpectedPeer,
  type Identity,
  PROTOCOL_VERSIONS,
  type VersionRange,
} from "./handshake.ts";
export type { Handshake, HandshakeIo, HandshakeResult } from "./handshake_session.ts";
export {
  encodeHandshake,
  HANDSHAKE_KINDS,
  type HandshakeFrame,
  type HandshakeKind,
  type ParsedHandshake,
  parseHandshake,
  type Refusal,
  REFUSALS,
} from "./handshake_frame.ts";
export {
  type PeerAuthenticator,
  peerAuthenticatorOf,
  type ProofRole,
  type Transcript,
} from "./proof.ts";

export {
  /** @deprecated Renamed to {@linkcode acceptHandshake}. */
  acceptHandshake as greetAsAcceptor,
  /** @deprecated Renamed to {@linkcode AuthorizePeer}. */
  type AuthorizePeer as Judge,
  /** @deprecated Renamed to {@linkcode dialHandshake}. */
  dialHandshake as greetAsDialer,
} from "./handshake.ts";
export {
  /** @deprecated Renamed to {@linkcode Handshake}. */
  type Handshake as Greeting,
  /** @deprecated Renamed to {@linkcode HandshakeIo}. */
  type HandshakeIo as GreetingHost,
  /** @deprecated Renamed to {@linkcode HandshakeResult}. */
  type HandshakeResult as GreetingOutcome,
} from "./handshake_session.ts";
export {
  /** @deprecated Renamed to {@linkcode IGNORE_EVENTS}. */
  IGNORE_EVENTS as DEAF,
} from "./peer_socket.ts";
export {
  /** @deprecated Renamed to {@linkcode PeerAuthenticator}. */
  type PeerAuthenticator as Prover,
  /** @deprecated Renamed to {@linkcode peerAuthenticatorOf}. */
  peerAuthenticatorOf as proverOf,
} from "./proof.ts";

/**
 * The transport over any kind of sockets, for simulators and tests.
 *
 * @module
 */

export { type Mesh, openMeshOver } from "./mesh.ts";
export {
  type DialPeer,
  IGNORE_EVENTS,
  type PeerSocket,
  type PeerSocketHandlers,
} from "./peer_socket.ts";
export { acceptHandshake, dialHandshake, type Identity, PROTOCOL_VERSIONS } from "./handshake.ts";
export type { Handshake, HandshakeIo, HandshakeResult } from "./handshake_session.ts";
export {
  encodeHandshake,
  type HandshakeFrame,
  parseHandshake,
  type Refusal,
} from "./handshake_frame.ts";
export { type PeerAuthenticator, peerAuthenticatorOf } from "./proof.ts";

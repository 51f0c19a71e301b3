// Plays an impostor: a process that connects to a node, or listens at the address of the node's
// peer, under a false identity. `impostor_faults.ts` chooses the identity and the message to send.
//
// The simulated network has no handshake. Each attempt therefore opens a production `Mesh` (the
// transport of one node) with the target's identity, and runs the real handshake over a fake
// socket. If that mesh accepts the impostor, the impostor's message reaches the simulated node.

import type { Member, NodeId } from "@raftkv/core/raft";
import { encodeMessageFrame } from "@raftkv/transport/frame";
import {
  acceptHandshake,
  dialHandshake,
  type DialPeer,
  encodeHandshake,
  type Handshake,
  type HandshakeFrame,
  type HandshakeIo,
  type HandshakeResult,
  type Identity,
  IGNORE_EVENTS,
  type Mesh,
  openMeshOver,
  parseHandshake,
  type PeerAuthenticator,
  peerAuthenticatorOf,
  type PeerSocket,
  type PeerSocketHandlers,
  PROTOCOL_VERSIONS,
  type Refusal,
} from "@raftkv/transport/links";

/** The node that an impostor tries to deceive. */
interface TargetNode {
  readonly id: NodeId;
  /** The id of the node's data directory. */
  readonly incarnation: string;
  /** The peers with which the node keeps connections. */
  readonly peers: readonly Member[];
  /** Gives the node an encoded message. */
  deliver(from: NodeId, bytes: Uint8Array): void;
  /** Tells the node that a link is up. */
  step(input: { kind: "peer_up"; peer: NodeId; incarnation?: string }): void;
}

/** The identity that an impostor claims in the handshake between peers. */
export interface ClaimedIdentity {
  /** The id of the cluster to which the impostor claims to belong. */
  readonly clusterId: string;
  /** The node id that the impostor claims. */
  readonly id: NodeId;
  /** The id of the data directory that the impostor claims to have. */
  readonly incarnation: string;
  /** Whether the impostor knows the cluster's secret, and can therefore authenticate. */
  readonly knowsSecret: boolean;
}

/** One attempt of an impostor to pass the handshake. */
interface ImpostorAttempt {
  /** The node that the impostor tries to deceive. */
  readonly target: TargetNode;
  readonly identity: ClaimedIdentity;
  /** The message that the impostor sends after the handshake, even if the node has refused it. */
  readonly message: Uint8Array;
  /** Called if the node refuses the impostor. The call comes before virtual time advances. */
  readonly onRefused: (refusal: Refusal) => void;
  /**
   * Called if the node accepts the impostor. Running `work` passes the link or message to the node.
   */
  readonly onAccepted: (work: () => void) => void;
}

/** The cluster id of the nodes of a simulated `Cluster`. */
export const CLUSTER_ID = "sim";

/**
 * The authenticator of an impostor that lacks the cluster's secret. It sends wrong proofs, and
 * accepts any proof from the node.
 */
const WRONG_PROOF_AUTHENTICATOR: PeerAuthenticator = {
  prove: () => Promise.resolve(new Uint8Array(32).fill(1)),
  verify: () => Promise.resolve(true),
};

/**
 * Connects the impostor to the target node. The handshake is addressed to `receiver`. If that is
 * not the target, the impostor plays a peer that has dialed the wrong address.
 */
export function connectAsPeer(attempt: ImpostorAttempt, receiver: NodeId): void {
  const { identity, target } = attempt;
  const socket = new SocketToImpostor();
  const mesh = openTargetMesh(attempt, () => new SocketToImpostor());
  mesh.setPeers(target.peers);
  mesh.acceptPeer(socket);
  const changes = { clusterId: identity.clusterId, to: receiver };
  runHandshake(attempt, { socket, changes }, (io) => {
    return dialHandshake(
      buildHandshakeIdentity(identity, identity.id),
      { id: target.id, incarnation: null },
      io,
    );
  });
}

/**
 * Makes the impostor listen at the address of `peer`, and lets the target node dial that address.
 */
export function listenAsPeer(attempt: ImpostorAttempt, peer: NodeId): void {
  const { identity, target } = attempt;
  const socket = new SocketToImpostor();
  const address = target.peers.find(({ id }) => id === peer)?.url;
  const mesh = openTargetMesh(attempt, (url) => {
    return address !== undefined && url.startsWith(address) ? socket : new SocketToImpostor();
  });
  mesh.setPeers(target.peers.filter(({ id }) => id === peer));
  const changes = { clusterId: identity.clusterId, from: identity.id };
  runHandshake(attempt, { socket, changes }, (io) => {
    return acceptHandshake(buildHandshakeIdentity(identity, peer), () => null, io);
  });
  socket.open();
}

/**
 * Runs the impostor's side of the handshake with the production code, but overwrites the fields in
 * `changes` in each frame that it sends. Afterwards it sends the message, whatever the outcome.
 */
function runHandshake(
  { message, onRefused }: ImpostorAttempt,
  { changes, socket }: {
    readonly socket: SocketToImpostor;
    readonly changes: Partial<HandshakeFrame>;
  },
  begin: (target: HandshakeIo) => Handshake,
): void {
  const onEnd = (outcome: HandshakeResult) => {
    if (outcome.kind === "refused_by_peer" && outcome.refusal !== null) onRefused(outcome.refusal);
    // Defer the message until the node has finished its side of the handshake too.
    queueMicrotask(() => socket.receive(encodeMessageFrame(message)));
  };
  const send = (bytes: Uint8Array) => {
    const parsed = parseHandshake(bytes);
    if (parsed.ok) socket.receive(encodeHandshake({ ...parsed.frame, ...changes }));
  };
  const handshake = begin({ send, onEnd });
  socket.onFrame = (bytes) => handshake.onFrame(bytes);
}

function buildHandshakeIdentity(
  { incarnation, knowsSecret }: ClaimedIdentity,
  nodeId: NodeId,
): Identity {
  const prover = knowsSecret ? peerAuthenticatorOf(undefined) : WRONG_PROOF_AUTHENTICATOR;
  const run = "5e".repeat(16);
  return { clusterId: CLUSTER_ID, nodeId, incarnation, run, versions: PROTOCOL_VERSIONS, prover };
}

/** Opens a production transport with the target node's identity, for one attempt. */
function openTargetMesh({ target, onAccepted }: ImpostorAttempt, dial: DialPeer): Mesh {
  return openMeshOver({
    clusterId: CLUSTER_ID,
    nodeId: target.id,
    incarnation: target.incarnation,
    events: {
      onMessage: (from, bytes) => onAccepted(() => target.deliver(from, bytes)),
      onPeerUp: (peer, incarnation) => {
        const known = incarnation === null ? {} : { incarnation };
        onAccepted(() => target.step({ kind: "peer_up", peer, ...known }));
      },
      // The node's link to the real peer is not affected when the impostor's connection closes.
      onPeerDown: () => {},
    },
    dial,
    random: () => 0,
    timers: { setTimer: () => () => {} },
  });
}

/** The node's end of a connection to an impostor. */
class SocketToImpostor implements PeerSocket {
  readonly bufferedBytes = 0;
  /** Receives each frame that the node sends to the impostor. */
  onFrame: (bytes: Uint8Array) => void = () => {};
  #handlers: PeerSocketHandlers = IGNORE_EVENTS;

  listen(handlers: PeerSocketHandlers): void {
    this.#handlers = handlers;
  }

  send(bytes: Uint8Array<ArrayBuffer>): void {
    queueMicrotask(() => this.onFrame(bytes));
  }

  close(): void {}

  terminate(): void {}

  open(): void {
    this.#handlers.onOpen();
  }

  receive(bytes: Uint8Array): void {
    this.#handlers.onMessage(bytes);
  }
}

// Impostors: they connect to a node's port, or listen at a peer's address, and are not that peer.
// The production code decides whether they are accepted: the node's own mesh, and the handshake.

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

/** Node to which an impostor connects. */
export interface TargetNode {
  readonly id: NodeId;
  /** The id of its data directory. */
  readonly incarnation: string;
  /** Peers to which it has links. */
  readonly peers: readonly Member[];
  /** Takes a message off a link. */
  deliver(from: NodeId, bytes: Uint8Array): void;
  /** Reports that a link is up. */
  step(input: { kind: "peer_up"; peer: NodeId; incarnation?: string }): void;
}

/** Identity that an impostor claims. */
export interface ClaimedIdentity {
  /** Cluster that it claims to belong to. */
  readonly clusterId: string;
  /** Its name. */
  readonly id: NodeId;
  /** Incarnation that it claims to have. */
  readonly incarnation: string;
  /** Whether it knows the cluster's secret. */
  readonly knowsSecret: boolean;
}

/** Attempt of an impostor. */
export interface ImpostorAttempt {
  /** Node to which it connects. */
  readonly target: TargetNode;
  /** The identity that it claims. */
  readonly identity: ClaimedIdentity;
  /** Message that it sends after the handshake, accepted or not. */
  readonly message: Uint8Array;
  /** It was turned away. Called in the same turn of the event loop, if at all. */
  readonly onRefused: (refusal: Refusal) => void;
  /** The impostor was accepted; `work` is the consequence for the node. */
  readonly onAccepted: (work: () => void) => void;
}

/** The cluster that simulated nodes belong to. */
export const CLUSTER_ID = "sim";

/** A proof made with another secret. */
const WRONG_PROOFS: PeerAuthenticator = {
  prove: () => Promise.resolve(new Uint8Array(32).fill(1)),
  verify: () => Promise.resolve(true),
};

/**
 * Connects to the node's port as a peer that looks for `receiver`, by mistake another than the
 * node.
 */
export function connectAsPeer(attempt: ImpostorAttempt, receiver: NodeId): void {
  const { identity, target } = attempt;
  const socket = new ImpostorSocket();
  const mesh = meshOf(attempt, () => new ImpostorSocket());
  mesh.setPeers(target.peers);
  mesh.acceptPeer(socket);
  const changes = { clusterId: identity.clusterId, to: receiver };
  runHandshake(attempt, { socket, changes }, (io) => {
    return dialHandshake(
      identityOf(identity, identity.id),
      { id: target.id, incarnation: null },
      io,
    );
  });
}

/** Sits at the address of the node's peer `peer`, which the node dials. */
export function listenAsPeer(attempt: ImpostorAttempt, peer: NodeId): void {
  const { identity, target } = attempt;
  const socket = new ImpostorSocket();
  const address = target.peers.find(({ id }) => id === peer)?.url;
  const mesh = meshOf(attempt, (url) => {
    return address !== undefined && url.startsWith(address) ? socket : new ImpostorSocket();
  });
  mesh.setPeers(target.peers.filter(({ id }) => id === peer));
  const changes = { clusterId: identity.clusterId, from: identity.id };
  runHandshake(attempt, { socket, changes }, (io) => {
    return acceptHandshake(identityOf(identity, peer), () => null, io);
  });
  socket.open();
}

/**
 * Runs the handshake correctly, except for the false identity. The node decides whether to go on.
 */
function runHandshake(
  { message, onRefused }: ImpostorAttempt,
  { changes, socket }: {
    readonly socket: ImpostorSocket;
    readonly changes: Partial<HandshakeFrame>;
  },
  begin: (target: HandshakeIo) => Handshake,
): void {
  const onEnd = (outcome: HandshakeResult) => {
    if (outcome.kind === "refused_by_peer" && outcome.refusal !== null) onRefused(outcome.refusal);
    // Not before the other side has ended the conversation, too.
    queueMicrotask(() => socket.receive(encodeMessageFrame(message)));
  };
  const send = (bytes: Uint8Array) => {
    const parsed = parseHandshake(bytes);
    if (parsed.ok) socket.receive(encodeHandshake({ ...parsed.frame, ...changes }));
  };
  const handshake = begin({ send, onEnd });
  socket.onFrame = (bytes) => handshake.onFrame(bytes);
}

function identityOf({ incarnation, knowsSecret }: ClaimedIdentity, nodeId: NodeId): Identity {
  const prover = knowsSecret ? peerAuthenticatorOf(undefined) : WRONG_PROOFS;
  const run = "5e".repeat(16);
  return { clusterId: CLUSTER_ID, nodeId, incarnation, run, versions: PROTOCOL_VERSIONS, prover };
}

/** Opens a mesh of the node for one attempt. */
function meshOf({ target, onAccepted }: ImpostorAttempt, dial: DialPeer): Mesh {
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
      // The link to the peer itself is not concerned.
      onPeerDown: () => {},
    },
    dial,
    random: () => 0,
    timers: { setTimer: () => () => {} },
  });
}

/** Connection whose far end an impostor holds. */
class ImpostorSocket implements PeerSocket {
  readonly bufferedBytes = 0;
  /** Takes frames from the node. */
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

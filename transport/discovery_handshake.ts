// The handshake of peer discovery, in which two nodes send each other their configurations and
// URLs. It opens no link, so neither node has to know the other, and either may dial.
//
//     dialer                                       acceptor
//       │ introduce: id, versions, nonce, incarnation │
//       ├────────────────────────────────────────────►│ checks cluster and versions
//       │ welcome: id, nonce, proof, incarnation      │
//       │◄────────────────────────────────────────────┤
//       │ confirm: proof, discovery message           │
//       ├────────────────────────────────────────────►│ checks the proof
//       │ confirm: discovery message                  │
//       │◄────────────────────────────────────────────┤
//
// A node that refuses closes the socket without giving a reason. Reasons are reported by the
// handshake of a link.

import {
  ByteReader,
  ByteWriter,
  DecodeError,
  readConfiguration,
  readLogPosition,
  writeConfiguration,
  writeLogPosition,
} from "@raftkv/core/codec";
import { haveDifferentClusterIds } from "@raftkv/core/identity";
import type { Configuration, LogPosition, NodeId } from "@raftkv/core/raft";
import { freshNonce, type Greeting, type Identity, transcriptOf } from "./handshake.ts";
import type { HandshakeFrame, Refusal } from "./handshake_frame.ts";
import { type Handshake, type HandshakeIo, HandshakeSession } from "./handshake_session.ts";
import type { Transcript } from "./proof.ts";

/** What a node tells another about itself in peer discovery. */
export interface DiscoveryMessage {
  /** A configuration from the sender's log. */
  readonly configuration: Configuration;
  /**
   * The last entry of the sender's log at which `configuration` is known to apply. Position zero if
   * there is none, or if the sender is not a member.
   */
  readonly position: LogPosition;
  /** The URL at which others reach the sender. */
  readonly url: string;
  /** The URLs at which the sender looks for other members. */
  readonly memberUrls: readonly string[];
}

/**
 * The discovery message of a sender that has proven that it knows the cluster secret. The sender
 * has the same cluster id, unless either side has set `acceptsAnyCluster`.
 */
export interface AuthenticatedDiscoveryMessage extends DiscoveryMessage {
  /** The id of the sender. */
  readonly from: NodeId;
  /** The id of the sender's data directory; null if it has none. */
  readonly incarnation: string | null;
}

/** Supplies a node's own discovery message, and receives those of other nodes. */
export interface DiscoveryHandler {
  /**
   * Whether the node has no data, and therefore responds under whatever cluster id the dialer has.
   * Default: false.
   */
  readonly acceptsAnyCluster?: boolean;
  /** The discovery message that the node currently sends. */
  readonly discoveryMessage: DiscoveryMessage;
  /** Receives the discovery message of another node. */
  onDiscoveryMessage(discoveryMessage: AuthenticatedDiscoveryMessage): void;
}

/** Starts peer discovery on a dialed socket, with whichever node responds there. */
export function dialDiscovery(
  self: Identity,
  exchange: DiscoveryHandler,
  io: HandshakeIo,
): Handshake {
  const { clusterId, nodeId, versions, prover } = self;
  const session = new HandshakeSession(io);
  const envelope = { versionMin: versions.min, versionMax: versions.max, clusterId, from: nodeId };
  const hello = {
    ...envelope,
    to: WILDCARD_RECIPIENT_ID,
    nonce: freshNonce(self),
    incarnation: self.incarnation,
  };

  session.expect("welcome", async (welcome) => {
    const { from: peer, versionMax: version } = welcome;
    const refuse = (refusal: Refusal) => session.end({ kind: "refused_peer", refusal, peer });
    const refusal = reasonToRefusePeer(self, welcome);
    if (refusal !== null) return refuse(refusal);
    const transcript = discoveryTranscript(hello, welcome);
    if (!await prover.verify(transcript, "acceptor", welcome.proof)) return refuse("bad_proof");
    const proof = await prover.prove(transcript, "dialer");
    session.expect("confirm", ({ roster }) => {
      deliverMessageAndEndSession(session, exchange, { sender: welcome, version, bytes: roster });
    });
    const roster = encodeDiscoveryMessage(exchange.discoveryMessage);
    session.send({ ...envelope, to: peer, kind: "confirm", proof, roster });
  });
  session.send({ ...hello, kind: "introduce" });
  return session;
}

/** Starts the accepting side of peer discovery on a socket. */
export function acceptDiscovery(
  self: Identity,
  exchange: DiscoveryHandler,
  io: HandshakeIo,
): Handshake {
  const { nodeId, versions, prover } = self;
  const session = new HandshakeSession(io);

  session.expect("introduce", async (hello) => {
    const peer = hello.from;
    const refuse = (refusal: Refusal) => session.end({ kind: "refused_peer", refusal, peer });
    const { clusterId } = exchange.acceptsAnyCluster === true ? hello : self;
    const refusal = reasonToRefusePeer({ ...self, clusterId }, hello);
    if (refusal !== null) return refuse(refusal);
    const version = Math.min(hello.versionMax, versions.max);
    const envelope = {
      versionMin: version,
      versionMax: version,
      clusterId,
      from: nodeId,
      to: peer,
    };
    const welcome = { ...envelope, nonce: freshNonce(self), incarnation: self.incarnation };
    const transcript = discoveryTranscript(hello, welcome);
    const proof = await prover.prove(transcript, "acceptor");
    session.expect("confirm", async (confirm) => {
      if (!await prover.verify(transcript, "dialer", confirm.proof)) return refuse("bad_proof");
      const roster = encodeDiscoveryMessage(exchange.discoveryMessage);
      session.send({ ...envelope, kind: "confirm", roster });
      deliverMessageAndEndSession(session, exchange, {
        sender: hello,
        version,
        bytes: confirm.roster,
      });
    });
    session.send({ ...welcome, kind: "welcome", proof });
  });
  return session;
}

/** The wildcard recipient id in the first frame, since another member may now own the dialed URL. */
const WILDCARD_RECIPIENT_ID = "*";

function reasonToRefusePeer(
  { clusterId, nodeId, versions }: Identity,
  peer: Greeting,
): Refusal | null {
  if (haveDifferentClusterIds(peer, { clusterId })) return "wrong_cluster";
  if (peer.from === nodeId) return "wrong_node";
  const isSpoken = peer.versionMin <= versions.max && peer.versionMax >= versions.min;
  return isSpoken ? null : "protocol_unsupported";
}

function discoveryTranscript(hello: Greeting, welcome: Greeting): Transcript {
  return { ...transcriptOf(hello, welcome), acceptor: welcome.from, isIntroduction: true };
}

/**
 * Decodes the discovery message of an authenticated sender, passes it to the node, and ends the
 * session.
 */
function deliverMessageAndEndSession(
  session: HandshakeSession,
  exchange: DiscoveryHandler,
  { sender: { from, incarnation }, version, bytes = new Uint8Array() }: {
    readonly sender: HandshakeFrame;
    readonly version: number;
    readonly bytes: Uint8Array | undefined;
  },
): void {
  if (session.isOver) return;
  const discoveryMessage = parseDiscoveryMessage(bytes);
  if (typeof discoveryMessage === "string") {
    return session.end({ kind: "violated", reason: discoveryMessage });
  }
  exchange.onDiscoveryMessage({ ...discoveryMessage, from: from as NodeId, incarnation });
  session.end({ kind: "done", peer: from, incarnation, version });
}

function encodeDiscoveryMessage(discoveryMessage: DiscoveryMessage): Uint8Array {
  const writer = new ByteWriter(512);
  writeConfiguration(writer, discoveryMessage.configuration);
  writeLogPosition(writer, discoveryMessage.position);
  writer.text(discoveryMessage.url);
  writer.list(discoveryMessage.memberUrls, (url) => writer.text(url));
  return writer.finish();
}

/** Decodes a discovery message. Returns the reason as a string if the bytes are malformed. */
function parseDiscoveryMessage(bytes: Uint8Array): DiscoveryMessage | string {
  const reader = new ByteReader(bytes);
  try {
    const configuration = readConfiguration(reader);
    const position = readLogPosition(reader);
    const url = reader.text();
    const memberUrls = reader.list(1, () => reader.text());
    reader.end();
    return { configuration, position, url, memberUrls };
  } catch (error) {
    if (error instanceof DecodeError) return error.message;
    throw error;
  }
}

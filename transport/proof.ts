// Authentication of peers by the cluster's secret, which is never sent.

import { createHmac, timingSafeEqual } from "node:crypto";
import { concatBytes } from "@raftkv/core/bytes";
import { encodeIdField, encodeIncarnation, PROOF_BYTES } from "./handshake_frame.ts";

/**
 * The fields of a handshake that a proof signs. The id of the dialer's process, member lists and
 * discovery messages are not among them.
 */
export interface Transcript {
  /** Oldest protocol version the dialer offered. */
  readonly versionMin: number;
  /** Newest protocol version the dialer offered. */
  readonly versionMax: number;
  /** The version the acceptor chose. */
  readonly version: number;
  /** The cluster of the dialer. */
  readonly clusterId: string;
  /** The cluster of the acceptor; the same if not given. */
  readonly acceptorClusterId?: string;
  /** The id of the node that dialed. */
  readonly dialer: string;
  /** The id of the node that accepted. */
  readonly acceptor: string;
  /** The dialer's nonce. */
  readonly dialerNonce: Uint8Array;
  /** The acceptor's nonce. */
  readonly acceptorNonce: Uint8Array;
  /** The id of the dialer's data directory. */
  readonly dialerIncarnation: string | null;
  /** The id of the acceptor's data directory. */
  readonly acceptorIncarnation: string | null;
  /** Whether the proof is for peer discovery, and so cannot open a link. Default: false. */
  readonly isIntroduction?: boolean;
}

/**
 * The side that creates a proof. The role is signed too, so that a proof cannot be reflected back
 * to its sender.
 */
type ProofRole = "dialer" | "acceptor";

/** Creates and verifies the proofs by which two nodes show that they know the cluster secret. */
export interface PeerAuthenticator {
  /** Creates the proof of this node in the given role. */
  prove(transcript: Transcript, role: ProofRole): Promise<Uint8Array<ArrayBuffer>>;
  /** Returns whether the sender of `proof`, in the given role, knows the secret. */
  verify(
    transcript: Transcript,
    role: ProofRole,
    proof: Uint8Array<ArrayBuffer>,
  ): Promise<boolean>;
}

const LINK_TRANSCRIPT_PREFIX = new TextEncoder().encode("raftkv peer handshake");
const DISCOVERY_TRANSCRIPT_PREFIX = new TextEncoder().encode("raftkv peer introduction");

/**
 * Creates the authenticator of a cluster. Its proofs are HMAC-SHA256 with the secret, or zeros
 * without one, so that a node with a secret and one without refuse each other.
 *
 * @throws {RangeError} if the secret is empty
 */
export function peerAuthenticatorOf(secret: string | undefined): PeerAuthenticator {
  if (secret === undefined) return SECRETLESS_AUTHENTICATOR;
  if (secret === "") throw new RangeError("Cannot use the cluster secret: It is empty");
  // Not Web Crypto: it finishes on another thread, at a time that a simulation cannot reproduce.
  const sign = (transcript: Transcript, role: ProofRole) =>
    new Uint8Array(
      createHmac("sha256", secret).update(encodeTranscript(transcript, role)).digest(),
    );
  return {
    prove: (transcript, role) => Promise.resolve(sign(transcript, role)),
    verify: (transcript, role, proof) =>
      Promise.resolve(
        proof.length === PROOF_BYTES && timingSafeEqual(proof, sign(transcript, role)),
      ),
  };
}

/**
 * Creates an authenticator for rotating secrets. It signs with the first of the current secrets,
 * and accepts any of them.
 */
export function rotatingAuthenticator(secrets: () => readonly string[]): PeerAuthenticator {
  return {
    prove: (transcript, role) => peerAuthenticatorOf(secrets()[0]).prove(transcript, role),
    async verify(transcript, role, proof) {
      const [first, ...others] = secrets();
      for (const secret of [first, ...others]) {
        if (await peerAuthenticatorOf(secret).verify(transcript, role, proof)) return true;
      }
      return false;
    },
  };
}

const SECRETLESS_AUTHENTICATOR: PeerAuthenticator = {
  prove: () => Promise.resolve(new Uint8Array(PROOF_BYTES)),
  verify: (_transcript, _role, proof) => Promise.resolve(proof.every((byte) => byte === 0)),
};

/**
 * Encodes a transcript for signing. Its parts have fixed sizes, so no two transcripts have the same
 * bytes.
 */
function encodeTranscript(transcript: Transcript, role: ProofRole): Uint8Array<ArrayBuffer> {
  const { clusterId, acceptorClusterId = clusterId } = transcript;
  return concatBytes([
    transcript.isIntroduction === true ? DISCOVERY_TRANSCRIPT_PREFIX : LINK_TRANSCRIPT_PREFIX,
    Uint8Array.of(transcript.versionMin, transcript.versionMax, transcript.version),
    Uint8Array.of(role === "dialer" ? 1 : 2),
    encodeIdField(clusterId),
    encodeIdField(transcript.dialer),
    encodeIdField(transcript.acceptor),
    transcript.dialerNonce,
    transcript.acceptorNonce,
    encodeIncarnation(transcript.dialerIncarnation),
    encodeIncarnation(transcript.acceptorIncarnation),
    ...acceptorClusterId === clusterId ? [] : [encodeIdField(acceptorClusterId)],
  ]);
}

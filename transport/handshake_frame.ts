// The frames of the handshake. All have the same size and layout in every protocol version, so that
// the parser reads only fixed offsets. Unused fields are zero. A member list may
// follow a `confirm` frame, or the `refuse` that responds to it. PROTOCOL.md describes the layout.

/** Size of every handshake frame in bytes, without an appended member list. */
export const HANDSHAKE_FRAME_BYTES = 283;

/** Longest cluster or node id in bytes of UTF-8. */
export const ID_BYTES_MAX = 64;

/** Size of a nonce in bytes. */
export const NONCE_BYTES = 32;

/** Size of a proof (HMAC-SHA256) in bytes. */
export const PROOF_BYTES = 32;

/**
 * Size of an incarnation, the random id of a data directory. Its text has two hex digits for each
 * byte.
 */
const INCARNATION_BYTES = 16;

/** The reasons to refuse a handshake. The code in a frame is the position in this list, from 1. */
export const REFUSALS = [
  "wrong_cluster",
  "wrong_node",
  "not_a_member",
  "protocol_unsupported",
  "bad_proof",
  "wrong_direction",
  "superseded",
  "other_incarnation",
  "runs_twice",
] as const;

/** The reason to refuse a handshake. */
export type Refusal = typeof REFUSALS[number];

/** The steps of the handshake. The code in a frame is the position in this list, from 1. */
export const HANDSHAKE_KINDS = [
  "hello",
  "welcome",
  "confirm",
  "ready",
  "refuse",
  "introduce",
] as const;

/** A step of the handshake. */
export type HandshakeKind = typeof HANDSHAKE_KINDS[number];

/** A handshake frame, parsed. */
export interface HandshakeFrame {
  /** The step of the handshake that this frame is. */
  readonly kind: HandshakeKind;
  /** Oldest protocol version the sender speaks; in a welcome, the one chosen. */
  readonly versionMin: number;
  /** Newest protocol version the sender speaks; in a welcome, the one chosen. */
  readonly versionMax: number;
  /** The reason in a refusal; null in other frames, or if the code is unknown. */
  readonly refusal: Refusal | null;
  /** The cluster the sender belongs to. */
  readonly clusterId: string;
  /** The node id of the sender. */
  readonly from: string;
  /** The node id of the intended receiver. */
  readonly to: string;
  /** The sender's nonce, in a hello, an introduce and a welcome. */
  readonly nonce: Uint8Array<ArrayBuffer>;
  /**
   * The sender's proof in a welcome and in the dialer's confirm; in a hello, this field holds the
   * id of the sender's process instead.
   */
  readonly proof: Uint8Array<ArrayBuffer>;
  /** The id of the sender's data directory, in the frames that have a nonce; null for zeros. */
  readonly incarnation: string | null;
  /**
   * The sender's encoded member list or discovery message. It is appended to a `confirm`, or to the
   * `refuse` that responds to one.
   */
  readonly roster?: Uint8Array;
}

/** A parsed handshake frame, or the reason why the bytes are not a valid one. */
type ParsedHandshake =
  | { readonly ok: true; readonly frame: HandshakeFrame }
  | { readonly ok: false; readonly reason: string };

const MAGIC = Uint8Array.of(0x52, 0x4b, 0x56, 0x50); // "RKVP"
const KIND_OFFSET = 4;
const VERSION_MIN_OFFSET = 5;
const VERSION_MAX_OFFSET = 6;
const REFUSAL_OFFSET = 7;
const CLUSTER_ID_OFFSET = 8;
const ID_FIELD_BYTES = 1 + ID_BYTES_MAX;
const SENDER_ID_OFFSET = CLUSTER_ID_OFFSET + ID_FIELD_BYTES;
const RECIPIENT_ID_OFFSET = SENDER_ID_OFFSET + ID_FIELD_BYTES;
const NONCE_OFFSET = RECIPIENT_ID_OFFSET + ID_FIELD_BYTES;
const PROOF_OFFSET = NONCE_OFFSET + NONCE_BYTES;
const INCARNATION_OFFSET = PROOF_OFFSET + PROOF_BYTES;

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** Whether an id fits into its field: 1 to 64 bytes of well-formed text. */
export function isEncodableId(id: string): boolean {
  const { length } = encoder.encode(id);
  return length >= 1 && length <= ID_BYTES_MAX && id.isWellFormed();
}

/** Encodes an id as its length and bytes, padded with zeros to a fixed size. */
export function encodeIdField(id: string): Uint8Array<ArrayBuffer> {
  const field = new Uint8Array(ID_FIELD_BYTES);
  field[0] = encoder.encodeInto(id, field.subarray(1)).written;
  return field;
}

/** Whether a text is an incarnation: 32 lower-case hex digits, not all of them zero. */
export function isValidDataDirectoryId(text: string): boolean {
  return /^(?!0+$)[\da-f]{32}$/.test(text);
}

/** Encodes an incarnation, or zeros for none. */
export function encodeIncarnation(incarnation: string | null): Uint8Array<ArrayBuffer> {
  return incarnation === null ? new Uint8Array(INCARNATION_BYTES) : Uint8Array.fromHex(incarnation);
}

/**
 * Encodes the id of the dialer's process, 32 hex digits, for the proof field of a hello, which is
 * otherwise unused.
 */
export function encodeProcessId(run: string): Uint8Array<ArrayBuffer> {
  const field = new Uint8Array(PROOF_BYTES);
  field.setFromHex(run);
  return field;
}

/** Returns the id of the dialer's process from a hello. */
export function parseProcessId({ proof }: HandshakeFrame): string {
  return proof.subarray(0, INCARNATION_BYTES).toHex();
}

/** Encodes a frame. Its ids must be encodable. */
export function encodeHandshake(frame: HandshakeFrame): Uint8Array<ArrayBuffer> {
  const bytes = new Uint8Array(HANDSHAKE_FRAME_BYTES + (frame.roster?.length ?? 0));
  bytes.set(MAGIC);
  bytes[KIND_OFFSET] = HANDSHAKE_KINDS.indexOf(frame.kind) + 1;
  bytes[VERSION_MIN_OFFSET] = frame.versionMin;
  bytes[VERSION_MAX_OFFSET] = frame.versionMax;
  bytes[REFUSAL_OFFSET] = frame.refusal === null ? 0 : REFUSALS.indexOf(frame.refusal) + 1;
  bytes.set(encodeIdField(frame.clusterId), CLUSTER_ID_OFFSET);
  bytes.set(encodeIdField(frame.from), SENDER_ID_OFFSET);
  bytes.set(encodeIdField(frame.to), RECIPIENT_ID_OFFSET);
  bytes.set(frame.nonce, NONCE_OFFSET);
  bytes.set(frame.proof, PROOF_OFFSET);
  bytes.set(encodeIncarnation(frame.incarnation), INCARNATION_OFFSET);
  bytes.set(frame.roster ?? [], HANDSHAKE_FRAME_BYTES);
  return bytes;
}

/** Decodes a handshake frame. */
export function parseHandshake(bytes: Uint8Array): ParsedHandshake {
  const hasMemberList = bytes.length > HANDSHAKE_FRAME_BYTES && mayCarryMemberList(bytes);
  if (bytes.length !== HANDSHAKE_FRAME_BYTES && !hasMemberList) {
    return invalidFrameResult(`Frame has ${bytes.length} bytes, not ${HANDSHAKE_FRAME_BYTES}`);
  }
  if (MAGIC.some((byte, at) => bytes[at] !== byte)) {
    return invalidFrameResult("Magic bytes are missing");
  }
  const [code = 0, versionMin = 0, versionMax = 0, refusalCode = 0] = bytes.subarray(KIND_OFFSET);
  const kind = HANDSHAKE_KINDS[code - 1];
  if (kind === undefined) return invalidFrameResult(`Step ${code} is unknown`);
  const clusterId = parseIdField(bytes, CLUSTER_ID_OFFSET);
  const from = parseIdField(bytes, SENDER_ID_OFFSET);
  const to = parseIdField(bytes, RECIPIENT_ID_OFFSET);
  if (clusterId === null || from === null || to === null) {
    return invalidFrameResult("An id is malformed");
  }
  const refusal = REFUSALS[refusalCode - 1] ?? null;
  const nonce = bytes.slice(NONCE_OFFSET, PROOF_OFFSET);
  const proof = bytes.slice(PROOF_OFFSET, INCARNATION_OFFSET);
  const hex = bytes.subarray(INCARNATION_OFFSET, HANDSHAKE_FRAME_BYTES).toHex();
  const incarnation = isValidDataDirectoryId(hex) ? hex : null;
  return {
    ok: true,
    frame: {
      kind,
      versionMin,
      versionMax,
      refusal,
      clusterId,
      from,
      to,
      nonce,
      proof,
      incarnation,
      ...hasMemberList ? { roster: bytes.subarray(HANDSHAKE_FRAME_BYTES) } : {},
    },
  };
}

/** Whether a frame is the first one of peer discovery, rather than of a link's handshake. */
export function beginsDiscovery(bytes: Uint8Array): boolean {
  return bytes[KIND_OFFSET] === HANDSHAKE_KINDS.indexOf("introduce") + 1;
}

function mayCarryMemberList(bytes: Uint8Array): boolean {
  const [code = 0] = bytes.subarray(KIND_OFFSET);
  const kind = HANDSHAKE_KINDS[code - 1];
  return kind === "confirm" || kind === "refuse";
}

function parseIdField(bytes: Uint8Array, at: number): string | null {
  const length = bytes[at] ?? 0;
  if (length < 1 || length > ID_BYTES_MAX) return null;
  const end = at + 1 + length;
  if (bytes.subarray(end, at + ID_FIELD_BYTES).some((byte) => byte !== 0)) return null;
  try {
    return decoder.decode(bytes.subarray(at + 1, end));
  } catch {
    return null; // Not UTF-8.
  }
}

function invalidFrameResult(reason: string): ParsedHandshake {
  return { ok: false, reason };
}

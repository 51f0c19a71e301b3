// Enforces the order of the frames in a handshake, and that it ends with only one result.

import {
  encodeHandshake,
  type HandshakeFrame,
  type HandshakeKind,
  NONCE_BYTES,
  parseHandshake,
  PROOF_BYTES,
  type Refusal,
} from "./handshake_frame.ts";

/** Result of a handshake. */
export type HandshakeResult =
  | {
    readonly kind: "done";
    readonly peer: string;
    readonly incarnation: string | null;
    readonly version: number;
  }
  | {
    readonly kind: "refused_by_peer";
    readonly refusal: Refusal | null;
    /** Whether the peer has proven its identity; otherwise anybody may have sent the refusal. */
    readonly isProven: boolean;
  }
  | { readonly kind: "refused_peer"; readonly refusal: Refusal; readonly peer: string }
  | { readonly kind: "violated"; readonly reason: string };

/** The socket of a handshake, and the receiver of its result. */
export interface HandshakeIo {
  /** Sends one frame. */
  send(bytes: Uint8Array<ArrayBuffer>): void;
  /** Receives the result, once and last. */
  onEnd(result: HandshakeResult): void;
}

/** A running handshake. */
export interface Handshake {
  /** Handles a received frame. */
  onFrame(bytes: Uint8Array): void;
  /** Stops the handshake without a result, because the socket closed or timed out. */
  abandon(): void;
}

type ExpectedFrame = {
  readonly kind: HandshakeKind;
  readonly onFrame: (frame: HandshakeFrame) => void | Promise<void>;
  readonly onRefused: (frame: HandshakeFrame) => void;
};

/** Zero values for the fields that not every frame uses. */
const UNUSED_FRAME_FIELD_DEFAULTS = {
  refusal: null,
  nonce: new Uint8Array(NONCE_BYTES),
  proof: new Uint8Array(PROOF_BYTES),
  incarnation: null,
};

/**
 * One side of a handshake. It accepts one kind of frame at a time, or none while it computes a
 * proof. Any other frame ends it, so that no frame of an unauthenticated sender is queued.
 */
export class HandshakeSession implements Handshake {
  readonly #io: HandshakeIo;
  #expected: ExpectedFrame | null = null;
  #over = false;

  constructor(io: HandshakeIo) {
    this.#io = io;
  }

  /** Whether the handshake has ended or was abandoned. */
  get isOver(): boolean {
    return this.#over;
  }

  /**
   * Sets the kind of the next frame and its handler. `onRefused` is called if a refusal arrives
   * instead.
   */
  expect(
    kind: HandshakeKind,
    onFrame: ExpectedFrame["onFrame"],
    { onRefused = () => {} }: Partial<Pick<ExpectedFrame, "onRefused">> = {},
  ): void {
    this.#expected = { kind, onFrame, onRefused };
  }

  /** Sends a frame. Fields that are not given are zero. */
  send(
    frame: Omit<HandshakeFrame, keyof typeof UNUSED_FRAME_FIELD_DEFAULTS> & Partial<HandshakeFrame>,
  ): void {
    if (!this.#over) this.#io.send(encodeHandshake({ ...UNUSED_FRAME_FIELD_DEFAULTS, ...frame }));
  }

  /** Ends the handshake with a result. */
  end(result: HandshakeResult): void {
    if (this.#over) return;
    this.#over = true;
    this.#io.onEnd(result);
  }

  abandon(): void {
    this.#over = true;
  }

  onFrame(bytes: Uint8Array): void {
    if (this.#over) return;
    const parsed = parseHandshake(bytes);
    if (!parsed.ok) return this.end({ kind: "violated", reason: parsed.reason });
    const { frame } = parsed;
    if (frame.kind === "refuse") {
      this.#expected?.onRefused(frame);
      const isProven = this.#expected?.kind === "ready";
      return this.end({ kind: "refused_by_peer", refusal: frame.refusal, isProven });
    }
    const expected = this.#expected;
    if (expected === null || frame.kind !== expected.kind) {
      return this.end({ kind: "violated", reason: `Step "${frame.kind}" is out of turn` });
    }
    this.#expected = null;
    expected.onFrame(frame);
  }
}

// One call of gRPC on an HTTP/2 connection.

import { freeIfTransient } from "@raftkv/core/codec";
import {
  type QueueWaitTimes,
  READ_BEFORE_RESERVING_BYTES_MAX,
  type Reservation,
  SMALL_REQUEST_BYTES,
} from "../../flow/mod.ts";
import { allConnectionsBytesMax } from "../connection.ts";
import { GrpcError, type GrpcStream, MESSAGE_PREFIX_BYTES, refuseCall, STATUS } from "../grpc.ts";
import { type Frame, HTTP2_ERROR_CODE, u32At } from "./frames.ts";
import { FREELY_KEPT_HEAD_BYTES_MAX, type RequestHead } from "./headers.ts";
import {
  ADMITTED_BODY_WINDOW_BYTES,
  type Http2ConnectionContext,
  Http2Stream,
  NORMAL_WINDOW_BYTES,
  requestSlab,
  THROTTLED_WINDOW_BYTES,
} from "./stream.ts";

/**
 * The HTTP/2 stream of one gRPC call. It splits the request into messages. The flow-control window
 * reopens as the handler consumes them, which paces the client.
 */
export class GrpcCallStream extends Http2Stream implements GrpcStream {
  readonly path: string;
  readonly headers: ReadonlyMap<string, string>;
  address = "";
  isSecure = false;
  commonName: string | null = null;
  failure: GrpcError | null = null;
  onEnded: GrpcStream["onEnded"] = null;
  waitedMs = 0;
  standingMs = 0;
  #decoding: Reservation | null = null;
  #keepsOrder = false;
  readonly #headBytes: number;
  /**
   * The receive buffer. The bytes from `#start` to `#end` are unread, and those before them belong
   * to the handler.
   */
  #bytes: Uint8Array = NO_BYTES;
  #start = 0;
  #end = 0;
  /**
   * The consumed bytes that have not yet been credited to the client's flow-control window. It is
   * negative after credit in advance.
   */
  #uncreditedBytes = 0;
  #isRequestEnded = false;
  /** Whether the client may send the rest of a refused message, which the connection discards. */
  #isDiscarding = false;
  #isHeadSent = false;
  #onReceived: () => void = NO_OP;

  constructor(
    owner: Http2ConnectionContext,
    { id, head }: { readonly id: number; readonly head: RequestHead },
  ) {
    super(owner, id);
    this.path = head.headers.get(":path") ?? "";
    this.headers = head.headers;
    // Headers of ordinary size are not counted, so that a client with an idle watch is not
    // disconnected for holding memory.
    this.#headBytes = head.sizeBytes > FREELY_KEPT_HEAD_BYTES_MAX ? head.sizeBytes : 0;
    this.holdRequest(this.#headBytes);
    // The other failures of headers concern the host and the body's length, which do not matter to
    // gRPC.
    if (head.failure?.code === "headers_too_large") this.failure = HEADERS_TOO_LARGE_ERROR;
    owner.onRequest(this);
  }

  get url(): string {
    return `${this.isSecure ? "https" : "http"}://${this.headers.get("host")}${this.path}`;
  }

  onData({ payload, sizeBytes }: Frame): void {
    if (this.#isRequestEnded) return this.reset(HTTP2_ERROR_CODE.streamClosed);
    if (this.owner.heldBytes > allConnectionsBytesMax(this.owner.budget) / 2) {
      return this.end(CONNECTION_MEMORY_EXCEEDED_ERROR);
    }
    if (this.#end + payload.length > this.#bytes.length) this.#grow(payload.length);
    this.#bytes.set(payload, this.#end);
    this.#end += payload.length;
    this.#consume(0, sizeBytes - payload.length);
    this.#onReceived();
  }

  onEnd(): void {
    if (this.#isRequestEnded) return this.reset(HTTP2_ERROR_CODE.streamClosed);
    this.#isRequestEnded = true;
    if (this.#keepsOrder) this.keepOrder();
    this.#onReceived();
  }

  get readyToDecode(): Promise<void> | null {
    return this.#decoding?.ready ?? null;
  }

  keepOrder(): void {
    this.#keepsOrder = true;
    if (this.#isRequestEnded && !this.isClosed) this.#decoding = this.owner.decoding.reserve();
  }

  onDecoded(): void {
    this.#decoding?.end();
    this.#decoding = null;
  }

  respond({ waitedMs, standingMs }: QueueWaitTimes): Promise<void> {
    this.waitedMs = waitedMs;
    this.standingMs = standingMs;
    if (this.failure !== null) return refuseCall(this, this.failure);
    return this.owner.handleGrpc!(this).catch(() => this.reset(HTTP2_ERROR_CODE.internal));
  }

  async receive(admit: (sizeBytes: number) => Promise<void>): Promise<Uint8Array | null> {
    if (!this.#has(MESSAGE_PREFIX_BYTES)) {
      while (this.#unreadBytes === 0 && !this.#isRequestEnded) {
        await this.#awaitData(MESSAGE_PREFIX_BYTES);
      }
      if (this.#unreadBytes === 0 && this.failure === null) return null;
      await this.#awaitBytes(MESSAGE_PREFIX_BYTES);
    }
    if (this.#bytes[this.#start] !== 0) throw compressionFailure(this.headers);
    const sizeBytes = u32At(this.#bytes, this.#start + 1);
    if (sizeBytes > SMALL_REQUEST_BYTES) {
      await admit(sizeBytes).catch((refusal) => this.#discard(sizeBytes, refusal));
    }
    const wholeBytes = MESSAGE_PREFIX_BYTES + sizeBytes;
    if (!this.#has(wholeBytes)) await this.#awaitMessage(wholeBytes);
    const message = this.#bytes.subarray(
      this.#start + MESSAGE_PREFIX_BYTES,
      this.#start + wholeBytes,
    );
    this.#consume(wholeBytes, 0);
    return message;
  }

  send(bytes: Uint8Array): Promise<void> | null {
    if (this.isClosed) return null;
    if (!this.#isHeadSent) this.owner.output.head(this.id, RESPONSE_HEADERS, { isLast: false });
    // A write for each small message of a busy stream would cost more than the message.
    const isGathered = this.#isHeadSent && bytes.length < COALESCED_MESSAGE_BYTES_MAX;
    if (isGathered) this.owner.output.gather(this.owner.host.scheduler);
    this.#isHeadSent = true;
    return this.sendBody(bytes, false);
  }

  end(failure: GrpcError | null): void {
    if (this.isClosed) return;
    const block = failure === null && this.#isHeadSent ? OK_TRAILERS : {
      status: this.#isHeadSent ? null : RESPONSE_HEADERS.status,
      headers: {
        ...this.#isHeadSent ? {} : RESPONSE_HEADERS.headers,
        "grpc-status": `${failure?.code ?? STATUS.ok}`,
        "grpc-message": encodeStatusMessage(failure?.message ?? ""),
      },
    };
    this.owner.output.head(this.id, block, { isLast: true });
    this.failure = failure;
    // Unless the request has ended or is being discarded, tell the client to stop sending (RFC
    // 9113, section 8.1).
    if (this.#isRequestEnded || this.#isDiscarding) this.close();
    else this.reset(HTTP2_ERROR_CODE.none);
  }

  evict(failure: GrpcError): void {
    // Go's client reports any status or reset inside a message as Internal, and a closed connection
    // as Unavailable.
    if (this.isConnectionStalled) this.owner.terminate();
    else this.end(failure);
  }

  expire(): void {
    this.end(this.receiveByMs < this.owner.clock.nowMs ? SLOW_SENDER_ERROR : SLOW_READER_ERROR);
  }

  override close(): void {
    if (this.isClosed) return;
    this.failure ??= CANCELED_ERROR;
    super.close();
    this.onDecoded();
    this.#onReceived();
    this.onEnded?.(this.failure);
  }

  get #unreadBytes(): number {
    return this.#end - this.#start;
  }

  #has(sizeBytes: number): boolean {
    return this.#unreadBytes >= sizeBytes && this.failure === null;
  }

  /**
   * Throws `refusal`, but lets the client finish sending the refused message. In Deno's client, a
   * stream that is reset before then never closes.
   */
  #discard(sizeBytes: number, refusal: unknown): never {
    this.#isDiscarding = !this.isClosed && !this.#isRequestEnded &&
      sizeBytes < ADMITTED_BODY_WINDOW_BYTES;
    if (this.#isDiscarding) this.widenWindow(ADMITTED_BODY_WINDOW_BYTES);
    throw refusal;
  }

  /**
   * Waits for the rest of a message. A large one first waits for a reservation in the node's memory
   * budget.
   */
  async #awaitMessage(wholeBytes: number): Promise<void> {
    const reservation = wholeBytes > READ_BEFORE_RESERVING_BYTES_MAX
      ? this.owner.budget?.reserve()
      : undefined;
    this.receiveByMs = this.owner.clock.nowMs + this.owner.limits.requestMsMax;
    try {
      await reservation?.ready;
      await this.#awaitBytes(wholeBytes);
    } finally {
      reservation?.end();
    }
  }

  async #awaitBytes(sizeBytes: number): Promise<void> {
    this.receiveByMs = this.owner.clock.nowMs + this.owner.limits.requestMsMax;
    while (!this.#has(sizeBytes)) await this.#awaitData(sizeBytes);
    this.receiveByMs = Infinity;
  }

  /**
   * Waits for more data. It grants enough flow-control credit for `sizeBytes` unread bytes, even if
   * the connection shrinks the window to `THROTTLED_WINDOW_BYTES`.
   */
  #awaitData(sizeBytes: number): Promise<void> {
    if (this.failure !== null) throw this.failure;
    if (this.#isRequestEnded) throw TRUNCATED_MESSAGE_ERROR;
    if (this.#uncreditedBytes + sizeBytes > THROTTLED_WINDOW_BYTES) {
      this.widenWindow(this.#uncreditedBytes + sizeBytes);
      this.#uncreditedBytes = -sizeBytes;
    }
    return new Promise((resolve) => this.#onReceived = resolve);
  }

  #grow(moreBytes: number): void {
    const sizeBytes = this.#unreadBytes + Math.max(moreBytes, this.#unreadBytes);
    const grown = requestSlab.keep(requestSlab.reserve(sizeBytes));
    if (this.#unreadBytes > 0) grown.set(this.#bytes.subarray(this.#start, this.#end));
    if (this.#start === 0) freeIfTransient(this.#bytes);
    this.#bytes = grown;
    this.#end -= this.#start;
    this.#start = 0;
  }

  /**
   * Marks bytes as consumed, and credits them to the client's flow-control window once enough have
   * gathered.
   */
  #consume(readBytes: number, paddingBytes: number): void {
    this.#start += readBytes;
    if (this.#unreadBytes === 0) {
      this.#bytes = NO_BYTES;
      this.#start = this.#end = 0;
    }
    this.holdRequest(this.#headBytes + this.#unreadBytes);
    this.#uncreditedBytes += readBytes + paddingBytes;
    if (this.#uncreditedBytes < NORMAL_WINDOW_BYTES / 2 || this.#isRequestEnded) return;
    this.widenWindow(this.#uncreditedBytes);
    this.#uncreditedBytes = 0;
  }
}

function compressionFailure(headers: ReadonlyMap<string, string>): GrpcError {
  const encoding = headers.get("grpc-encoding") ?? "identity";
  return encoding === "identity"
    ? new GrpcError(STATUS.internal, "grpc: compressed flag set with identity or empty encoding")
    : new GrpcError(
      STATUS.unimplemented,
      `grpc: Decompressor is not installed for grpc-encoding ${JSON.stringify(encoding)}`,
    );
}

/**
 * Percent-encodes a status message for `grpc-message`. It is truncated, so that the trailers fit in
 * one frame.
 */
function encodeStatusMessage(message: string): string {
  return message.slice(0, STATUS_MESSAGE_LENGTH_MAX).trim().toWellFormed()
    .replace(/[^ -$&-~]+/g, encodeURIComponent);
}

const COALESCED_MESSAGE_BYTES_MAX = 4_096;
const STATUS_MESSAGE_LENGTH_MAX = 800;
const NO_BYTES = new Uint8Array();
const NO_OP = () => {};

const RESPONSE_HEADERS = { status: 200, headers: { "content-type": "application/grpc" } };
const OK_TRAILERS = { status: null, headers: { "grpc-status": `${STATUS.ok}` } };

const CANCELED_ERROR = new GrpcError(STATUS.canceled, "context canceled");
const TRUNCATED_MESSAGE_ERROR = new GrpcError(
  STATUS.internal,
  "grpc: the request ends inside a message",
);
const HEADERS_TOO_LARGE_ERROR = new GrpcError(
  STATUS.resourceExhausted,
  "grpc: the metadata exceeds the node's --header-bytes-max",
);
const CONNECTION_MEMORY_EXCEEDED_ERROR = new GrpcError(
  STATUS.resourceExhausted,
  "grpc: the pending requests and responses of this connection take too much memory",
);
const SLOW_SENDER_ERROR = new GrpcError(
  STATUS.unavailable,
  "grpc: a message did not arrive within the node's --request-ms-max",
);
const SLOW_READER_ERROR = new GrpcError(
  STATUS.unavailable,
  "grpc: a response was not read within the node's --answer-ms-max",
);

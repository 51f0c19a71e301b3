// One stream of an HTTP/2 connection, whatever it carries.

import { ByteSlab } from "@raftkv/core/codec";
import type { ConnectionOptions } from "../connection.ts";
import type { QueueWaitTimes, Semaphore } from "../../flow/mod.ts";
import { FLAG, type Frame, FRAME_TYPE, PAYLOAD_BYTES_MAX } from "./frames.ts";
import type { Http2Output } from "./output.ts";

/** The state and callbacks of an HTTP/2 connection that its streams share. */
export interface Http2ConnectionContext extends ConnectionOptions {
  readonly output: Http2Output;
  /** The streams with response bytes that wait for flow control, or for the socket to drain. */
  readonly blocked: Set<Http2Stream>;
  /**
   * Limits the concurrent large responses of the handlers that call `awaitRoom`. Each holds a
   * permit until it is sent.
   */
  readonly largeResponses: Semaphore;
  /**
   * Limits the total size of the request bodies that may exceed the initial flow-control window.
   * Each holds its share until it has a response. The messages of gRPC calls do not count.
   */
  readonly admittedBodies: Semaphore;
  /**
   * Lets only one write request be decoded at a time, so that a small one cannot overtake a large one.
   */
  readonly decoding: Semaphore;
  /** The initial flow-control window that the node currently grants each stream. */
  streamWindowBytes: number;
  /** The total size of the requests and unsent responses that the streams hold in memory. */
  heldBytes: number;
  /** Queues a stream whose request is ready for a handler. The queue calls its `respond` later. */
  readonly onRequest: (stream: Http2Stream) => void;
  readonly onClosed: (stream: Http2Stream) => void;
  /** Closes the connection at once. */
  readonly terminate: () => void;
}

/** The normal flow-control window of a request stream, until the stream widens it. */
export const NORMAL_WINDOW_BYTES = 65_536;

/**
 * The flow-control window of a request stream while its connection holds much memory. A longer
 * request waits for admission.
 */
export const THROTTLED_WINDOW_BYTES = 256;

/**
 * The flow-control window of a request body that has been admitted. Memory is bounded by the limits
 * on bodies, not by this window.
 */
export const ADMITTED_BODY_WINDOW_BYTES = 67_108_864;

/** A stream copies a body up to this size if it must wait, so that its sender may reuse the memory. */
export const BLOCKED_BODY_COPY_BYTES_MAX = 8_192;

/** The allocator for the buffers of small requests. */
export const requestSlab: ByteSlab = new ByteSlab();

/**
 * The base class of HTTP/2 streams. It sends the response body no faster than flow control allows.
 * A subclass reads the request and creates the response.
 */
export abstract class Http2Stream {
  readonly id: number;
  protected readonly owner: Http2ConnectionContext;
  protected isClosed = false;
  /**
   * The fraction of the connection's `reservedBytes` that this response must leave unused, since
   * its client may never read it.
   */
  protected reserveShare = 0;
  /** The time by which more of the request must have arrived. */
  protected receiveByMs = Infinity;
  #sendByMs = Infinity;
  #requestBytes = 0;
  /** The response bytes that flow control has held back, and whether they are the last. */
  #unsent: Uint8Array = NO_BYTES;
  #isLast = false;
  #blockedBytes = 0;
  /** Resolves the promise that `wait` has returned. */
  #wake: () => void = NO_OP;
  /** The flow-control credit that the client has added for this stream, less the bytes sent. */
  creditBytes = 0;
  /**
   * Whether this is a health probe or a lease renewal that skips ahead of the connection's other
   * requests.
   */
  overtakes = false;

  constructor(owner: Http2ConnectionContext, id: number) {
    this.id = id;
    this.owner = owner;
  }

  /** The path of the request, perhaps with its query. */
  abstract readonly path: string;

  /** Handles a DATA frame of the request. */
  abstract onData(frame: Frame): void;

  /** Called when the client has ended its side of the stream. */
  abstract onEnd(): void;

  /** Called when the connection has made the windows of all streams smaller. */
  onNarrowed(): void {}

  /**
   * Handles the request. Resolves when it no longer counts against the connection's limit of handlers.
   */
  abstract respond(waited: QueueWaitTimes): Promise<void>;

  /** Called when `deadlineMs` has passed, because the client sends or reads too slowly. */
  abstract expire(): void;

  /** Whether the stream cannot be answered before more of its request arrives. */
  get awaitsBody(): boolean {
    return false;
  }

  /** An object that identifies the stream's connection. */
  get connection(): object {
    return this.owner;
  }

  /**
   * Whether the stream is blocked by the connection's flow-control window or its full write buffer,
   * so that no other response could be sent either.
   */
  protected get isConnectionStalled(): boolean {
    const { output, blocked } = this.owner;
    return blocked.has(this) &&
      (output.windowBytes === 0 || output.sizeBytes > WRITE_BUFFER_BYTES_MAX);
  }

  /** The time after which {@linkcode Http2Stream.expire} is due. */
  get deadlineMs(): number {
    return Math.min(this.receiveByMs, this.#sendByMs);
  }

  /**
   * Sends as many of the unsent bytes as flow control and the write buffer allow. Returns whether
   * it sent all.
   */
  pump(): boolean {
    const { output, blocked } = this.owner;
    do {
      const unsent = this.#unsent;
      const room = Math.min(
        output.windowBytes - this.reserveShare * output.reservedBytes,
        output.streamWindowBytes + this.creditBytes,
        PAYLOAD_BYTES_MAX,
      );
      if (unsent.length > 0 && (room <= 0 || output.sizeBytes > WRITE_BUFFER_BYTES_MAX)) {
        return false;
      }
      const fits = unsent.length <= Math.max(0, room);
      const part = fits ? unsent : unsent.subarray(0, room);
      output.frame({
        type: FRAME_TYPE.data,
        flags: fits && this.#isLast ? FLAG.endStream : 0,
        streamId: this.id,
      }, part);
      output.windowBytes -= part.length;
      this.creditBytes -= part.length;
      this.#unsent = fits ? NO_BYTES : unsent.subarray(room);
    } while (this.#unsent.length > 0);
    if (this.#blockedBytes > 0) {
      blocked.delete(this);
      this.#holdUnsent(0);
      this.resume();
    }
    if (this.#isLast) this.onSent();
    return true;
  }

  /** Closes the stream, and sends the client RST_STREAM with an error code. */
  reset(code: number): void {
    if (!this.isClosed) {
      this.owner.output.control({ type: FRAME_TYPE.reset, streamId: this.id }, [code]);
    }
    this.close();
  }

  /** Closes the stream and releases its memory, without sending a frame. */
  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.holdRequest(0);
    if (this.#blockedBytes > 0) this.owner.blocked.delete(this);
    this.#holdUnsent(0);
    this.resume();
    this.owner.onClosed(this);
  }

  /** Called when the last bytes of the response have been passed to the connection's output. */
  protected onSent(): void {}

  /**
   * Sends bytes of the response body. Returns null if all could be sent at once, and else a promise
   * that resolves when they are sent or the stream closes.
   */
  protected sendBody(bytes: Uint8Array, isLast: boolean): Promise<void> | null {
    this.#unsent = bytes;
    this.#isLast = isLast;
    if (this.pump()) return null;
    if (bytes.length <= BLOCKED_BODY_COPY_BYTES_MAX) this.#unsent = new Uint8Array(this.#unsent);
    this.#holdUnsent(bytes.length);
    this.owner.blocked.add(this);
    return this.wait();
  }

  /** Sends WINDOW_UPDATE, which lets the client send `sizeBytes` more on this stream. */
  protected widenWindow(sizeBytes: number): void {
    this.owner.output.control({ type: FRAME_TYPE.windowUpdate, streamId: this.id }, [sizeBytes]);
  }

  /** Waits for the client, until {@linkcode Http2Stream.resume}. */
  protected wait(): Promise<void> {
    this.#sendByMs = this.owner.clock.nowMs + this.owner.limits.answerMsMax;
    return new Promise((resolve) => this.#wake = resolve);
  }

  /** Resolves the promise of `wait`, and clears its deadline. */
  protected resume(): void {
    this.#sendByMs = Infinity;
    this.#wake();
  }

  /** Records how many bytes of the request the stream holds, for the connection's memory accounting. */
  protected holdRequest(sizeBytes: number): void {
    this.owner.heldBytes += sizeBytes - this.#requestBytes;
    this.#requestBytes = sizeBytes;
  }

  #holdUnsent(sizeBytes: number): void {
    this.owner.heldBytes += sizeBytes - this.#blockedBytes;
    this.#blockedBytes = sizeBytes;
  }
}

/** Response bodies wait while the connection's write buffer holds more than this. */
const WRITE_BUFFER_BYTES_MAX = 131_072;
const NO_BYTES = new Uint8Array();
const NO_OP = () => {};

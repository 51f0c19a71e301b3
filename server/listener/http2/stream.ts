// One stream of an HTTP/2 connection, whatever it carries.

import { ByteSlab } from "@raftkv/core/codec";
import type { ConnectionOptions } from "../connection.ts";
import type { Semaphore, Wait } from "../../flow/mod.ts";
import { FLAG, FRAME, type Frame, PAYLOAD_BYTES_MAX } from "./frames.ts";
import type { Http2Output } from "./output.ts";

/** The connection, as its streams see it. */
export interface StreamOwner extends ConnectionOptions {
  readonly output: Http2Output;
  /** The streams that have bytes for which the client or the socket has no room. */
  readonly blocked: Set<Http2Stream>;
  /** The permits for large responses, each held until it is sent. */
  readonly largeResponses: Semaphore;
  /** The bytes of bodies that were let in through a narrow window, each held until its response. */
  readonly admittedBodies: Semaphore;
  /** Lets one write at a time be decoded, so that no small one overtakes a large one. */
  readonly decoding: Semaphore;
  /** The window with which a stream begins. */
  streamWindowBytes: number;
  /** The size of the requests and of the unsent responses. */
  heldBytes: number;
  /** Takes a stream that is ready for its handler, to call its `respond`. */
  readonly onRequest: (stream: Http2Stream) => void;
  readonly onClosed: (stream: Http2Stream) => void;
  /** Closes the connection at once. */
  readonly terminate: () => void;
}

/** The window of a stream, until the stream asks for more. */
export const NARROW_WINDOW_BYTES = 65_536;

/** The window of a stream while its connection holds much. A longer request waits for admission. */
export const TIGHT_WINDOW_BYTES = 256;

/** The window of a body that is admitted. Limits on bodies bound the memory, not this. */
export const WIDE_WINDOW_BYTES = 67_108_864;

/** A stream copies a body up to this size if it must wait, so that its sender may reuse the memory. */
export const COPIED_BYTES_MAX = 8_192;

/** The memory of small requests. */
export const requestSlab: ByteSlab = new ByteSlab();

/** Sends a body no faster than the client takes it. A subclass reads the request and makes the response. */
export abstract class Http2Stream {
  readonly id: number;
  protected readonly owner: StreamOwner;
  protected isClosed = false;
  /** The share of the connection's reserved window that the body leaves to others, since it may never be read. */
  protected reserveShare = 0;
  /** The time by which more of the request must have arrived. */
  protected receiveByMs = Infinity;
  #sendByMs = Infinity;
  #requestBytes = 0;
  /** The bytes that wait for room, and whether the response ends with them. */
  #unsent: Uint8Array = NO_BYTES;
  #isLast = false;
  #blockedBytes = 0;
  /** Ends a wait for the client. */
  #wake: () => void = IGNORE;
  /** The client's additions to the stream's window, less the bytes sent. */
  creditBytes = 0;
  /** Whether it is a probe or a renewal that goes before the other requests of its connection. */
  overtakes = false;

  constructor(owner: StreamOwner, id: number) {
    this.id = id;
    this.owner = owner;
  }

  /** The path of the request, perhaps with its query. */
  abstract readonly path: string;

  /** Takes a part of the request. */
  abstract onData(frame: Frame): void;

  /** Takes the end of the request. */
  abstract onEnd(): void;

  /** Called when the connection has made the windows of all streams smaller. */
  onNarrowed(): void {}

  /** Handles the request. Ends when the connection's handler is free for another one. */
  abstract respond(waited: Wait): Promise<void>;

  /** Ends a wait for the client that has lasted too long. */
  abstract expire(): void;

  /** Stands for the connection. */
  get connection(): object {
    return this.owner;
  }

  /** Whether the stream waits for room on the connection, so that no other response could leave either. */
  protected get isConnectionStalled(): boolean {
    const { output, blocked } = this.owner;
    return blocked.has(this) && (output.windowBytes === 0 || output.sizeBytes > WRITE_BYTES);
  }

  /** The time after which {@linkcode Http2Stream.expire} is due. */
  get deadlineMs(): number {
    return Math.min(this.receiveByMs, this.#sendByMs);
  }

  /** Sends as many bytes as there is room for. Returns whether those were all. */
  pump(): boolean {
    const { output, blocked } = this.owner;
    do {
      const unsent = this.#unsent;
      const room = Math.min(
        output.windowBytes - this.reserveShare * output.reservedBytes,
        output.streamWindowBytes + this.creditBytes,
        PAYLOAD_BYTES_MAX,
      );
      if (unsent.length > 0 && (room <= 0 || output.sizeBytes > WRITE_BYTES)) return false;
      const fits = unsent.length <= Math.max(0, room);
      const part = fits ? unsent : unsent.subarray(0, room);
      output.frame({
        type: FRAME.data,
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

  /** Ends the stream, and tells the client why. */
  reset(code: number): void {
    if (!this.isClosed) this.owner.output.control({ type: FRAME.reset, streamId: this.id }, [code]);
    this.close();
  }

  /** Ends the stream. */
  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.holdRequest(0);
    if (this.#blockedBytes > 0) this.owner.blocked.delete(this);
    this.#holdUnsent(0);
    this.resume();
    this.owner.onClosed(this);
  }

  /** Called when the last bytes have left. */
  protected onSent(): void {}

  /** Sends bytes of the body. Returns null if there was room for all, and else a promise for their end. */
  protected sendBody(bytes: Uint8Array, isLast: boolean): Promise<void> | null {
    this.#unsent = bytes;
    this.#isLast = isLast;
    if (this.pump()) return null;
    if (bytes.length <= COPIED_BYTES_MAX) this.#unsent = new Uint8Array(this.#unsent);
    this.#holdUnsent(bytes.length);
    this.owner.blocked.add(this);
    return this.wait();
  }

  /** Lets the client send more. */
  protected widenWindow(sizeBytes: number): void {
    this.owner.output.control({ type: FRAME.windowUpdate, streamId: this.id }, [sizeBytes]);
  }

  /** Waits for the client, until {@linkcode Http2Stream.resume}. */
  protected wait(): Promise<void> {
    this.#sendByMs = this.owner.clock.nowMs + this.owner.limits.answerMsMax;
    return new Promise((resolve) => this.#wake = resolve);
  }

  /** Ends that wait. */
  protected resume(): void {
    this.#sendByMs = Infinity;
    this.#wake();
  }

  /** Sets the size of what the stream holds of the request. */
  protected holdRequest(sizeBytes: number): void {
    this.owner.heldBytes += sizeBytes - this.#requestBytes;
    this.#requestBytes = sizeBytes;
  }

  #holdUnsent(sizeBytes: number): void {
    this.owner.heldBytes += sizeBytes - this.#blockedBytes;
    this.#blockedBytes = sizeBytes;
  }
}

/** Bodies wait while a write has this size. */
const WRITE_BYTES = 131_072;
const NO_BYTES = new Uint8Array();
const IGNORE = () => {};

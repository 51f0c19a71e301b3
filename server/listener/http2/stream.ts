/**
 * One request of an HTTP/2 connection, and its response.
 *
 * @module
 */

import { Buffer } from "node:buffer";
import { LIMITS } from "@raftkv/core";
import { ApiError } from "@raftkv/core/api";
import { ByteSlab, ByteWriter } from "@raftkv/core/codec";
import { cancelBody, type HttpRequest, type HttpResponse } from "../message.ts";
import { targetFailure, targetOf } from "../request_target.ts";
import { type ConnectionOptions, heldBytesMaxOf } from "../connection.ts";
import { asciiQueryOf } from "../http1/parser.ts";
import { ERROR, FLAG, FRAME, PAYLOAD_BYTES_MAX } from "./frames.ts";
import type { RequestHead } from "./headers.ts";
import type { Http2Output } from "./output.ts";
import type { Semaphore } from "../semaphore.ts";

/** The connection, as its streams see it. */
export interface StreamHost extends ConnectionOptions {
  readonly output: Http2Output;
  /** The streams that have bytes for which the client or the socket has no room. */
  readonly blocked: Set<Http2Stream>;
  /** The places for large responses, each held until it is sent. */
  readonly largeResponses: Semaphore;
  /** The size of the requests and of the unsent responses. */
  heldBytes: number;
  /** Takes a stream whose request has arrived or has failed, to call its `respond`. */
  readonly onRequest: (stream: Http2Stream) => void;
  readonly onClosed: (stream: Http2Stream) => void;
}

/** Receives a request, and sends its response no faster than the client takes it. */
export class Http2Stream {
  readonly id: number;
  readonly #host: StreamHost;
  readonly #headers: ReadonlyMap<string, string>;
  #failure: ApiError | null = null;
  #body: ByteWriter | null = null;
  #heldBytes = 0;
  #isRequestEnded = false;
  #response: "none" | "begun" | "ended" = "none";
  #isClosed = false;
  /** The bytes that wait for room, and whether the response ends with them. */
  #unsent: Uint8Array = NO_BYTES;
  #isLast = false;
  #reader: ReadableStreamDefaultReader<Uint8Array> | null = null;
  #room: Promise<void> | null = null;
  /** Ends a wait for the client. */
  #wake: () => void = IGNORE;
  /** The client's additions to the stream's window, less the bytes sent. */
  creditBytes = 0;
  deadlineMs: number;

  constructor(host: StreamHost, { id, head }: { readonly id: number; readonly head: RequestHead }) {
    this.id = id;
    this.#host = host;
    this.#headers = head.headers;
    this.#hold(head.sizeBytes);
    this.deadlineMs = host.clock.nowMs + host.limits.requestMsMax;
    if (head.failure !== null) this.#arrive(head.failure);
    else if (head.headers.get("expect")?.toLowerCase() === "100-continue") {
      host.output.head(id, { status: 100, headers: {} }, { isLast: false });
    }
  }

  /** Takes a part of the body. */
  onData(part: Uint8Array): void {
    if (this.#isRequestEnded) return this.reset(ERROR.streamClosed);
    if (this.#failure !== null) return;
    if ((this.#body?.sizeBytes ?? 0) + part.length > LIMITS.requestBytesMax) {
      return this.#arrive(new ApiError("body_too_large"));
    }
    // A client may repeat a request that is refused so.
    if (this.#host.heldBytes > heldBytesMaxOf(this.#host.budget) / 2) {
      return this.reset(ERROR.refusedStream);
    }
    this.#body ??= new ByteWriter(bodies.keep(bodies.reserve(part.length)));
    this.#body.raw(part);
    this.#hold(this.#heldBytes + part.length);
  }

  /** Takes the end of the request. */
  onEnd(): void {
    if (this.#isRequestEnded || this.#isClosed) return this.reset(ERROR.streamClosed);
    this.#isRequestEnded = true;
    if (this.#response === "ended") this.close();
    if (this.#failure !== null) return;
    const sizeBytes = this.#body?.sizeBytes ?? 0;
    if (Number(this.#headers.get("content-length") ?? sizeBytes) === sizeBytes) this.#arrive(null);
    else this.reset(ERROR.protocol);
  }

  /** Handles the request. Ends when the response is sent or, if that is a stream, has begun. */
  async respond(): Promise<void> {
    try {
      const response = await this.#host.handle(this.#request());
      this.#body = null;
      this.#hold(0);
      const isHead = this.#headers.get(":method") === "HEAD";
      if (this.#isClosed || isHead) cancelBody(response);
      if (this.#isClosed) return;
      const { status } = response;
      const body = typeof response.body === "string"
        ? Buffer.from(response.body)
        : response.body ?? NO_BYTES;
      const isStream = body instanceof ReadableStream;
      if (this.#response === "none") {
        const headers = { ...response.headers };
        if (!isStream && status !== 204 && status !== 304) {
          headers["content-length"] = `${body.length}`;
        }
        this.#begin({ status, headers }, isHead);
      }
      if (isHead) this.#onSent();
      else if (isStream) this.#sendStream(body).catch(() => this.reset(ERROR.internal));
      else if (!this.#send(body, true)) await this.#wait();
    } catch {
      this.reset(ERROR.internal);
    } finally {
      if (this.#room !== null) this.#host.largeResponses.release();
    }
  }

  /** Sends as many bytes as there is room for. Returns whether those were all. */
  pump(): boolean {
    const { output, blocked } = this.#host;
    do {
      const unsent = this.#unsent;
      const room = Math.min(
        output.windowBytes - (this.#reader === null ? 0 : output.reservedBytes),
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
    blocked.delete(this);
    this.#hold(0);
    this.#resume();
    if (this.#isLast) this.#onSent();
    return true;
  }

  /** Ends a wait for the client that has lasted too long. */
  expire(): void {
    if (this.#isRequestEnded || this.#failure !== null) this.reset(ERROR.cancel);
    else this.#arrive(new ApiError("request_timeout"));
  }

  /** Ends the stream, and tells the client why. */
  reset(code: number): void {
    if (!this.#isClosed) {
      this.#host.output.control({ type: FRAME.reset, streamId: this.id }, [code]);
    }
    this.close();
  }

  /** Ends the stream. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#hold(0);
    this.#reader?.cancel().catch(IGNORE);
    this.#resume();
    this.#host.blocked.delete(this);
    this.#host.onClosed(this);
  }

  #arrive(failure: ApiError | null): void {
    this.#failure = failure;
    this.deadlineMs = Infinity;
    this.#host.onRequest(this);
  }

  #request(): HttpRequest {
    const headers = this.#headers;
    const { path, query } = targetOf(headers.get(":path") ?? "/");
    const method = headers.get(":method") ?? "";
    return {
      path,
      query: asciiQueryOf(query),
      headers,
      method: method === "HEAD" ? "GET" : method,
      body: this.#failure === null && this.#body !== null ? this.#body.finish() : NO_BYTES,
      failure: this.#failure ?? targetFailure(path),
      sendHead: (head) => this.#sendHead(head),
      awaitRoom: () => this.#room ??= this.#host.largeResponses.acquire(),
    };
  }

  async #sendHead(head: Omit<HttpResponse, "body">): Promise<void> {
    if (!this.#isClosed) {
      this.#begin(head, false);
      this.#host.output.confirm(() => this.#resume());
      await this.#wait();
    }
    if (this.#isClosed) throw new ApiError("request_timeout", "The client disconnected.");
  }

  #begin({ status, headers }: Omit<HttpResponse, "body">, isLast: boolean): void {
    this.#response = "begun";
    headers.date = this.#host.clock.dateText;
    this.#host.output.head(this.id, { status, headers }, { isLast });
  }

  async #sendStream(body: ReadableStream<Uint8Array>): Promise<void> {
    const reader = this.#reader = body.getReader();
    while (!this.#isLast) {
      const { done, value = NO_BYTES } = await reader.read();
      if (this.#isClosed) return;
      if (!this.#send(value, done)) await this.#wait();
    }
  }

  #send(bytes: Uint8Array, isLast: boolean): boolean {
    this.#unsent = bytes;
    this.#isLast = isLast;
    if (this.pump()) return true;
    this.#hold(bytes.length);
    this.#host.blocked.add(this);
    return false;
  }

  #onSent(): void {
    this.#response = "ended";
    if (this.#isRequestEnded) return this.close();
    // Many clients read the refusal of a body only after they have sent it all.
    this.deadlineMs = this.#host.clock.nowMs + this.#host.limits.headersMsMax;
  }

  #wait(): Promise<void> {
    this.deadlineMs = this.#host.clock.nowMs + this.#host.limits.answerMsMax;
    return new Promise((resolve) => this.#wake = resolve);
  }

  #resume(): void {
    this.deadlineMs = Infinity;
    this.#wake();
  }

  #hold(sizeBytes: number): void {
    this.#host.heldBytes += sizeBytes - this.#heldBytes;
    this.#heldBytes = sizeBytes;
  }
}

/** Bodies wait while a write has this size. */
const WRITE_BYTES = 131_072;
const NO_BYTES = new Uint8Array();
const IGNORE = () => {};
const bodies = new ByteSlab();

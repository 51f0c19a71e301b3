// One request of an HTTP/2 connection, and its response.

import { Buffer } from "node:buffer";
import { ApiError } from "@raftkv/core/api";
import { ByteWriter, freeIfTransient } from "@raftkv/core/codec";
import { replaceWriterIfTooSmall } from "../joined_parts.ts";
import { bodyBytesMaxOf, cancelBody, type HttpRequest, type HttpResponse } from "../message.ts";
import { ambiguousPathFailure, parseRequestTarget } from "../request_target.ts";
import { READ_BEFORE_RESERVING_BYTES_MAX, type Reservation } from "../../flow/mod.ts";
import { allConnectionsBytesMax } from "../connection.ts";
import { percentEncodeNonAscii } from "../http1/parser.ts";
import { FLAG, type Frame, HTTP2_ERROR_CODE } from "./frames.ts";
import type { RequestHead } from "./headers.ts";
import {
  ADMITTED_BODY_WINDOW_BYTES,
  BLOCKED_BODY_COPY_BYTES_MAX,
  type Http2ConnectionContext,
  Http2Stream,
  requestSlab,
} from "./stream.ts";

/** Receives a whole request, and then sends its response. */
export class RequestStream extends Http2Stream {
  readonly #head: RequestHead;
  #failure: ApiError | null = null;
  #body: ByteWriter | null = null;
  /**
   * The received body bytes, including padding, which count against the stream's flow-control window.
   */
  #receivedBytes = 0;
  #isRequestEnded = false;
  #response: "none" | "begun" | "ended" = "none";
  #reader: ReadableStreamDefaultReader<Uint8Array> | null = null;
  #largeResponsePermit: Promise<void> | null = null;
  #onLeft: () => void = NO_OP;
  #onResponded: () => void = NO_OP;
  #isAdmitting = false;
  /** How many bytes of the connection's `admittedBodies` this request holds. */
  #admittedBytes = 0;
  #reservation: Reservation | undefined;

  constructor(
    owner: Http2ConnectionContext,
    { id, head }: { readonly id: number; readonly head: RequestHead },
  ) {
    super(owner, id);
    this.#head = head;
    this.holdRequest(head.sizeBytes);
    this.receiveByMs = owner.clock.nowMs + owner.limits.requestMsMax;
    if (head.failure !== null) this.#queueForHandler(head.failure);
    else if (head.headers.get("expect")?.toLowerCase() === "100-continue") {
      owner.output.head(id, { status: 100, headers: {} }, { isLast: false });
    }
  }

  onData({ flags, payload, sizeBytes }: Frame): void {
    if (this.#isRequestEnded) return this.reset(HTTP2_ERROR_CODE.streamClosed);
    this.#receivedBytes += sizeBytes;
    if ((flags & FLAG.endStream) === 0) this.onNarrowed();
    if (this.#failure !== null) return;
    const bodyBytes = (this.#body?.sizeBytes ?? 0) + payload.length;
    if (bodyBytes > bodyBytesMaxOf(this.#head.headers.get(":path") ?? "")) {
      return this.#queueForHandler(new ApiError("body_too_large"));
    }
    // REFUSED_STREAM tells the client that it may safely retry the request.
    if (this.owner.heldBytes > allConnectionsBytesMax(this.owner.budget) / 2) {
      return this.reset(HTTP2_ERROR_CODE.refusedStream);
    }
    this.#body ??= new ByteWriter(requestSlab.keep(requestSlab.reserve(payload.length)));
    this.#body = replaceWriterIfTooSmall(this.#body, payload.length);
    this.#body.raw(payload);
    this.holdRequest(this.#head.sizeBytes + bodyBytes);
  }

  override onNarrowed(): void {
    if (this.#isRequestEnded || this.#receivedBytes <= this.owner.streamWindowBytes / 2) return;
    if (!this.#isAdmitting) void this.#admit();
    this.#isAdmitting = true;
  }

  onEnd(): void {
    if (this.#isRequestEnded || this.isClosed) return this.reset(HTTP2_ERROR_CODE.streamClosed);
    this.#isRequestEnded = true;
    this.#reservation?.end();
    this.#releaseAdmittedAbove(this.#receivedBytes);
    if (this.#response === "ended") this.close();
    if (this.#failure !== null) return;
    const sizeBytes = this.#body?.sizeBytes ?? 0;
    const announcedBytes = Number(this.#head.headers.get("content-length") ?? sizeBytes);
    if (announcedBytes === sizeBytes) this.#queueForHandler(null);
    else this.reset(HTTP2_ERROR_CODE.protocol);
  }

  /**
   * Handles the request. Resolves when the response has been sent or, if its body is a stream, has
   * begun.
   */
  async respond(): Promise<void> {
    try {
      const response = await this.owner.handle(this.#request());
      this.#body = null;
      this.holdRequest(0);
      this.#releaseAdmittedAbove(0);
      const isHead = this.#head.headers.get(":method") === "HEAD";
      if (this.isClosed || isHead) cancelBody(response);
      if (this.isClosed) return;
      const { status } = response;
      const body = typeof response.body === "string"
        ? encodeUtf8PreferringScratch(response.body)
        : response.body ?? NO_BYTES;
      const isStream = body instanceof ReadableStream;
      if (this.#response === "none") {
        const headers = { ...response.headers };
        if (!isStream && status !== 204 && status !== 304) {
          headers["content-length"] = `${body.length}`;
        }
        this.#begin({ status, headers }, isHead);
      }
      if (isHead) this.onSent();
      else if (isStream) {
        // Endless streams leave the whole reserve of the connection's window unused, and finite
        // ones half of it. So unread watches cannot block a large response, nor a large response a
        // small one.
        this.reserveShare = response.isEndless === false ? 0.5 : 1;
        this.#sendStream(body).catch(() => this.reset(HTTP2_ERROR_CODE.internal));
      } else {
        const blocked = this.sendBody(body, true);
        if (blocked !== null) await blocked;
        if (this.#response === "ended") freeIfTransient(body);
      }
    } catch {
      this.reset(HTTP2_ERROR_CODE.internal);
    } finally {
      this.#onResponded();
      if (this.#largeResponsePermit !== null) this.owner.largeResponses.release();
    }
  }

  expire(): void {
    if (this.#isRequestEnded || this.#failure !== null) this.reset(HTTP2_ERROR_CODE.cancel);
    else this.#queueForHandler(new ApiError("request_timeout"));
  }

  override close(): void {
    this.#reader?.cancel().catch(NO_OP);
    this.#onLeft();
    this.#reservation?.end();
    this.#releaseAdmittedAbove(0);
    super.close();
  }

  protected override onSent(): void {
    this.#response = "ended";
    if (this.#isRequestEnded) return this.close();
    // Keep the stream open for a while: many clients read an error only after they have sent the
    // whole body.
    this.receiveByMs = this.owner.clock.nowMs + this.owner.limits.headersMsMax;
  }

  /**
   * Opens the flow-control window for the rest of the body, once the connection and the node have
   * memory for it.
   */
  async #admit(): Promise<void> {
    const { headers } = this.#head;
    const { admittedBodies, budget } = this.owner;
    const bytesMax = bodyBytesMaxOf(headers.get(":path") ?? "");
    const sizeBytes = Math.min(Number(headers.get("content-length")) || bytesMax, bytesMax);
    await admittedBodies.acquire(sizeBytes);
    if (this.isClosed || this.#isRequestEnded) return admittedBodies.release(sizeBytes);
    this.#admittedBytes = sizeBytes;
    if (sizeBytes > READ_BEFORE_RESERVING_BYTES_MAX) {
      await (this.#reservation = budget?.reserve())?.ready;
    }
    if (!this.isClosed) this.widenWindow(ADMITTED_BODY_WINDOW_BYTES);
  }

  /** Releases this request's share of `admittedBodies` down to `bytesMax`. */
  #releaseAdmittedAbove(bytesMax: number): void {
    if (this.#admittedBytes <= bytesMax) return;
    this.owner.admittedBodies.release(this.#admittedBytes - bytesMax);
    this.#admittedBytes = bytesMax;
  }

  override get awaitsBody(): boolean {
    return !this.#isRequestEnded && this.#failure === null;
  }

  get path(): string {
    return this.#head.headers.get(":path") ?? "";
  }

  #queueForHandler(failure: ApiError | null): void {
    this.#failure = failure;
    this.receiveByMs = Infinity;
    this.owner.onRequest(this);
  }

  #request(): HttpRequest {
    const { headers } = this.#head;
    const { path, query } = parseRequestTarget(headers.get(":path") ?? "/");
    const method = headers.get(":method") ?? "";
    return {
      path,
      query: percentEncodeNonAscii(query),
      headers,
      connection: this.connection,
      decoding: method === "GET" || this.overtakes ? undefined : this.owner.decoding,
      method: method === "HEAD" ? "GET" : method,
      body: this.#failure === null && this.#body !== null ? this.#body.finish() : NO_BYTES,
      failure: this.#failure ?? ambiguousPathFailure(path),
      sendHead: (head) => this.#sendHead(head),
      awaitRoom: () => this.#largeResponsePermit ??= this.owner.largeResponses.acquire(),
      whenSent: (onSent) => this.#onResponded = onSent,
      watchClient: (onLeft) => this.isClosed ? onLeft() : this.#onLeft = onLeft,
    };
  }

  async #sendHead(head: Omit<HttpResponse, "body">): Promise<void> {
    if (!this.isClosed) {
      this.#begin(head, false);
      this.owner.output.confirm(() => this.resume());
      await this.wait();
    }
    if (this.isClosed) throw new ApiError("request_timeout", "The client disconnected.");
  }

  #begin({ status, headers }: Omit<HttpResponse, "body">, isLast: boolean): void {
    this.#response = "begun";
    headers.date = this.owner.clock.dateText;
    this.owner.output.head(this.id, { status, headers }, { isLast });
  }

  async #sendStream(body: ReadableStream<Uint8Array>): Promise<void> {
    const reader = this.#reader = body.getReader();
    for (;;) {
      const { done, value = NO_BYTES } = await reader.read();
      if (this.isClosed) return;
      if (value.length === 0 && !done) continue;
      const blocked = this.sendBody(value, done);
      if (done) return;
      if (blocked !== null) await blocked;
    }
  }
}

/**
 * Encodes a response body as UTF-8. A small one is in a shared buffer, and valid only until the
 * next call.
 */
function encodeUtf8PreferringScratch(text: string): Uint8Array {
  if (3 * text.length > utf8Scratch.length) return Buffer.from(text);
  return utf8Scratch.subarray(0, encoder.encodeInto(text, utf8Scratch).written);
}

const utf8Scratch = new Uint8Array(BLOCKED_BODY_COPY_BYTES_MAX);
const encoder = new TextEncoder();
const NO_BYTES = new Uint8Array();
const NO_OP = () => {};

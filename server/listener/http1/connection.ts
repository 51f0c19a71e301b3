// Serves HTTP/1.1 on one connection.
//
// Pipelined requests are handled one at a time. `Upgrade: h2c`, which RFC 9113 deprecates, is
// ignored. A body that is announced as too large gets 413 instead of `100 Continue`.

import { ApiError } from "@raftkv/core/api";
import { freeBytes } from "@raftkv/core/internal";
import { cancelBody, failureResponse, type HttpResponse } from "../message.ts";
import { REQUEST_COST, SLICE_COST } from "../../flow/limits.ts";
import { type Reservation, UNRESERVED_BYTES } from "../../flow/mod.ts";
import { type Connection, type ConnectionOptions, end, writeAll } from "../connection.ts";
import { Http1Parser, type Http1Request } from "./parser.ts";
import { ChunkFramer, LAST_CHUNK, ResponseWriter } from "./response.ts";
import type { ByteStream } from "../../host/host.ts";

/**
 * Serves the requests of one connection, one after the other. The responses to those that came in one read
 * leave in one write. While a client does not take its responses, no further request of it is handled.
 */
export class Http1Connection implements Connection {
  readonly #stream: ByteStream;
  readonly #options: ConnectionOptions;
  readonly #parser: Http1Parser;
  readonly #writer = new ResponseWriter();
  /** The time at which the arriving request began to arrive. */
  #begunMs: number | null = null;
  /** A read that began while a response was sent. */
  #early: Promise<number | null> | null = null;
  #reservation: Reservation | undefined;
  /** The callbacks of the responses that have not been written yet. */
  readonly #unsent: (() => void)[] = [];
  #isClosing = false;
  /** Whether the connection is between two requests. */
  #isIdle = true;
  waitingSinceMs: number;
  heldBytes = 0;
  deadlineMs: number;

  constructor(stream: ByteStream, options: ConnectionOptions) {
    const { limits, clock } = options;
    this.#stream = stream;
    this.#options = options;
    this.#parser = new Http1Parser(limits);
    this.waitingSinceMs = clock.nowMs;
    this.deadlineMs = clock.nowMs + limits.headersMsMax;
  }

  /**
   * Serves until one side closes the connection, and returns null, or until a request asks for another
   * protocol, and returns that request.
   */
  async serve(): Promise<Http1Request | null> {
    const { limits, clock, budget, admit, onReceived } = this.#options;
    // All that a usual request waits for is awaited here, since each async function costs it time.
    for (let next: Http1Request | null = null;;) {
      while (next === null) {
        if (!this.#awaitsMore()) return null;
        if (this.#parser.takeExpectation()) await writeAll(this.#stream, CONTINUE);
        if (this.heldBytes > UNRESERVED_BYTES) {
          await (this.#reservation ??= budget?.reserve())?.ready;
        }
        const sizeBytes = await (this.#early ?? this.#stream.read(this.#parser.space()));
        this.#early = null;
        if (this.heldBytes > 0) onReceived?.(sizeBytes ?? 0);
        this.#parser.received(sizeBytes ?? 0);
        next = sizeBytes === null ? this.#parser.cutOff() : this.#parser.next();
        if (sizeBytes === null && next === null) return null;
      }
      this.#reservation?.end();
      this.#reservation = undefined;
      this.#begunMs = null;
      this.heldBytes = 0;
      this.#isIdle = false;
      this.waitingSinceMs = this.deadlineMs = Infinity;
      if (next.protocol !== "http/1.1") {
        await this.#write();
        return next;
      }
      if (!await this.#respond(next)) break;
      freeBytes(next.body);
      // V8 keeps the request in this suspended function for as long as the connection is idle.
      next.body = NO_BYTES;
      next = this.#parser.next();
      if (next !== null && !this.#writer.isFull) {
        // The admission of a read covers only its first request.
        await admit(REQUEST_COST);
        continue;
      }
      for (const bytes of this.#writer.take()) {
        const written = await this.#beginWrite(bytes);
        if (written < bytes.length) await writeAll(this.#stream, bytes.subarray(written));
      }
      this.heldBytes = 0;
      this.deadlineMs = Infinity;
      this.#writer.release();
      this.#onSent();
      // Responses that fill the writer are the work of a slice.
      if (next !== null) await admit(SLICE_COST);
      this.waitingSinceMs = clock.nowMs;
      this.deadlineMs = clock.nowMs + limits.idleMsMax;
    }
    await this.#write();
    await this.#discardRest();
    return null;
  }

  /** Sends the reason for which the node does not speak the protocol that the last request asks for. */
  async refuse(failure: ApiError): Promise<void> {
    const { dateText } = this.#options.clock;
    const response = failureResponse(failure);
    // The only protocol that the node refuses here (RFC 6455, section 4.4).
    response.headers["sec-websocket-version"] = "13";
    this.#writer.add(response, { ...CLOSING, dateText });
    await this.#write();
    await this.#discardRest();
  }

  /** Returns the bytes after the last request. */
  rest(): Uint8Array {
    return this.#parser.rest();
  }

  close(): void {
    this.#isClosing = true;
    if (this.#isIdle) this.terminate();
  }

  terminate(): void {
    this.#reservation?.end();
    this.#onSent();
    end(this.#stream);
  }

  expire(): void {
    if (this.#begunMs === null) return this.terminate();
    this.#begunMs = null;
    const { dateText } = this.#options.clock;
    this.#writer.add(failureResponse(new ApiError("request_timeout")), { ...CLOSING, dateText });
    void this.#write().catch(() => {}).finally(() => this.terminate());
  }

  /** Sets the time limit for the next bytes. Returns whether the connection wants any. */
  #awaitsMore(): boolean {
    const { limits, clock } = this.#options;
    const { arriving } = this.#parser;
    this.#isIdle = arriving === null;
    if (arriving === null) return !this.#isClosing;
    this.heldBytes = this.#parser.heldBytes;
    this.#begunMs ??= clock.nowMs;
    this.deadlineMs = this.#begunMs +
      (arriving === "head" ? limits.headersMsMax : limits.requestMsMax);
    return true;
  }

  /** Handles a request, apart from `serve`, which would keep the response while the connection is idle. */
  #respond(request: Http1Request): Promise<boolean> {
    request.watchClient = this.#watchClient;
    request.whenSent = this.#whenSent;
    return Promise.resolve(this.#options.handle(request)).then((response) =>
      this.#send(request, response)
    );
  }

  readonly #whenSent = (onSent: () => void): void => void this.#unsent.push(onSent);

  #onSent(): void {
    while (this.#unsent.length > 0) this.#unsent.pop()!();
  }

  readonly #watchClient = (onLeft: () => void): void => {
    this.#readEarly().then((sizeBytes) => sizeBytes === null && onLeft(), onLeft);
  };

  /** Only a read tells that the client has left while there is nothing to send. */
  #readEarly(): Promise<number | null> {
    return this.#early ??= this.#stream.read(this.#parser.space());
  }

  /**
   * Adds a response to the writer; a stream is sent, and takes a promise. Returns whether the connection
   * may serve further requests.
   */
  #send(request: Http1Request, response: HttpResponse): boolean | Promise<boolean> {
    const { isHead } = request;
    const { body, isEndless = true } = response;
    const isStream = typeof body === "object" && body instanceof ReadableStream;
    const isSizedStream = isStream && "content-length" in response.headers;
    const takesChunks = request.takesChunks && !isSizedStream;
    // Without chunks or a length, the end of the connection is the end of the stream.
    const keepsAlive = request.keepsAlive && (takesChunks || isSizedStream || !isStream) &&
      !this.#isClosing;
    const { dateText } = this.#options.clock;
    this.#writer.add(response, { isHead, takesChunks, keepsAlive, dateText });
    if (isHead) cancelBody(response);
    if (!isStream || isHead) return keepsAlive;
    return this.#sendStream(body, { takesChunks, isEndless }).then((isWhole) =>
      isWhole && keepsAlive
    );
  }

  /** Sends a stream no faster than the client reads it. Returns whether the client was there to its end. */
  async #sendStream(
    body: ReadableStream<Uint8Array>,
    { takesChunks, isEndless }: { readonly takesChunks: boolean; readonly isEndless: boolean },
  ): Promise<boolean> {
    const reader = body.getReader();
    const chunks = new ChunkFramer();
    let isLeft = false;
    const onLeft = () => {
      isLeft = true;
      reader.cancel().catch(() => {});
    };
    // A client that has closed only its own half still takes a body that ends (RFC 9112, section 9.6).
    this.#readEarly().then((sizeBytes) => sizeBytes === null && isEndless && onLeft(), onLeft);
    try {
      await this.#write();
      for (;;) {
        const { done, value } = await reader.read();
        if (isLeft) return false;
        if (done) break;
        const bytes = takesChunks ? chunks.frame(value) : value;
        if (bytes.length === 0) continue;
        this.#writer.addBytes(bytes);
        await this.#write();
      }
      if (takesChunks) this.#writer.addBytes(LAST_CHUNK);
      return true;
    } catch {
      // Without the last chunk, the client does not take the body for complete.
      reader.cancel().catch(() => {});
      this.terminate();
      return false;
    }
  }

  /** Writes all that the writer holds. */
  async #write(): Promise<void> {
    for (const bytes of this.#writer.take()) {
      const written = await this.#beginWrite(bytes);
      if (written < bytes.length) await writeAll(this.#stream, bytes.subarray(written));
      this.heldBytes = 0;
      this.deadlineMs = Infinity;
    }
    this.#writer.release();
    this.#onSent();
  }

  /** Writes some of the bytes. A client that does not take them all in time is disconnected. */
  #beginWrite(bytes: Uint8Array): Promise<number> {
    const { clock, limits } = this.#options;
    this.deadlineMs = clock.nowMs + limits.answerMsMax;
    this.heldBytes = bytes.length;
    return this.#stream.write(bytes);
  }

  /**
   * Ends the connection when the client has, too: to close it with bytes unread would destroy the response
   * on its way (RFC 9112, section 9.6).
   */
  async #discardRest(): Promise<void> {
    const { clock, limits } = this.#options;
    this.deadlineMs = clock.nowMs + limits.headersMsMax;
    this.#isIdle = true;
    this.waitingSinceMs = clock.nowMs;
    await this.#stream.closeWrite();
    while (await (this.#early ?? this.#stream.read(DISCARDED)) !== null) this.#early = null;
  }
}

const NO_BYTES = new Uint8Array();
const DISCARDED = new Uint8Array(65_536);
const CLOSING = { isHead: false, takesChunks: true, keepsAlive: false };
const CONTINUE = new TextEncoder().encode("HTTP/1.1 100 Continue\r\n\r\n");

// Serves HTTP/1.1 on one connection.
//
// Pipelined requests are handled one at a time. `Upgrade: h2c`, which RFC 9113 deprecates, is
// ignored. A body that is announced as too large gets 413 instead of `100 Continue`.

import { ApiError } from "@raftkv/core/api";
import { freeIfTransient } from "@raftkv/core/codec";
import { cancelBody, failureResponse, type HttpResponse } from "../message.ts";
import { ADMITTED_COST_PER_SLICE_MAX, REQUEST_COST } from "../../flow/limits.ts";
import { READ_BEFORE_RESERVING_BYTES_MAX, type Reservation } from "../../flow/mod.ts";
import { closeQuietly, type Connection, type ConnectionOptions, writeAll } from "../connection.ts";
import { Http1Parser, type Http1Request } from "./parser.ts";
import { ChunkFramer, LAST_CHUNK, ResponseBuffer } from "./response.ts";
import type { ByteStream } from "../../host/host.ts";

/**
 * Serves the requests of one HTTP/1.1 connection, one after the other. Small responses to requests
 * that arrived in one read are sent in one write. While the client does not read its responses, none
 * of its further requests is handled.
 */
export class Http1Connection implements Connection {
  readonly #stream: ByteStream;
  readonly #options: ConnectionOptions;
  readonly #parser: Http1Parser;
  readonly #writer = new ResponseBuffer();
  /** When the first bytes of the incomplete request arrived; null between requests. */
  #begunMs: number | null = null;
  /**
   * A socket read that was started early, while a request was still being served, to detect a
   * disconnect.
   */
  #earlyRead: Promise<number | null> | null = null;
  #reservation: Reservation | undefined;
  /** The `whenSent` callbacks of the responses that have not been written yet. */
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
    // Everything that an ordinary request waits for is awaited inline, since each async function
    // adds to its time.
    for (let next: Http1Request | null = null;;) {
      while (next === null) {
        if (!this.#awaitsMore()) return null;
        if (this.#parser.takeExpectation()) await writeAll(this.#stream, CONTINUE_RESPONSE);
        if (this.heldBytes > READ_BEFORE_RESERVING_BYTES_MAX) {
          await (this.#reservation ??= budget?.reserve())?.ready;
        }
        const sizeBytes = await (this.#earlyRead ?? this.#stream.read(this.#parser.space()));
        this.#earlyRead = null;
        if (this.heldBytes > 0) onReceived?.(sizeBytes ?? 0);
        this.#parser.received(sizeBytes ?? 0);
        next = sizeBytes === null ? this.#parser.takeTruncatedRequest() : this.#parser.next();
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
      freeIfTransient(next.body);
      // Drop the body: V8 keeps the request alive in this suspended function for as long as the
      // connection is idle.
      next.body = NO_BYTES;
      next = this.#parser.next();
      if (next !== null && !this.#writer.isFull) {
        // Admitting a socket read pays only for the first request in it.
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
      // The responses have filled the writer, which counts as a whole time slice of work.
      if (next !== null) await admit(ADMITTED_COST_PER_SLICE_MAX);
      this.waitingSinceMs = clock.nowMs;
      this.deadlineMs = clock.nowMs + limits.idleMsMax;
    }
    await this.#write();
    await this.#discardRest();
    return null;
  }

  /** Responds with an error to a refused protocol upgrade, and closes the connection. */
  async refuse(failure: ApiError): Promise<void> {
    const { dateText } = this.#options.clock;
    const response = failureResponse(failure);
    // WebSocket is the only protocol that the node refuses here (RFC 6455, section 4.4).
    response.headers["sec-websocket-version"] = "13";
    this.#writer.add(response, { ...CLOSING_RESPONSE_OPTIONS, dateText });
    await this.#write();
    await this.#discardRest();
  }

  /** Returns the unparsed bytes after the last request, which belong to the upgraded protocol. */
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
    closeQuietly(this.#stream);
  }

  expire(): void {
    if (this.#begunMs === null) return this.terminate();
    this.#begunMs = null;
    const { dateText } = this.#options.clock;
    this.#writer.add(failureResponse(new ApiError("request_timeout")), {
      ...CLOSING_RESPONSE_OPTIONS,
      dateText,
    });
    void this.#write().catch(() => {}).finally(() => this.terminate());
  }

  /**
   * Sets the deadline for the rest of an incomplete request. Returns whether to read on: false if
   * the connection is idle and closing.
   */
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

  /**
   * Handles one request. It is separate from `serve`, whose suspended frame would keep the response
   * in memory while the connection is idle.
   */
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

  /**
   * Starts the next socket read early. While there is nothing to send, only a read reveals that the
   * client has disconnected.
   */
  #readEarly(): Promise<number | null> {
    return this.#earlyRead ??= this.#stream.read(this.#parser.space());
  }

  /**
   * Adds a response to the writer. A streamed body is sent right away, and the result is then a
   * promise. Returns whether the connection may serve further requests.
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

  /**
   * Sends a streamed body no faster than the client reads it. Returns whether the whole body was sent.
   */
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
    // A client that has closed only its sending side still gets a finite body (RFC 9112, section 9.6).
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
      // The final chunk is not sent, so the client can tell that the body is incomplete.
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

  /**
   * Starts to write bytes, and returns how many were written. It sets the deadline by which the
   * client must have read them all.
   */
  #beginWrite(bytes: Uint8Array): Promise<number> {
    const { clock, limits } = this.#options;
    this.deadlineMs = clock.nowMs + limits.answerMsMax;
    this.heldBytes = bytes.length;
    return this.#stream.write(bytes);
  }

  /**
   * Closes the sending side, and discards input until the client closes too. Closing with unread
   * input would destroy the response in transit (RFC 9112, section 9.6).
   */
  async #discardRest(): Promise<void> {
    const { clock, limits } = this.#options;
    this.deadlineMs = clock.nowMs + limits.headersMsMax;
    this.#isIdle = true;
    this.waitingSinceMs = clock.nowMs;
    await this.#stream.closeWrite();
    while (await (this.#earlyRead ?? this.#stream.read(DISCARD_BUFFER)) !== null) {
      this.#earlyRead = null;
    }
  }
}

const NO_BYTES = new Uint8Array();
const DISCARD_BUFFER = new Uint8Array(65_536);
const CLOSING_RESPONSE_OPTIONS = { isHead: false, takesChunks: true, keepsAlive: false };
const CONTINUE_RESPONSE = new TextEncoder().encode("HTTP/1.1 100 Continue\r\n\r\n");

// Serves HTTP/2 on one connection (RFC 9113), without push and priorities.

import { DecodeError } from "@raftkv/core/codec";
import {
  allConnectionsBytesMax,
  closeQuietly,
  type Connection,
  type ConnectionOptions,
} from "../connection.ts";
import { type DecodedHeaderField, HpackDecoder } from "./hpack.ts";
import {
  FLAG,
  type Frame,
  FRAME_TYPE,
  FrameReader,
  HTTP2_ERROR_CODE,
  Http2ConnectionError,
  PAYLOAD_BYTES_MAX,
  u32At,
} from "./frames.ts";
import { FREELY_KEPT_HEAD_BYTES_MAX, parseRequestHead, type RequestHead } from "./headers.ts";
import { Http2Output } from "./output.ts";
import { GrpcCallStream } from "./call_stream.ts";
import { RequestQueue } from "./request_queue.ts";
import { RequestStream } from "./request_stream.ts";
import {
  type Http2ConnectionContext,
  type Http2Stream,
  NORMAL_WINDOW_BYTES,
  THROTTLED_WINDOW_BYTES,
} from "./stream.ts";
import { isGrpc } from "../grpc.ts";
import { HTTP2_BODY_BYTES_PER_CONNECTION_MAX } from "../../flow/limits.ts";
import { Semaphore } from "../../flow/mod.ts";
import type { ByteStream, Timer } from "../../host/host.ts";
import { runSteps, type Steps } from "../../steps.ts";
import { applySettings, encodeSettings, WINDOW_BYTES_MAX } from "./settings.ts";

/**
 * Serves one HTTP/2 connection. It passes each frame to its stream, and bounds the work that the
 * client can cause.
 */
export class Http2Connection implements Connection {
  readonly #socket: ByteStream;
  readonly #owner: Http2ConnectionContext;
  readonly #output: Http2Output;
  readonly #hpack = new HpackDecoder();
  readonly #streams = new Map<number, Http2Stream>();
  readonly #requests: RequestQueue;
  #lastId = 0;
  /**
   * The header fields of the last request and their parsed form, which is reused if the next
   * request repeats them.
   */
  #last: { readonly fields: readonly DecodedHeaderField[]; readonly head: RequestHead } | null =
    null;
  #reader: FrameReader | null = null;
  /**
   * The flow-control window of the connection. It bounds what a client can send before it learns
   * that the windows of its streams have shrunk.
   */
  readonly #windowBytes: number;
  /**
   * The received body bytes that have not yet been credited to the connection's flow-control window.
   */
  #receivedBytes = 0;
  /** Whether the connection has had a call of gRPC. */
  #hasGrpcCalls = false;
  /** When the node last read bytes from the client, and whether it has sent a ping since. */
  #lastReadMs = 0;
  #isPinged = false;
  #state: "open" | "closing" | "ended" = "open";
  /** Whether the client has broken the protocol, so that no further frame is read. */
  #isBroken = false;
  /** The timer that closes the socket after a graceful end; null once the socket is closed. */
  #linger: Timer | undefined | null;
  waitingSinceMs: number;

  constructor(socket: ByteStream, options: ConnectionOptions) {
    const { clock } = options;
    this.#socket = socket;
    this.#windowBytes = Math.max(
      CONNECTION_WINDOW_BYTES_MIN,
      Math.floor(allConnectionsBytesMax(options.budget) / TOTAL_MEMORY_TO_WINDOW_RATIO),
    );
    this.#output = new Http2Output(socket, { clock, onWritten: () => this.#pump() });
    this.#requests = new RequestQueue(options);
    this.#owner = {
      ...options,
      output: this.#output,
      blocked: new Set(),
      largeResponses: new Semaphore(CONCURRENT_LARGE_RESPONSES_MAX),
      admittedBodies: new Semaphore(HTTP2_BODY_BYTES_PER_CONNECTION_MAX),
      decoding: new Semaphore(1),
      streamWindowBytes: NORMAL_WINDOW_BYTES,
      heldBytes: 0,
      onRequest: (stream) => this.#requests.add(stream),
      onClosed: (stream) => this.#onClosed(stream),
      terminate: () => this.terminate(),
    };
    this.waitingSinceMs = clock.nowMs;
  }

  get heldBytes(): number {
    return this.#owner.heldBytes + this.#output.sizeBytes + (this.#reader?.heldBytes ?? 0);
  }

  get deadlineMs(): number {
    const { idleMsMax, answerMsMax } = this.#owner.limits;
    let firstMs = Math.min(
      this.waitingSinceMs + idleMsMax,
      this.#output.writingSinceMs + answerMsMax,
      this.#silentUntilMs,
    );
    for (const { deadlineMs } of this.#streams.values()) firstMs = Math.min(firstMs, deadlineMs);
    return firstMs;
  }

  /** Whether incoming frames are still processed instead of discarded. */
  get #isReading(): boolean {
    return this.#state !== "ended" && !this.#isBroken;
  }

  /**
   * The time at which a silent gRPC client is pinged, or disconnected if it already was. A call may
   * be silent for days, so only a ping reveals that the client's machine is gone.
   */
  get #silentUntilMs(): number {
    if (!this.#hasGrpcCalls) return Infinity;
    const { idleMsMax, answerMsMax } = this.#owner.limits;
    return this.#lastReadMs + idleMsMax + (this.#isPinged ? answerMsMax : 0);
  }

  /**
   * Serves until the connection ends.
   *
   * @param received The bytes after the part of the preface that looks like HTTP/1.1.
   */
  async serve(received: Uint8Array): Promise<void> {
    const { headerBytesMax } = this.#owner.limits;
    // The reader allows four times the limit, so that headers somewhat beyond it still get a 431.
    const reader = this.#reader = new FrameReader(received, 4 * headerBytesMax);
    this.#sendSettings(NORMAL_WINDOW_BYTES);
    this.#output.control({ type: FRAME_TYPE.windowUpdate, streamId: 0 }, [this.#windowBytes]);
    try {
      for (;;) {
        if (this.#isReading) this.#readFrames(reader);
        // A client that does not read must not be able to ask for more.
        if (this.#output.sizeBytes > UNSENT_OUTPUT_BYTES_MAX) await this.#output.flushed;
        const isEnded = !this.#isReading;
        const sizeBytes = await this.#socket.read(isEnded ? DISCARD_BUFFER : reader.space());
        if (sizeBytes === null) return;
        if (!isEnded) reader.received(sizeBytes);
        this.#lastReadMs = this.#owner.clock.nowMs;
        this.#isPinged = false;
      }
    } finally {
      this.terminate();
    }
  }

  expire(): void {
    const { clock: { nowMs }, limits, blocked } = this.#owner;
    if (this.#output.writingSinceMs + limits.answerMsMax < nowMs) return this.terminate();
    if (this.#streams.size === 0) return this.close();
    if (this.#silentUntilMs < nowMs) {
      if (this.#isPinged) return this.terminate();
      this.#isPinged = true;
      this.#output.ping();
    }
    for (const stream of this.#streams.values()) {
      if (stream.deadlineMs >= nowMs) continue;
      // The connection's flow-control window is used up, so no other response could be sent either.
      if (blocked.has(stream) && this.#output.windowBytes === 0) return this.terminate();
      stream.expire();
    }
    this.#requests.dispatch();
  }

  close(): void {
    if (this.#state !== "open") return;
    this.#goAway(HTTP2_ERROR_CODE.none);
  }

  terminate(): void {
    this.#state = "ended";
    this.#linger?.cancel();
    this.#linger = null;
    closeQuietly(this.#socket);
    this.#closeStreams();
  }

  /**
   * Closes all streams. If there are thousands, the work is spread over time slices of the scheduler.
   */
  #closeStreams(): void {
    this.#requests.clear();
    void runSteps(closeStreamsInSteps(this.#streams.values()), this.#owner.host);
  }

  /**
   * Adjusts the flow-control window of all streams to the memory that the connection holds. In a
   * burst the windows shrink, so that requests wait at the client. Closing the connection's window
   * instead would also stop the requests that are already admitted.
   */
  #adjustStreamWindows(): void {
    const { heldBytes, streamWindowBytes, budget } = this.#owner;
    const bytesMax = budget?.isCrowded ? NORMAL_WINDOW_BYTES : allConnectionsBytesMax(budget) / 16;
    const isTight =
      heldBytes > (streamWindowBytes === THROTTLED_WINDOW_BYTES ? bytesMax / 2 : bytesMax);
    const windowBytes = isTight ? THROTTLED_WINDOW_BYTES : NORMAL_WINDOW_BYTES;
    if (windowBytes === streamWindowBytes || this.#state === "ended") return;
    this.#sendSettings(windowBytes);
    if (windowBytes > streamWindowBytes) return;
    for (const stream of this.#streams.values()) stream.onNarrowed();
  }

  #readFrames(reader: FrameReader): void {
    let lastId = 0;
    try {
      for (let frame = reader.next(); frame !== null; frame = reader.next()) {
        this.#onFrame(frame);
        if (frame.type === FRAME_TYPE.headers || frame.type === FRAME_TYPE.data) {
          lastId = frame.streamId;
        }
      }
    } catch (error) {
      if (!(error instanceof Http2ConnectionError || error instanceof DecodeError)) throw error;
      this.#goAway(
        error instanceof Http2ConnectionError ? error.code : HTTP2_ERROR_CODE.compression,
      );
      this.#isBroken = true;
      this.#closeStreams();
    }
    this.#adjustStreamWindows();
    // Deno's KV client has Nagle's algorithm on, and so holds the rest of a request until TCP
    // acknowledges its start, which Linux delays by 40 ms. Any frame carries that acknowledgement.
    if (this.#streams.get(lastId)?.awaitsBody) this.#credit(1);
    this.#pump();
    this.#requests.dispatch();
  }

  /** Widens the flow-control window of the connection. */
  #credit(sizeBytes: number): void {
    this.#output.control({ type: FRAME_TYPE.windowUpdate, streamId: 0 }, [sizeBytes]);
    this.#receivedBytes -= sizeBytes;
  }

  #onFrame(frame: Frame): void {
    const { type, flags, streamId, payload } = frame;
    switch (type) {
      case FRAME_TYPE.headers:
        return this.#onHeaders(frame);
      case FRAME_TYPE.data:
        return this.#onData(frame);
      case FRAME_TYPE.reset:
        return this.#streamOf(streamId)?.close();
      case FRAME_TYPE.windowUpdate:
        return this.#onWindowUpdate(streamId, u32At(payload, 0) & WINDOW_BYTES_MAX);
      case FRAME_TYPE.settings:
        return (flags & FLAG.ack) === 0 ? this.#onSettings(payload) : undefined;
      case FRAME_TYPE.ping:
        return (flags & FLAG.ack) === 0
          ? this.#output.frame({ type, flags: FLAG.ack, streamId }, payload)
          : this.#output.onPong();
    }
  }

  #onHeaders({ flags, streamId: id, payload }: Frame): void {
    const fields = this.#hpack.decode(payload);
    const isLast = (flags & FLAG.endStream) !== 0;
    if (id <= this.#lastId) {
      // Trailers.
      const stream = this.#streams.get(id);
      return isLast ? stream?.onEnd() : stream?.reset(HTTP2_ERROR_CODE.protocol);
    }
    this.#lastId = id;
    const head = fields === this.#last?.fields
      ? this.#last.head
      : parseRequestHead(fields, this.#owner.limits.headerBytesMax);
    this.#last = head !== null && head.sizeBytes <= FREELY_KEPT_HEAD_BYTES_MAX
      ? { fields, head }
      : null;
    if (head === null || this.#state !== "open" || this.#streams.size >= STREAMS_MAX) {
      const code = head === null ? HTTP2_ERROR_CODE.protocol : HTTP2_ERROR_CODE.refusedStream;
      return this.#output.control({ type: FRAME_TYPE.reset, streamId: id }, [code]);
    }
    const isCall = this.#owner.handleGrpc !== undefined && isGrpc(head.headers);
    if (isCall && !this.#hasGrpcCalls) {
      this.#hasGrpcCalls = true;
      this.#lastReadMs = this.#owner.clock.nowMs;
    }
    const stream = new (isCall ? GrpcCallStream : RequestStream)(this.#owner, { id, head });
    this.#streams.set(id, stream);
    this.waitingSinceMs = Infinity;
    if (isLast) stream.onEnd();
  }

  #onData(frame: Frame): void {
    const { flags, streamId, sizeBytes } = frame;
    const stream = this.#streamOf(streamId);
    stream?.onData(frame);
    this.#owner.onReceived?.(sizeBytes);
    if ((flags & FLAG.endStream) !== 0) stream?.onEnd();
    this.#receivedBytes += sizeBytes;
    if (this.#receivedBytes < this.#windowBytes / 4) return;
    // The client must learn of smaller windows before it may send more.
    this.#adjustStreamWindows();
    this.#credit(this.#receivedBytes);
  }

  #onWindowUpdate(streamId: number, sizeBytes: number): void {
    if (sizeBytes === 0) throw new Http2ConnectionError(HTTP2_ERROR_CODE.protocol);
    const output = this.#output;
    const stream = this.#streamOf(streamId);
    if (streamId === 0) output.windowBytes += sizeBytes;
    if (output.windowBytes > WINDOW_BYTES_MAX) {
      throw new Http2ConnectionError(HTTP2_ERROR_CODE.flowControl);
    }
    if (output.windowBytes >= 4 * SEND_WINDOW_RESERVE_BYTES) {
      output.reservedBytes = SEND_WINDOW_RESERVE_BYTES;
    }
    if (stream === undefined) return;
    stream.creditBytes += sizeBytes;
    if (output.streamWindowBytes + stream.creditBytes > WINDOW_BYTES_MAX) {
      stream.reset(HTTP2_ERROR_CODE.flowControl);
    }
  }

  #onSettings(payload: Uint8Array): void {
    applySettings(payload, this.#output);
    this.#output.frame(
      { type: FRAME_TYPE.settings, flags: FLAG.ack, streamId: 0 },
      new Uint8Array(),
    );
  }

  #sendSettings(streamWindowBytes: number): void {
    this.#owner.streamWindowBytes = streamWindowBytes;
    const payload = encodeSettings({ streamsMax: STREAMS_MAX, streamWindowBytes });
    this.#output.frame({ type: FRAME_TYPE.settings, flags: 0, streamId: 0 }, payload);
  }

  /** Returns an open stream. Frames for a closed one may have been on their way, and are ignored. */
  #streamOf(id: number): Http2Stream | undefined {
    if (id > this.#lastId) throw new Http2ConnectionError(HTTP2_ERROR_CODE.protocol);
    return this.#streams.get(id);
  }

  #pump(): void {
    for (const stream of this.#owner.blocked) stream.pump();
  }

  #onClosed(stream: Http2Stream): void {
    this.#streams.delete(stream.id);
    this.#requests.delete(stream);
    if (this.#streams.size > 0) return;
    this.waitingSinceMs = this.#owner.clock.nowMs;
    if (this.#state === "closing") void this.#end();
  }

  #goAway(code: number): void {
    this.#output.control({ type: FRAME_TYPE.goAway, streamId: 0 }, [this.#lastId, code]);
    if (this.#state === "ended") return;
    this.#state = "closing";
    if (this.#streams.size === 0) void this.#end();
  }

  /**
   * Ends the connection gracefully, and gives the client a short time to close first. Closing with
   * unread input would destroy the last response.
   */
  async #end(): Promise<void> {
    this.#state = "ended";
    await this.#output.flushed;
    if (this.#linger === null) return;
    this.#linger = this.#owner.host.clock.setTimer(LINGER_MS, () => this.terminate());
    await this.#socket.closeWrite().catch(() => {});
  }
}

function* closeStreamsInSteps(streams: Iterable<Http2Stream>): Steps<void> {
  for (const stream of streams) {
    stream.close();
    yield STREAM_CLOSE_WORK_UNITS;
  }
}

/** The work units that the scheduler counts for closing a stream and ending its call. */
const STREAM_CLOSE_WORK_UNITS = 32;
/**
 * The maximum number of open streams per connection. Each Deno KV watch uses one, and some of
 * etcd's clients open one for each watch.
 */
const STREAMS_MAX = 16_384;
/**
 * A connection's flow-control window is the memory limit of all connections divided by this number,
 * but at least `CONNECTION_WINDOW_BYTES_MIN`.
 */
const TOTAL_MEMORY_TO_WINDOW_RATIO = 256;
const CONNECTION_WINDOW_BYTES_MIN = 131_072;
const CONCURRENT_LARGE_RESPONSES_MAX = 4;
/**
 * The part of the client's connection window that streamed HTTP responses leave to others. It
 * applies only if it is at most a quarter of that window, since clients replenish a window when
 * half is used.
 */
const SEND_WINDOW_RESERVE_BYTES = 1_048_576;
const UNSENT_OUTPUT_BYTES_MAX = 524_288;
const LINGER_MS = 500;
const DISCARD_BUFFER = new Uint8Array(PAYLOAD_BYTES_MAX);

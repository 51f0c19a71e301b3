// A client of gRPC for loads. A general client of HTTP/2 would take more CPU than the servers, so this one
// writes and reads the frames itself.

import { ByteSlab, ByteWriter } from "@raftkv/core/codec";
import { MESSAGE_PREFIX_BYTES } from "../../server/listener/grpc.ts";
import {
  FLAG,
  FRAME_TYPE,
  HTTP2_FRAME_HEADER_BYTES,
  PAYLOAD_BYTES_MAX,
  u32At,
} from "../../server/listener/http2/frames.ts";
import { HpackEncoder } from "../../server/listener/http2/hpack.ts";
import type { Caller } from "./call_loop.ts";
import type { ClientTls, GrpcCall } from "./grpc.ts";
import { openWire, type Wire } from "./wire.ts";

/** A node, and what admits a client to it. */
export interface Endpoint {
  readonly url: string;
  readonly tls: ClientTls;
  readonly token?: string | undefined;
  /** The time that the node is told it has for each call. */
  readonly timeoutMs?: number;
}

/** A call of gRPC, or with a method a request of the HTTP API, whose status is not read. */
export interface Http2Call extends Omit<GrpcCall, "name"> {
  readonly httpMethod?: string;
}

interface Stream {
  readonly id: number;
  readonly result: PromiseWithResolvers<Uint8Array>;
  readonly call: Http2Call;
  sentBytes: number;
  /** The bytes that the server has allowed beyond its first window. */
  grantedBytes: number;
  receivedBytes: number;
  beginning: Uint8Array | null;
}

type FrameHead = readonly [type: number, flags: number, streamId: number];

const FIRST_WINDOW_BYTES = 65_535;
const WINDOW_SETTING = 4;
/** The window that the server gets, in the form of a frame, and as a number. */
const WINDOW = Uint8Array.of(0x10, 0, 0, 0);
const WINDOW_BYTES = u32At(WINDOW, 0);
const BEGINNING_BYTES = 128;
const beginnings = new ByteSlab();

/** Carries calls on one connection. */
export class GrpcCaller implements Caller<GrpcCall> {
  readonly #endpoint: Endpoint;
  readonly #hpack = new HpackEncoder();
  readonly #block = new ByteWriter();
  readonly #heads = new Map<string, Record<string, string>>();
  readonly #streams = new Map<number, Stream>();
  readonly #settings = Promise.withResolvers<void>();
  #wire!: Wire;
  #failure: unknown = null;
  /** The frames that leave in the next write, and those of the present one. */
  #frames = new ByteWriter();
  #leaving = new ByteWriter();
  /** True from the start, so that the first frames wait for the connection. */
  #isFlushing = true;
  #streamId = -1;
  #windowBytes = FIRST_WINDOW_BYTES;
  #streamWindowBytes = FIRST_WINDOW_BYTES;
  #serverWindowBytes = 0;

  private constructor(endpoint: Endpoint) {
    this.#endpoint = endpoint;
    this.#frames.raw(new TextEncoder().encode("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"));
    this.#add([FRAME_TYPE.settings, 0, 0], Uint8Array.of(0, WINDOW_SETTING, ...WINDOW));
  }

  /** Connects, and waits for the settings of the server. */
  static async connect(endpoint: Endpoint): Promise<GrpcCaller> {
    const caller = new GrpcCaller(endpoint);
    caller.#wire = await openWire(new URL(endpoint.url), {
      tls: endpoint.tls,
      protocol: "h2",
      onBytes: (bytes) => caller.#onBytes(bytes),
      onFailure: (error) => caller.#fail(error),
    });
    void caller.#flush();
    await caller.#settings.promise;
    return caller;
  }

  call(call: Http2Call): Promise<Uint8Array> {
    if (this.#failure !== null) return Promise.reject(this.#failure);
    const id = this.#streamId += 2;
    const head = call.httpMethod === undefined
      ? this.#heads.getOrInsertComputed(call.path, () => headOf(this.#endpoint, call))
      : headOf(this.#endpoint, call);
    this.#block.clear();
    this.#hpack.encode(this.#block, null, head);
    this.#add([FRAME_TYPE.headers, FLAG.endHeaders, id], this.#block.peek(0));
    const result = Promise.withResolvers<Uint8Array>();
    const stream = {
      id,
      result,
      call,
      sentBytes: 0,
      grantedBytes: 0,
      receivedBytes: 0,
      beginning: null,
    };
    this.#streams.set(id, stream);
    this.#sendBody(stream);
    return result.promise;
  }

  [Symbol.dispose](): void {
    this.#wire[Symbol.dispose]();
  }

  /** Sends as much of a request as the windows allow (RFC 9113, section 6.9). */
  #sendBody(stream: Stream): void {
    const { body } = stream.call;
    const allowedBytes = Math.min(body.length, this.#streamWindowBytes + stream.grantedBytes);
    while (stream.sentBytes < allowedBytes && this.#windowBytes > 0) {
      const start = stream.sentBytes;
      const end = Math.min(allowedBytes, start + Math.min(PAYLOAD_BYTES_MAX, this.#windowBytes));
      const flags = end === body.length ? FLAG.endStream : 0;
      this.#add([FRAME_TYPE.data, flags, stream.id], body.subarray(start, end));
      this.#windowBytes -= end - start;
      stream.sentBytes = end;
    }
  }

  #onBytes(bytes: Uint8Array): number {
    let at = 0;
    while (at + HTTP2_FRAME_HEADER_BYTES <= bytes.length) {
      const end = at + HTTP2_FRAME_HEADER_BYTES + (u32At(bytes, at) >>> 8);
      if (end > bytes.length) break;
      const head = [bytes[at + 3]!, bytes[at + 4]!, u32At(bytes, at + 5)] as const;
      if (head[2] === 0) this.#onControl(head, bytes.subarray(at + HTTP2_FRAME_HEADER_BYTES, end));
      else this.#onStreamFrame(head, bytes.subarray(at + HTTP2_FRAME_HEADER_BYTES, end));
      at = end;
    }
    if (this.#serverWindowBytes < WINDOW_BYTES / 2) {
      this.#serverWindowBytes += WINDOW_BYTES;
      this.#add([FRAME_TYPE.windowUpdate, 0, 0], WINDOW);
    }
    return at;
  }

  #onControl([type, flags]: FrameHead, payload: Uint8Array): void {
    if ((flags & FLAG.ack) !== 0) return;
    if (type === FRAME_TYPE.ping) return this.#add([type, FLAG.ack, 0], payload);
    if (type === FRAME_TYPE.windowUpdate) this.#windowBytes += u32At(payload, 0);
    if (type === FRAME_TYPE.settings) {
      for (let at = 0; at < payload.length; at += 6) {
        if (payload[at + 1] === WINDOW_SETTING) this.#streamWindowBytes = u32At(payload, at + 2);
      }
      this.#add([type, FLAG.ack, 0], new Uint8Array());
      this.#settings.resolve();
    }
    for (const stream of this.#streams.values()) this.#sendBody(stream);
  }

  #onStreamFrame([type, flags, id]: FrameHead, payload: Uint8Array): void {
    const stream = this.#streams.get(id);
    if (stream === undefined) return;
    if (type === FRAME_TYPE.windowUpdate) {
      stream.grantedBytes += u32At(payload, 0);
      this.#sendBody(stream);
    } else if (type === FRAME_TYPE.data) {
      const start = stream.call.httpMethod === undefined ? MESSAGE_PREFIX_BYTES : 0;
      stream.beginning ??= beginnings.copy(payload.subarray(start, BEGINNING_BYTES));
      stream.receivedBytes += payload.length;
      this.#serverWindowBytes -= payload.length;
    }
    if (type === FRAME_TYPE.reset || (flags & FLAG.endStream) !== 0) {
      this.#streams.delete(id);
      // A call that fails has no message.
      if (stream.receivedBytes >= stream.call.responseBytesMin) {
        stream.result.resolve(stream.beginning!);
      } else stream.result.reject(new Error("Cannot use a load: A call has failed"));
    }
  }

  #fail(error: unknown): void {
    this.#failure = error;
    this.#settings.reject(error);
    for (const { result } of this.#streams.values()) result.reject(error);
  }

  #add([type, flags, streamId]: FrameHead, payload: Uint8Array): void {
    const frames = this.#frames;
    for (let shift = 16; shift >= 0; shift -= 8) frames.u8(payload.length >>> shift & 255);
    frames.u8(type);
    frames.u8(flags);
    for (let shift = 24; shift >= 0; shift -= 8) frames.u8(streamId >>> shift & 255);
    frames.raw(payload);
    if (!this.#isFlushing) void this.#flush();
  }

  async #flush(): Promise<void> {
    this.#isFlushing = true;
    // The callers whose responses came together send their next requests before this microtask.
    await null;
    while (this.#frames.sizeBytes > 0) {
      [this.#leaving, this.#frames] = [this.#frames, this.#leaving];
      await this.#wire.write(this.#leaving.peek(0));
      this.#leaving.clear();
    }
    this.#isFlushing = false;
  }
}

function headOf(
  { url, token, timeoutMs }: Endpoint,
  { path, httpMethod, body }: Http2Call,
): Record<string, string> {
  const { protocol, host } = new URL(url);
  return {
    ":method": httpMethod ?? "POST",
    ":scheme": protocol.slice(0, -1),
    ":path": path,
    ":authority": host,
    ...httpMethod === undefined
      ? { "content-type": "application/grpc", te: "trailers" }
      : { "content-length": `${body.length}` },
    ...timeoutMs === undefined ? {} : { "grpc-timeout": `${timeoutMs}m` },
    ...token === undefined ? {} : { authorization: `Bearer ${token}` },
  };
}

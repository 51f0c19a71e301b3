// The bytes that a connection of each flood sends. None has a token.

import { Buffer } from "node:buffer";
import { FLAG, FRAME_TYPE } from "../../server/listener/http2/frames.ts";

/** The conduct of a connection after its handshake of TLS. */
export interface Flood {
  readonly protocol: "h2" | "http/1.1";
  /** Its first bytes. */
  readonly opening?: Uint8Array;
  /** The beginning of the node's answer to those, for which it waits. */
  readonly acceptance?: string;
  /** Returns the bytes of each further write, by its number. Without this, it closes at once. */
  readonly batchOf?: (number: number) => Uint8Array;
}

const BATCH_BYTES = 16_384;
const BATCH_REQUESTS = 256;
const PATH = "/v1/kv/flood";
const HTTP1 = "HTTP/1.1\r\nhost: 127.0.0.1\r\n";
const PREFACE = [
  ...Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"),
  ...http2FrameOf({ type: FRAME_TYPE.settings }, []),
];
/** GET, https, the path and the authority, by the static table (RFC 7541, appendix A). */
const GET_FIELDS = [
  0x82,
  0x87,
  4,
  PATH.length,
  ...Buffer.from(PATH),
  1,
  9,
  ...Buffer.from("127.0.0.1"),
];
const HTTP2 = { protocol: "h2", opening: Buffer.from(PREFACE) } as const;
const HTTP2_GET = http2FrameOf(
  { type: FRAME_TYPE.headers, flags: FLAG.endHeaders | FLAG.endStream },
  GET_FIELDS,
);
const WEBSOCKET = {
  protocol: "http/1.1",
  opening: Buffer.from(
    `GET /v1/ws ${HTTP1}upgrade: websocket\r\nconnection: upgrade\r\n` +
      "sec-websocket-key: AAAAAAAAAAAAAAAAAAAAAA==\r\nsec-websocket-version: 13\r\n\r\n",
  ),
  acceptance: "HTTP/1.1 101",
} as const;
/** The bits of the first byte of a WebSocket's frame (RFC 6455, section 5.2). */
const [CONTINUATION, TEXT, PING, FINAL] = [0, 1, 9, 0x80];
const MESSAGE = '{"id":1,"op":"get","key":"flood"}';

/** The floods by name. */
export const FLOODS: Readonly<Record<string, Flood>> = {
  "tls handshakes": { protocol: "http/1.1" },
  "http1 pipelines": { protocol: "http/1.1", batchOf: repeat(`GET ${PATH} ${HTTP1}\r\n`) },
  "http1 chunks": {
    protocol: "http/1.1",
    opening: Buffer.from(`PUT ${PATH} ${HTTP1}transfer-encoding: chunked\r\n\r\n`),
    batchOf: repeat("1\r\n \r\n"),
  },
  "http2 frames": {
    ...HTTP2,
    batchOf: repeat([
      ...http2FrameOf({ type: FRAME_TYPE.ping }, new Array(8).fill(0)),
      ...http2FrameOf({ type: FRAME_TYPE.settings }, []),
      ...http2FrameOf({ type: FRAME_TYPE.windowUpdate }, [0, 0, 0, 1]),
      ...http2FrameOf({ type: FRAME_TYPE.priority, streamId: 1 }, [0, 0, 0, 0, 0]),
    ]),
  },
  "http2 requests": {
    ...HTTP2,
    // The window has room for all responses.
    opening: Buffer.from([
      ...PREFACE,
      ...http2FrameOf({ type: FRAME_TYPE.windowUpdate }, [0x40, 0, 0, 0]),
    ]),
    batchOf: http2RequestsOf,
  },
  "websocket pings": { ...WEBSOCKET, batchOf: repeat(socketFrameOf(FINAL | PING, "")) },
  "websocket fragments": {
    ...WEBSOCKET,
    batchOf: repeat([
      ...socketFrameOf(TEXT, MESSAGE),
      ...Array.from({ length: 1_000 }, () => socketFrameOf(CONTINUATION, " ")).flat(),
      ...socketFrameOf(FINAL | CONTINUATION, ""),
    ]),
  },
  "websocket messages": { ...WEBSOCKET, batchOf: repeat(socketFrameOf(FINAL | TEXT, MESSAGE)) },
};

function repeat(unit: string | readonly number[]): () => Uint8Array {
  const batch = Buffer.alloc(BATCH_BYTES - BATCH_BYTES % unit.length, Buffer.from(unit));
  return () => batch;
}

function http2RequestsOf(number: number): Uint8Array {
  const batch = Buffer.alloc(BATCH_REQUESTS * HTTP2_GET.length, Buffer.from(HTTP2_GET));
  for (let at = 0; at < BATCH_REQUESTS; at++) {
    const streamId = 2 * (number * BATCH_REQUESTS + at) + 1;
    batch.writeUInt32BE(streamId, at * HTTP2_GET.length + 5);
  }
  return batch;
}

/** Returns a frame whose size and stream are below 256. */
function http2FrameOf({ type = 0, flags = 0, streamId = 0 }, payload: readonly number[]): number[] {
  return [0, 0, payload.length, type, flags, 0, 0, 0, streamId, ...payload];
}

/** Returns a short frame with a mask of zeros. */
function socketFrameOf(firstByte: number, text: string): number[] {
  return [firstByte, 0x80 | text.length, 0, 0, 0, 0, ...Buffer.from(text)];
}

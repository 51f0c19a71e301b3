// The frame SETTINGS of HTTP/2 (RFC 9113, section 6.5).

import { Buffer } from "node:buffer";
import { HTTP2_ERROR_CODE, Http2ConnectionError, PAYLOAD_BYTES_MAX, u32At } from "./frames.ts";
import type { Http2Output } from "./output.ts";

/** The largest flow-control window that HTTP/2 allows. */
export const WINDOW_BYTES_MAX = 0x7fff_ffff;

/** Returns the payload of the node's settings. */
export function encodeSettings(
  { streamsMax, streamWindowBytes }: {
    readonly streamsMax: number;
    readonly streamWindowBytes: number;
  },
): Uint8Array {
  const payload = Buffer.alloc(12);
  payload.writeUInt16BE(SETTING_ID.maxConcurrentStreams, 0);
  payload.writeUInt32BE(streamsMax, 2);
  payload.writeUInt16BE(SETTING_ID.initialWindowSize, 6);
  payload.writeUInt32BE(streamWindowBytes, 8);
  return payload;
}

/**
 * Applies a client's SETTINGS frame to the output of its connection.
 *
 * @throws {Http2ConnectionError} if a value is invalid
 */
export function applySettings(payload: Uint8Array, output: Http2Output): void {
  for (let at = 0; at < payload.length; at += 6) {
    const name = u32At(payload, at) >>> 16;
    const value = u32At(payload, at + 2);
    const isInvalid = (name === SETTING_ID.enablePush && value > 1) ||
      (name === SETTING_ID.maxFrameSize && (value < PAYLOAD_BYTES_MAX || value >= 2 ** 24));
    if (isInvalid) throw new Http2ConnectionError(HTTP2_ERROR_CODE.protocol);
    if (name === SETTING_ID.headerTableSize) output.hpack.limitTable(value);
    if (name !== SETTING_ID.initialWindowSize) continue;
    if (value > WINDOW_BYTES_MAX) throw new Http2ConnectionError(HTTP2_ERROR_CODE.flowControl);
    output.streamWindowBytes = value;
  }
}

const SETTING_ID = {
  headerTableSize: 1,
  enablePush: 2,
  maxConcurrentStreams: 3,
  initialWindowSize: 4,
  maxFrameSize: 5,
};

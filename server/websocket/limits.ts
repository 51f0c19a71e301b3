// The limits of one WebSocket client.

import { LIMITS } from "@raftkv/core";

/** The limits of one socket, which its client receives in the first message. */
export interface WebSocketLimits {
  /** The maximum size of a frame from the client, in bytes. */
  readonly messageBytesMax: number;
  /** Most messages in a frame from the client. */
  readonly frameMessagesMax: number;
  /** Most pending requests; more are refused as `overloaded`. */
  readonly requestsMax: number;
  /** Most bytes of pending requests; more are refused as `overloaded`. A lone request is exempt. */
  readonly requestBytesMax: number;
  /** The maximum number of watches on one socket. */
  readonly watchesMax: number;
  /**
   * Most bytes that the client may leave unread: with more, the node ends the connection. From a
   * quarter of this on at the latest, new requests and pending read requests fail as `overloaded`.
   */
  readonly unreadBytesMax: number;
  /**
   * How long a large backlog of unread messages may go without falling below its lowest size so
   * far, in milliseconds. After that, the client is disconnected.
   */
  readonly unreadMsMax: number;
}

/** The default limits. */
export const WEBSOCKET_LIMITS: WebSocketLimits = {
  messageBytesMax: LIMITS.requestBytesMax,
  frameMessagesMax: 1_024,
  requestsMax: 1_024,
  requestBytesMax: 16_777_216,
  watchesMax: 1_024,
  unreadBytesMax: 67_108_864,
  unreadMsMax: 30_000,
};

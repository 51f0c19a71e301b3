// The part of the `ws` package that the listener uses, so that checking it needs no second package
// of declarations.

import type { IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import type { WebSocketLike as PeerSocketLike } from "@raftkv/transport";

export interface ServerOptions {
  readonly noServer: true;
  readonly maxPayload: number;
  readonly perMessageDeflate: false;
  readonly clientTracking: false;
  readonly WebSocket: typeof WebSocket;
}

export interface WebSocket extends PeerSocketLike {
  on(event: "message" | "close", listener: () => void): void;
  /** Listens to a control frame. */
  on(event: "ping" | "pong", listener: (payload: Uint8Array) => void): void;
  send(data: string | Uint8Array<ArrayBuffer>): void;
  close(code?: number, reason?: string): void;
  pause(): void;
  resume(): void;
  ping(): void;
  pong(): void;
  terminate(): void;
}

export declare const WebSocket: {
  readonly OPEN: number;
  new (): WebSocket;
};

export declare class WebSocketServer {
  constructor(options: ServerOptions);
  handleUpgrade(
    request: IncomingMessage,
    socket: Duplex,
    head: Uint8Array,
    onSocket: (webSocket: WebSocket) => void,
  ): void;
}

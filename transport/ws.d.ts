// The part of the `ws` package that the transport uses, so that checking it needs no second
// package of declarations.

import type { IncomingMessage } from "node:http";
import type { WebSocketLike } from "./peer_socket.ts";

export interface ClientOptions {
  readonly perMessageDeflate: boolean;
  readonly maxPayload: number;
  readonly followRedirects: boolean;
  readonly headers?: Readonly<Record<string, string>>;
  readonly createConnection?: (
    options: unknown,
    onDone: (error: Error | null, socket?: unknown) => void,
  ) => void;
  readonly generateMask?: (mask: Uint8Array) => void;
}

export declare class WebSocket implements WebSocketLike {
  constructor(url: string, options: ClientOptions);
  binaryType: string;
  readonly bufferedAmount: number;
  readonly readyState: number;
  send(bytes: Uint8Array<ArrayBuffer>): void;
  close(): void;
  terminate(): void;
  pong(): void;
  on(type: "open" | "pong", listener: () => void): void;
  on(type: "upgrade", listener: (response: IncomingMessage) => void): void;
  addEventListener: WebSocketLike["addEventListener"];
}

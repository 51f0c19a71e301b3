// The forms in which a runtime offers its connections.

import type { Fetch } from "../connection/http.ts";
import type { Lookups } from "../connection/lookups.ts";
import type { OpenSocket } from "../connection/socket.ts";

/** A `fetch`, and the end of the connections that it keeps. */
export interface FetchPool {
  readonly fetch: Fetch;
  readonly close: () => void;
}

/** The connections of one client. */
export interface Network extends FetchPool {
  /** False for HTTP only. */
  readonly webSocket: OpenSocket | false;
  readonly lookups: Lookups;
}

/** A TCP connection. */
export interface TcpConnection {
  /** Sends bytes after all earlier ones. A failure ends `chunks`. */
  write(bytes: Uint8Array): void;
  /** The bytes that arrive. */
  readonly chunks: AsyncIterable<Uint8Array>;
  /** Makes it keep the process alive. */
  ref(): void;
  /** Lets the process end. */
  unref(): void;
}

/** Connects to the host of a `ws` or `wss` URL. The signal ends the dial, and later the connection. */
export type Dial = (url: URL, signal: AbortSignal) => TcpConnection | Promise<TcpConnection>;

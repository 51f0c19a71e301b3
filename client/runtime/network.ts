// The interfaces that the networking code of each runtime implements.

import type { Fetch } from "../connection/http.ts";
import type { DnsLookupTracker } from "../connection/lookups.ts";
import type { OpenSocket } from "../connection/socket.ts";

/** A `fetch` with its own connection pool, and the function that closes that pool. */
export interface FetchPool {
  readonly fetch: Fetch;
  readonly close: () => void;
}

/** The networking that a runtime provides to one client: `fetch`, WebSockets and DNS tracking. */
export interface Network extends FetchPool {
  /** Opens a WebSocket; false if only HTTP is available. */
  readonly webSocket: OpenSocket | false;
  readonly lookups: DnsLookupTracker;
}

/** A TCP connection. */
export interface TcpConnection {
  /** Sends bytes after all earlier ones. A failure ends `chunks`. */
  write(bytes: Uint8Array): void;
  /** The bytes that arrive. */
  readonly chunks: AsyncIterable<Uint8Array>;
  /** Makes the connection keep the process alive. */
  ref(): void;
  /** Lets the process exit while the connection is open. */
  unref(): void;
}

/** Connects to the host of a `ws` or `wss` URL. The signal ends the dial, and later the connection. */
export type Dial = (url: URL, signal: AbortSignal) => TcpConnection | Promise<TcpConnection>;

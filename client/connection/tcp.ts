// TCP connections, with or without TLS, by the runtime's own means. Nothing here imports a module, so a
// bundle for a browser builds.

import { sharedLookups } from "./shared_lookups.ts";
import type { TlsOptions } from "./tls_options.ts";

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

/** The parts of `node:net` and `node:tls` in use. */
interface NodeModule {
  isIP(host: string): number;
  connect(options: object): Omit<TcpConnection, "chunks"> & AsyncIterable<Uint8Array> & {
    on(event: "error", listener: () => void): { setNoDelay(): void };
    destroy(): void;
  };
}

/** Returns the dial of Node, which checks a certificate as `node:https` does. */
export function nodeDial(builtIn: (name: string) => unknown, tls: TlsOptions): Dial {
  return (url, signal) => {
    const { hostname: host, port } = addressOf(url);
    const net = builtIn("node:net") as NodeModule;
    const options = { host, port, lookup: sharedLookups(builtIn).lookup };
    const name = net.isIP(host) === 0 ? { servername: host } : {};
    const socket = url.protocol === "ws:"
      ? net.connect(options)
      : (builtIn("node:tls") as NodeModule).connect({ ...tls, ...options, ...name });
    socket.on("error", () => {}).setNoDelay();
    signal.addEventListener("abort", () => socket.destroy());
    return Object.assign(socket, { chunks: socket });
  };
}

/** The parts of Deno in use. Its `node:tls` accepts certificates that its `fetch` refuses. */
export interface DenoNetwork {
  connect(options: object): Promise<DenoConnection & { setNoDelay(): void }>;
  startTls(plain: DenoConnection, options: object): Promise<DenoTlsConnection>;
  connectTls(options: object): Promise<DenoTlsConnection>;
}

interface DenoConnection extends Pick<TcpConnection, "ref" | "unref">, Disposable {
  read(space: Uint8Array): Promise<number | null>;
  write(bytes: Uint8Array): Promise<number>;
}

interface DenoTlsConnection extends DenoConnection {
  handshake(): Promise<unknown>;
}

/** The servers that have left the last handshake unanswered. All clients of a process share its descriptors. */
const silentServers = new Set<string>();

/** Returns the dial of Deno, which checks a certificate as its `fetch` does. */
export function denoDial(deno: DenoNetwork, { ca, ...own }: TlsOptions): Dial {
  return async (url, signal) => {
    const address = addressOf(url);
    if (silentServers.has(url.origin)) await anyAnswer(url, signal);
    const plain = await deno.connect({ ...address, signal });
    closeWith(signal, plain).setNoDelay();
    if (url.protocol === "ws:") return connectionOf(plain);
    const options = { ...address, ...own, caCerts: ca === undefined ? [] : [ca] };
    // Only `connectTls` takes a client certificate. It has no TCP_NODELAY, and no signal ends its wait for
    // a host, so the plain connection has shown that the host is there.
    if (own.cert !== undefined) plain[Symbol.dispose]();
    const secure = own.cert === undefined
      ? await deno.startTls(plain, options)
      : await deno.connectTls(options);
    await closeWith(signal, secure).handshake().catch((error) => {
      if (signal.aborted) silentServers.add(url.origin);
      throw error;
    });
    return connectionOf(secure);
  };
}

/**
 * Waits until a silent server accepts or refuses the runtime's own WebSocket. Deno's TLS keeps its socket
 * until the handshake ends, even after `close`, so each dial of a frozen node would leave one.
 */
async function anyAnswer(url: URL, signal: AbortSignal): Promise<void> {
  const socket = new WebSocket(url);
  await new Promise((resolve) => {
    socket.onopen = socket.onerror = resolve;
    signal.addEventListener("abort", resolve);
  });
  socket.close();
  signal.throwIfAborted();
  silentServers.delete(url.origin);
}

function closeWith<T extends Disposable>(signal: AbortSignal, connection: T): T {
  if (signal.aborted) connection[Symbol.dispose]();
  else signal.addEventListener("abort", () => connection[Symbol.dispose]());
  return connection;
}

function connectionOf(connection: DenoConnection): TcpConnection {
  const queue: Uint8Array[] = [];
  const writeAll = async () => {
    for (let bytes; (bytes = queue[0]) !== undefined; queue.shift()) {
      for (let at = 0; at < bytes.length;) at += await connection.write(bytes.subarray(at));
    }
  };
  async function* read() {
    const space = new Uint8Array(65_536);
    for (let size; (size = await connection.read(space)) !== null;) yield space.slice(0, size);
  }
  return {
    write(bytes) {
      if (queue.push(bytes) === 1) writeAll().catch(() => connection[Symbol.dispose]());
    },
    chunks: read(),
    ref: () => connection.ref(),
    unref: () => connection.unref(),
  };
}

/** Returns the host and the port of a `ws` or `wss` URL. */
export function addressOf({ hostname, port, protocol }: URL): { hostname: string; port: number } {
  return {
    hostname: hostname.replace(/[[\]]/g, ""),
    port: Number(port || (protocol === "wss:" ? 443 : 80)),
  };
}

// TCP connections in Deno. They avoid its `node:tls`, which accepts certificates that its `fetch` refuses.

import { addressOf } from "@raftkv/core/api/address/internal";
import { deno, type DenoConnection } from "./deno_api.ts";
import type { Dial, TcpConnection } from "./offers.ts";
import type { TlsOptions } from "./tls_options.ts";

/** The servers that have left the last handshake unanswered. All clients of a process share its descriptors. */
const silentServers = new Set<string>();

/** Returns the dial of Deno, which checks a certificate as its `fetch` does. */
export function denoDial({ ca, ...own }: TlsOptions): Dial {
  return async (url, signal) => {
    const { host: hostname, port } = addressOf(url);
    if (silentServers.has(url.origin)) await anyAnswer(url, signal);
    const plain = await deno().connect({ hostname, port, signal });
    closeWith(signal, plain).setNoDelay();
    if (url.protocol === "ws:") return connectionOf(plain);
    const options = { hostname, port, ...own, caCerts: ca === undefined ? [] : [ca] };
    // Only `connectTls` takes a client certificate. It has no TCP_NODELAY, and no signal ends its wait for
    // a host, so the plain connection has shown that the host is there.
    if (own.cert !== undefined) plain[Symbol.dispose]();
    const secure = own.cert === undefined
      ? await deno().startTls(plain, options)
      : await deno().connectTls(options);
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

// TCP connections in Deno. They avoid its `node:tls`, which accepts certificates that its `fetch` refuses.

import { hostAndPortOf } from "@raftkv/core/api/address";
import { deno, type DenoConnection } from "./deno_api.ts";
import type { Dial, TcpConnection } from "./network.ts";
import type { TlsOptions } from "./tls_options.ts";

/**
 * The origins whose last TLS handshake got no response. The set is global because all clients of a
 * process share its file descriptors.
 */
const originsWithHungHandshake = new Set<string>();

/**
 * Returns a function that opens TCP or TLS connections in Deno. It checks certificates as Deno's
 * `fetch` does.
 */
export function denoDial({ ca, ...own }: TlsOptions): Dial {
  return async (url, signal) => {
    const { host: hostname, port } = hostAndPortOf(url);
    if (originsWithHungHandshake.has(url.origin)) await waitUntilHungServerResponds(url, signal);
    const plain = await deno().connect({ hostname, port, signal });
    closeOnAbort(signal, plain).setNoDelay();
    if (url.protocol === "ws:") return wrapDenoConnection(plain);
    const options = { hostname, port, ...own, caCerts: ca === undefined ? [] : [ca] };
    // Only `connectTls` accepts a client certificate. It has no TCP_NODELAY, and no signal can abort
    // its wait for a host. So the plain connection above served to show that the host is there.
    if (own.cert !== undefined) plain[Symbol.dispose]();
    const secure = own.cert === undefined
      ? await deno().startTls(plain, options)
      : await deno().connectTls(options);
    await closeOnAbort(signal, secure).handshake().catch((error) => {
      if (signal.aborted) originsWithHungHandshake.add(url.origin);
      throw error;
    });
    return wrapDenoConnection(secure);
  };
}

/**
 * Waits until a silent server accepts or refuses a connection of Deno's built-in `WebSocket`. This
 * avoids `startTls` and `connectTls`, which keep their socket open until the handshake ends, even
 * after `close`. Each dial of a frozen node would otherwise leak a socket.
 */
async function waitUntilHungServerResponds(url: URL, signal: AbortSignal): Promise<void> {
  const socket = new WebSocket(url);
  await new Promise((resolve) => {
    socket.onopen = socket.onerror = resolve;
    signal.addEventListener("abort", resolve);
  });
  socket.close();
  signal.throwIfAborted();
  originsWithHungHandshake.delete(url.origin);
}

function closeOnAbort<T extends Disposable>(signal: AbortSignal, connection: T): T {
  if (signal.aborted) connection[Symbol.dispose]();
  else signal.addEventListener("abort", () => connection[Symbol.dispose]());
  return connection;
}

function wrapDenoConnection(connection: DenoConnection): TcpConnection {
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

// A server with any certificate, which notes whether a client has sent it anything after the handshake.

import { once } from "node:events";
import { type AddressInfo, createServer as createPlainServer, type Socket } from "node:net";
import { createServer } from "node:tls";

/** It ends each connection at its first bytes. */
export class MockServer implements AsyncDisposable {
  readonly #sockets = new Set<Socket>();
  readonly #port = createPlainServer();
  #hasHeard = false;

  static async start({ cert, key }: { cert: string; key: string }): Promise<MockServer> {
    const mock = new MockServer();
    const secure = createServer({ cert, key, ALPNProtocols: ["http/1.1", "h2"] }, (socket) => {
      socket.on("error", () => {}).on("data", () => {
        mock.#hasHeard = true;
        socket.destroy();
      });
    }).on("tlsClientError", (_error, socket) => socket.destroy());
    mock.#port.on("connection", (socket) => {
      mock.#sockets.add(
        socket.on("error", () => {}).on("close", () => mock.#sockets.delete(socket)),
      );
      secure.emit("connection", socket);
    });
    await once(mock.#port.listen(0, "127.0.0.1"), "listening");
    return mock;
  }

  urlAt(host: string): string {
    return `https://${host}:${(this.#port.address() as AddressInfo).port}`;
  }

  /** Whether a client sends anything. It may fail, and must have closed its connections at its end. */
  async hears(client: () => Promise<unknown>): Promise<boolean> {
    this.#hasHeard = false;
    await client().catch(() => {});
    await Promise.all(
      [...this.#sockets].map((each) => new Promise((end) => each.on("close", end))),
    );
    return this.#hasHeard;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await once(this.#port.close(), "close");
  }
}

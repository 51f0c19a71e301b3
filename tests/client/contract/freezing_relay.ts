// A TCP relay on loopback that can behave like a frozen process.

import { connect, createServer, type Server, type Socket } from "node:net";
import type { Route } from "../../support/harness/processes/network.ts";

/** Passes connections from one port to another. */
export class FreezingRelay implements AsyncDisposable {
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  #isFrozen = false;

  constructor({ from, to }: Route) {
    this.#server = createServer({ noDelay: true }, (near) => {
      const far = connect({ host: "127.0.0.1", port: to, noDelay: true });
      this.#pass(near, far);
      this.#pass(far, near);
    }).listen(from, "127.0.0.1");
  }

  /** From now on it passes nothing. It still accepts connections, and closes none. */
  freeze(): void {
    this.#isFrozen = true;
  }

  [Symbol.asyncDispose](): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    return new Promise((resolve) => this.#server.close(() => resolve()));
  }

  #pass(source: Socket, target: Socket): void {
    this.#sockets.add(source);
    source.on("data", (chunk) => this.#isFrozen || target.write(chunk));
    source.on("close", () => this.#isFrozen || target.end());
    // The end follows, and is passed on.
    source.on("error", () => {});
  }
}

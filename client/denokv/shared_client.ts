// One client for many handles, so that a program which opens a database in each request handler does not
// pay for a connection and a session each time.

import type { ConnectOptions, TokenSource } from "@raftkv/client";
import { KvConnectClient } from "@raftkv/client/kv-connect";
import { unreferenced } from "@raftkv/client/runtime/internal";
import type { ClientUse } from "./connection.ts";

/**
 * The time for which a client without handles waits for the next one. It is short because the client's
 * check of an unresponsive node keeps a script alive until the client closes.
 */
const LINGER_MS = 500;

/** Counts the handles of a client, and closes it shortly after the last one. */
export class SharedClient {
  readonly #client: KvConnectClient;
  #handles = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #isClosed = false;

  /** @throws {TypeError} if an endpoint, the token or a certificate cannot be used */
  constructor(options: ConnectOptions<TokenSource>) {
    this.#client = new KvConnectClient(options);
  }

  /** Whether a new handle may use it. Opening again is how a program moves to another store. */
  get isReusable(): boolean {
    return !this.#isClosed && !this.#client.hasStoreConflict;
  }

  /** Adds a handle. */
  acquire(): ClientUse {
    clearTimeout(this.#timer);
    this.#handles++;
    return { client: this.#client, caller: {}, release: () => Promise.resolve(this.#release()) };
  }

  #release(): void {
    if (--this.#handles > 0) return;
    this.#timer = unreferenced(setTimeout(() => {
      // A fake `clearTimeout` does not cancel a real timer.
      if (this.#handles > 0) return;
      this.#isClosed = true;
      void this.#client.close();
    }, LINGER_MS));
  }
}

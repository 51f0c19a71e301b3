// One client for many handles, so that a program which opens a database in each request handler does not
// pay for a connection and a session each time.

import type { ConnectOptions, TokenSource } from "@raftkv/client";
import { KvConnectClient } from "@raftkv/client/kv-connect";
import { unrefRuntimeTimer } from "@raftkv/client/runtime";
import type { ClientReference } from "./connection.ts";

/**
 * How long a shared client stays open after its last handle was closed. It is short because the
 * client's probe of an unresponsive node keeps a script alive until the client closes.
 */
const CLOSE_AFTER_LAST_HANDLE_MS = 500;

/**
 * A reference-counted client for many database handles. It closes shortly after its last handle does.
 */
export class SharedClient {
  readonly #client: KvConnectClient;
  #handles = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #isClosed = false;

  /** @throws {TypeError} if an endpoint, the token or a certificate cannot be used */
  constructor(options: ConnectOptions<TokenSource>) {
    this.#client = new KvConnectClient(options);
  }

  /**
   * Whether a new handle may use this client. Not if its endpoints now lead to another store, since
   * opening a new handle is how a program moves to that store.
   */
  get isReusable(): boolean {
    return !this.#isClosed && !this.#client.hasStoreConflict;
  }

  /** Adds a reference to the client for a new database handle. */
  acquire(): ClientReference {
    clearTimeout(this.#timer);
    this.#handles++;
    return { client: this.#client, caller: {}, release: () => Promise.resolve(this.#release()) };
  }

  #release(): void {
    if (--this.#handles > 0) return;
    this.#timer = unrefRuntimeTimer(setTimeout(() => {
      // A fake `clearTimeout` does not cancel a real timer.
      if (this.#handles > 0) return;
      this.#isClosed = true;
      void this.#client.close();
    }, CLOSE_AFTER_LAST_HANDLE_MS));
  }
}

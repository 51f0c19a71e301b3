// The clients of a proxy: one for each token, with a session of its own.

import type { KvConnectClient } from "@raftkv/client/kv-connect";

/** Creates a client with a token, or with none. */
type ClientFactory = (token: string | undefined) => KvConnectClient;

/** The number of clients beyond which those without a request are closed. */
export const CLIENTS_KEPT: number = 64;

interface PooledClient {
  readonly client: KvConnectClient;
  users: number;
}

/** An LRU cache of cluster clients, one for each token. */
export class ClientPool {
  readonly #open: ClientFactory;
  /** The clients, least recently used first. */
  readonly #byToken = new Map<string | undefined, PooledClient>();

  constructor(open: ClientFactory) {
    this.#open = open;
  }

  /** Returns the client of a token, which stays open until the result is disposed of. */
  acquire(token: string | undefined): Disposable & { readonly client: KvConnectClient } {
    const pooled = this.#byToken.get(token) ?? { client: this.#open(token), users: 0 };
    this.#byToken.delete(token);
    this.#byToken.set(token, pooled);
    pooled.users += 1;
    this.#evict();
    return { client: pooled.client, [Symbol.dispose]: () => void (pooled.users -= 1) };
  }

  /** Closes all clients, which ends their requests and watches. */
  async close(): Promise<void> {
    await Promise.all(this.#byToken.values().map(({ client }) => client.close()));
  }

  #evict(): void {
    for (const [token, { client, users }] of this.#byToken) {
      if (this.#byToken.size <= CLIENTS_KEPT) return;
      if (users > 0) continue;
      this.#byToken.delete(token);
      void client.close();
    }
  }
}

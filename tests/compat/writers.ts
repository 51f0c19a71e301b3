// Clients of several releases that write and read until they are stopped, and a record of the
// acknowledged writes.

import { assertEquals } from "@std/assert";
import type { connect, ConnectOptions, KeyValueJson } from "@raftkv/client";
import { until } from "../support/harness/until.ts";

/** Longer than the restart of a node on a busy machine. */
const TIMEOUT_MS = 60_000;
const KEYS = 10;
/** Padding, which makes the log exceed a small limit soon. */
const PADDING = "x".repeat(500);

/** The nodes, and the releases of the clients. */
export interface WritersOptions {
  readonly urls: readonly string[];
  /** The `connect` of each release. */
  readonly releases: readonly (typeof connect)[];
  readonly credentials?: Pick<ConnectOptions, "tls" | "token">;
}

/**
 * A client for each node and release, which sends requests to no other node; half of them use no
 * WebSocket.
 */
export class Writers implements AsyncDisposable {
  /** Each key with the record of its last acknowledged write. */
  readonly book: Map<string, KeyValueJson> = new Map();
  readonly #writers: readonly Promise<void>[];
  #acknowledged = 0;
  #isStopped = false;
  readonly #givenUp = new AbortController();
  #failure: unknown = null;

  constructor({ urls, releases, credentials }: WritersOptions) {
    const clients = urls.flatMap((url, node) =>
      releases.map((open, release) => {
        const options = {
          endpoints: [url],
          discover: false,
          timeoutMs: TIMEOUT_MS,
          ...credentials,
        };
        const isHttp = (node + release) % 2 === 0;
        return open(isHttp ? { ...options, webSocket: false } : options);
      })
    );
    this.#writers = clients.map((client, index) => this.#write(client, `by-${index}`));
    for (const writer of this.#writers) writer.catch((error) => this.#failure ??= error);
  }

  /** Waits until `count` more writes are acknowledged. */
  async more(count: number): Promise<void> {
    const goal = this.#acknowledged + count;
    await until(`${count} more writes`, () => this.#failure !== null || this.#acknowledged >= goal);
    if (this.#failure !== null) throw this.#failure;
  }

  /** Stops after the current request of each client; rejects if any client failed. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#writers);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    this.#givenUp.abort();
    await Promise.allSettled(this.#writers);
  }

  async #write(client: ReturnType<typeof connect>, prefix: string): Promise<void> {
    await using _ = client;
    const { signal } = this.#givenUp;
    for (let number = 0; !this.#isStopped; number++) {
      const key = `${prefix}/${number % KEYS}`;
      const value = `${number} ${PADDING}`;
      const before = this.book.get(key);
      const { createRevision, modRevision, version } = await client.put(key, value, { signal });
      // Detects a write that was applied twice, or never.
      assertEquals(version, (before?.version ?? 0) + 1, key);
      const written = { key, value, createRevision, modRevision, version };
      const found = await client.get(key, { signal });
      assertEquals([found?.value, found?.modRevision], [value, modRevision], key);
      this.book.set(key, written);
      this.#acknowledged += 1;
    }
  }
}

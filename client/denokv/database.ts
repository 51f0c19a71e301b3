// A database from its opening to its close.

import type { KvEntry, ReadRange, ReadRangeOutput } from "@raftkv/core/kv-connect";
import type { Connection } from "./connection.ts";
import { Queue } from "./queue/queue.ts";
import { badResourceError } from "./runtime.ts";

/**
 * Tracks the operations of an open database, so that closing it waits for them and refuses new ones.
 */
export class Database {
  /** Whatever uses it directly does not delay `close`, and must end with `closing`. */
  readonly connection: Connection;
  readonly #defaultQueue: Queue;
  readonly #pending = new Set<Promise<unknown>>();
  readonly #closing = new AbortController();
  #serial = 0;

  constructor(connection: Connection) {
    this.connection = connection;
    this.#defaultQueue = this.#createQueue(undefined);
  }

  /** Aborted as soon as `close` is called. */
  get closing(): AbortSignal {
    return this.#closing.signal;
  }

  /** Returns a queue; the default one without a name. */
  queue(name: string | undefined): Queue {
    return name === undefined ? this.#defaultQueue : this.#createQueue(name);
  }

  /**
   * Runs work with the connection. `close` waits for the work to end. Rejects if the database is
   * closed.
   */
  async use<T>(work: (connection: Connection) => Promise<T>): Promise<T> {
    this.checkOpen();
    const result = work(this.connection);
    this.#pending.add(result);
    try {
      return await result;
    } finally {
      this.#pending.delete(result);
    }
  }

  /** Reads ranges at one revision. */
  read(ranges: readonly ReadRange[]): Promise<readonly ReadRangeOutput[]> {
    return this.use((connection) => connection.read(ranges));
  }

  /** Yields the states of keys until the signal is aborted or the database closed. */
  watch(keys: readonly string[], signal: AbortSignal): AsyncGenerator<(KvEntry | undefined)[]> {
    this.checkOpen();
    return this.connection.watch(keys, signal);
  }

  /** Finishes the current work, then closes the connection. */
  async close(): Promise<void> {
    this.#closing.abort();
    await Promise.allSettled(this.#pending);
    await this.connection.close();
  }

  /** @throws {Error} if the database is closed */
  checkOpen(): void {
    if (this.closing.aborted) throw badResourceError("The database is closed");
  }

  #createQueue(name: string | undefined): Queue {
    const { clock } = this.connection;
    return new Queue(name, { dateMs: () => clock.dateMs(), nextSerial: () => this.#serial++ });
  }
}

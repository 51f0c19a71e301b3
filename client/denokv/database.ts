// A database from its opening to its close.

import type { KvEntry, ReadRange, ReadRangeOutput } from "@raftkv/core/kv-connect";
import type { Connection } from "./connection.ts";
import { QueueWriter } from "./queue/queue_writer.ts";
import { badResourceError } from "./runtime.ts";

/**
 * Tracks the operations of an open database, so that closing it waits for them and refuses new ones.
 */
export class Database {
  /** Builds the mutations that put messages into the database's queue. */
  readonly queueWriter: QueueWriter;
  readonly #connection: Connection;
  readonly #pending = new Set<Promise<unknown>>();
  readonly #closing = new AbortController();

  constructor(connection: Connection) {
    this.#connection = connection;
    this.queueWriter = new QueueWriter(connection.dateMs);
  }

  /** Aborted as soon as `close` is called. */
  get closing(): AbortSignal {
    return this.#closing.signal;
  }

  /**
   * Runs work with the connection. `close` waits for the work to end. Rejects if the database is
   * closed.
   */
  async use<T>(work: (connection: Connection) => Promise<T>): Promise<T> {
    this.#checkOpen();
    const result = work(this.#connection);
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
    this.#checkOpen();
    return this.#connection.watch(keys, signal);
  }

  /** Finishes the current work, then closes the connection. */
  async close(): Promise<void> {
    this.#closing.abort();
    await Promise.allSettled(this.#pending);
    await this.#connection.close();
  }

  #checkOpen(): void {
    if (this.closing.aborted) throw badResourceError("The database is closed");
  }
}

// A database from its opening to its close.

import type { KvEntry, ReadRange, ReadRangeOutput } from "@raftkv/core/kv-connect";
import type { Connection } from "./connection.ts";
import { QueueWriter } from "./queue/queue_writer.ts";
import { badResource } from "./runtime.ts";

/** Admits work while it is open, and closes its connection when that work has ended. */
export class Database {
  /** Builds the mutations that put messages into its queue. */
  readonly queueWriter: QueueWriter;
  readonly #connection: Connection;
  readonly #pending = new Set<Promise<unknown>>();
  readonly #closing = new AbortController();

  constructor(connection: Connection) {
    this.#connection = connection;
    this.queueWriter = new QueueWriter(connection.dateMs);
  }

  /** Aborted when the close begins. */
  get closing(): AbortSignal {
    return this.#closing.signal;
  }

  /** Runs work, for which a close waits. */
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
    if (this.closing.aborted) throw badResource("The database is closed");
  }
}

// Reads and writes all entries of a database over KV Connect.

import { checkDatabaseName, KvConnectClient } from "@raftkv/client/kv-connect";
import {
  ATOMIC_WRITE,
  ATOMIC_WRITE_OUTPUT,
  type KvEntry,
  MUTATION_TYPE,
  SNAPSHOT_READ,
  SNAPSHOT_READ_OUTPUT,
  STATUS,
} from "@raftkv/core/kv-connect";
import type { Entry, Source, Target } from "./entry.ts";
import type { Invocation } from "../command.ts";
import { connectOptionsOf } from "../connect/connection.ts";
import { withTypeErrorsAsUsage } from "../failures.ts";
import { parseDurationMsFlag } from "../parse/units.ts";

/** The number of entries per read. With values of up to 1 MiB, they fit in one response. */
const PAGE_SIZE = 100;

/** The time limit of a request without `--timeout`: enough for a page of large values. */
export const TIMEOUT_MS_DEFAULT: number = 30_000;

/**
 * The `snapshot_read` and `atomic_write` endpoints of a KV Connect database. They take and return
 * encoded messages.
 */
export interface KvConnectTransport extends AsyncDisposable {
  read(message: Uint8Array): Promise<Uint8Array>;
  write(message: Uint8Array): Promise<Uint8Array>;
}

/** A Deno KV database that is read and written over KV Connect, in the cluster or on another server. */
export class RemoteDatabase implements Source, Target, AsyncDisposable {
  readonly #paths: KvConnectTransport;

  constructor(paths: KvConnectTransport) {
    this.#paths = paths;
  }

  async *entries(): AsyncGenerator<Entry> {
    for (let start = "\0";;) {
      const page = await this.#page(start);
      if (page.length === 0) return;
      for (const { key = "", value = new Uint8Array(), encoding = 0, expireAtMs = 0 } of page) {
        yield { key, value, encoding, expireAtMs };
        start = `${key}\0`;
      }
    }
  }

  async store(entries: readonly Entry[]): Promise<void> {
    const mutations = entries.map(({ key, value: data, encoding, expireAtMs }) => (
      { mutationType: MUTATION_TYPE.set, key, value: { data, encoding }, expireAtMs }
    ));
    const response = await this.#paths.write(ATOMIC_WRITE.encode({ mutations }));
    if (ATOMIC_WRITE_OUTPUT.decode(response).status !== STATUS.success) {
      throw new Error("Cannot store keys: The server has disabled writes");
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#paths[Symbol.asyncDispose]();
  }

  async #page(start: string): Promise<readonly KvEntry[]> {
    const message = SNAPSHOT_READ.encode({
      ranges: [{ start, end: "\xff", limit: PAGE_SIZE }],
    });
    const [range] = SNAPSHOT_READ_OUTPUT.decode(await this.#paths.read(message)).ranges ?? [];
    if (range === undefined) throw new Error("Cannot read keys: The server has disabled reads");
    return range.values ?? [];
  }
}

/**
 * Returns the name in `--database`.
 *
 * @throws {UsageError} if it is not valid
 */
export function databaseOf({ flags }: Invocation<never, "database">): string {
  const name = flags.get("database") ?? "default";
  withTypeErrorsAsUsage(() => checkDatabaseName(name));
  return name;
}

/**
 * Returns the KV Connect read and write endpoints of one of the cluster's databases.
 *
 * @param options With `isDry`, the cluster only checks whether it would accept each write.
 */
export function openClusterTransport(
  invocation: Invocation,
  database: string,
  { isDry = false } = {},
): KvConnectTransport {
  const timeoutMs = parseDurationMsFlag(invocation.flags, "timeout") ?? TIMEOUT_MS_DEFAULT;
  const options = connectOptionsOf(invocation, { isLong: true });
  const client = withTypeErrorsAsUsage(() =>
    new KvConnectClient({ ...options, timeoutMs, webSocket: false })
  );
  return {
    read: (message) => client.read(database, message),
    async write(message) {
      if (!isDry) return await client.write(database, message);
      await client.dryRun(database, message);
      return ATOMIC_WRITE_OUTPUT.encode({ status: STATUS.success });
    },
    [Symbol.asyncDispose]: () => client.close(),
  };
}

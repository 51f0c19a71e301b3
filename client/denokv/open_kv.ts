// Opens a database of a cluster.

import type { ConnectOptions, TokenSource } from "@raftkv/client";
import { checkArguments } from "@raftkv/core/api";
import { checkConnectOptions, checkDatabaseName, KvConnectClient } from "@raftkv/client/kv-connect";
import { ClusterKv } from "./cluster_kv.ts";
import { type ClientReference, Connection } from "./connection.ts";
import { Database } from "./database.ts";
import type { DenoKv } from "./deno_kv.ts";
import { checkV8SerializerWorks } from "./serializer.ts";

/**
 * The options of {@linkcode openKv}: those of the client's `connect`, plus the name of the database.
 */
export interface OpenKvOptions<Token extends TokenSource = string> extends ConnectOptions<Token> {
  /** The name of the database; `default` if not given. */
  readonly database?: string;
}

/**
 * Opens a database. It connects at the first request.
 *
 * @throws {TypeError} if an option is unknown, if an endpoint, the name of the database, the token or a
 *   certificate is wrong, or if the runtime is not based on V8
 */
export function openKv(options: OpenKvOptions<TokenSource>): Promise<DenoKv> {
  return new Promise((resolve) => {
    if (!Array.isArray(options?.endpoints)) {
      throw new TypeError('Cannot open the database: Expected { endpoints: ["http://…"] }');
    }
    checkArguments(arguments, 1);
    checkConnectOptions(options, { database: true });
    const database = "database" in options ? options.database! : "default";
    resolve(openKvWithClient(database, () => {
      const client = new KvConnectClient(options);
      return { client, release: () => client.close() };
    }));
  });
}

/**
 * Opens a database handle. It calls `acquire` for a client only after validating the name and the
 * runtime.
 */
export function openKvWithClient(database: string, acquire: () => ClientReference): DenoKv {
  checkDatabaseName(database);
  checkV8SerializerWorks();
  return new ClusterKv(new Database(new Connection(acquire(), database)));
}

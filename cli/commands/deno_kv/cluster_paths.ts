/**
 * Connects a command to the database that its flags name.
 *
 * @module
 */

import { checkDatabaseName, KvConnectClient } from "@raftkv/client/kv-connect";
import type { Invocation } from "../../command.ts";
import { connectOptionsOf } from "../../connect/connection.ts";
import { asUsage } from "../../failures.ts";
import { durationMsIn } from "../../parse/units.ts";
import { type DataPaths, TIMEOUT_MS_DEFAULT } from "./remote_database.ts";

/**
 * Returns the name in `--database`.
 *
 * @throws {UsageError} if it is not valid
 */
export function databaseOf({ flags }: Invocation): string {
  const name = flags.get("database") ?? "default";
  asUsage(() => checkDatabaseName(name));
  return name;
}

/** Returns the data paths of a database of the cluster. */
export function clusterPaths(invocation: Invocation, database: string): DataPaths {
  const timeoutMs = durationMsIn(invocation.flags, "timeout") ?? TIMEOUT_MS_DEFAULT;
  const options = connectOptionsOf(invocation, { isLong: true });
  const client = asUsage(() => new KvConnectClient({ ...options, timeoutMs }));
  return {
    read: (message) => client.read(database, message),
    write: (message) => client.write(database, message),
    [Symbol.asyncDispose]: () => client.close(),
  };
}

// Keys and prefixes as arguments. Beside its own keys, the store has those of Deno KV, which people
// type as `deno/app/["users", 1]`.

import { type Kv, KvError } from "@raftkv/client";
import {
  databaseOf,
  DEFAULT_DATABASE,
  type DenoKey,
  parseKey,
  storedKeyOf,
} from "@raftkv/core/deno-kv";
import { UsageError } from "../failures.ts";
import { printable } from "../terminal/printable.ts";

/** A paragraph for the help of commands that read. */
export const DENO_KEY_HELP: string =
  `Keys and values of Deno KV are shown as programs see them. Name such a key or prefix as ` +
  `'deno/NAME/["users", 1]', or as '["users", 1]' in the database ${DEFAULT_DATABASE}.`;

/** How a command uses a key argument. */
interface KeyArgumentOptions {
  /**
   * Whether the command writes. A Deno KV key must then name its database, because a bare `["a"]`
   * is also a valid ordinary key.
   */
  readonly isWrite?: boolean;
}

/**
 * Returns the stored key for an argument, translating the notation `deno/app/["users", 1]` of Deno
 * KV.
 *
 * @throws {UsageError} if it begins like a key of a database, and is none
 */
export async function resolveKeyArgument(
  client: Kv,
  argument: string,
  use: KeyArgumentOptions = {},
): Promise<string> {
  const key = await resolveDenoKeyArgument(client, argument, use);
  if (key?.parts.length === 0) {
    throw new UsageError("Cannot use the key: A Deno KV key needs at least one part");
  }
  return key === null ? argument : storedKeyOf(key);
}

/**
 * Returns the stored prefix for an argument, translating the notation of Deno KV. As in `kv.list`,
 * `["users"]` stands for all longer keys.
 *
 * @throws {UsageError} if it begins like a key of a database, and is none
 */
export async function resolvePrefixArgument(
  client: Kv,
  argument: string,
  use: KeyArgumentOptions = {},
): Promise<string> {
  const key = await resolveDenoKeyArgument(client, argument, use);
  return key === null ? argument : `${storedKeyOf(key)}/`;
}

/**
 * Parses an argument as a Deno KV key. Returns null if it is to be taken literally: it is not in
 * that notation, or a stored key begins with exactly that text.
 */
async function resolveDenoKeyArgument(
  client: Kv,
  argument: string,
  use: KeyArgumentOptions,
): Promise<DenoKey | null> {
  let key: DenoKey | null;
  try {
    key = parseKey(argument, use.isWrite ? null : DEFAULT_DATABASE);
  } catch (error) {
    if (databaseOf(argument) === null || await hasKeyWithPrefix(client, argument)) return null;
    throw new UsageError(`Cannot read the key ${printable(argument)}: ${(error as Error).message}`);
  }
  return key === null || await hasKeyWithPrefix(client, argument) ? null : key;
}

async function hasKeyWithPrefix(client: Kv, prefix: string): Promise<boolean> {
  try {
    // A stale read also works without a leader, as the command itself may.
    return (await client.listPage({ prefix, limit: 1, consistency: "stale" })).items.length > 0;
  } catch (error) {
    if (error instanceof KvError && !error.retryable) return false;
    throw error;
  }
}

/**
 * The name of a namespace, and the prefixes that belong to it.
 *
 * @module
 */

import { isDatabaseName } from "@raftkv/core/api";
import { ELECTIONS_PREFIX, LOCKS_PREFIX } from "../lease/claim_keys.ts";

/**
 * Names that a namespace cannot have: the databases, locks and elections of all namespaces are
 * stored under them.
 */
const RESERVED_NAMES = ["deno", "raftkv"];

/**
 * Returns the prefix of a namespace's keys, and of the names of its locks and elections.
 *
 * @throws {TypeError} If the name is reserved, or could not name a database of Deno KV.
 */
export function namespacePrefix(name: string): string {
  const refusal = (cause: string) =>
    new TypeError(`Cannot use the namespace ${JSON.stringify(name)}: ${cause}`);
  if (typeof name !== "string" || !isDatabaseName(name)) {
    throw refusal('Expected 1 to 64 letters, digits, "_", "." or "-", with no "." or "-" first');
  }
  if (RESERVED_NAMES.includes(name)) throw refusal("The name is reserved");
  return `${name}/`;
}

/**
 * Returns the prefixes of a namespace in the store: of its keys, database, locks and elections.
 *
 * @throws {TypeError} If {@linkcode namespacePrefix} refuses the name.
 */
export function prefixesOfNamespace(name: string): string[] {
  const prefix = namespacePrefix(name);
  const claims = encodeURIComponent(prefix);
  return [prefix, `deno/${prefix}`, LOCKS_PREFIX + claims, ELECTIONS_PREFIX + claims];
}

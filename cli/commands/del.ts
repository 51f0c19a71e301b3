/**
 * `raftkv del`: deletes keys.
 *
 * @module
 */

import { type Deleted, type Kv, remove, removeAll } from "@raftkv/client";
import type { Command, Invocation } from "../command.ts";
import { connectFor } from "../connect/connection.ts";
import { EXIT, type ExitCode } from "../exit_code.ts";
import { UsageError } from "../failures.ts";
import { keyIn, prefixIn } from "../parse/keys.ts";
import { counted } from "../parse/units.ts";
import { printableKey } from "../terminal/printable.ts";
import { notFound } from "./get.ts";

/** Deletes keys; the exit code is 4 if none exists. */
export const delCommand: Command = {
  name: "del",
  summary: "Delete keys",
  usage: "KEY…",
  arity: [1, Infinity],
  flags: [{ name: "prefix", summary: "delete all keys that start with KEY" }],
  details: [
    "Deletes all keys in one transaction. Exits with code 4 if none of them exists.",
  ],
  examples: [{ line: "raftkv del db.host", meaning: "Delete a key" }],
  run: del,
};

async function del(invocation: Invocation): Promise<ExitCode> {
  const { positionals, flags, output } = invocation;
  const isPrefix = flags.has("prefix");
  // An unset variable of the shell must not empty the store.
  if (isPrefix && positionals.includes("")) {
    throw new UsageError("Cannot use --prefix: It is empty");
  }
  const isOne = positionals.length === 1 && !isPrefix;
  await using client = connectFor(invocation);
  const keys = await Promise.all(
    positionals.map((each) => (isPrefix ? prefixIn : keyIn)(client, each, { isWrite: true })),
  );
  const [key = ""] = keys;
  const response = isOne ? await client.delete(key) : await deleteAll(client, keys, { isPrefix });
  if (response.deleted === 0) throw notFound(isPrefix ? `${key}…` : key);
  const what = isOne ? printableKey(key) : counted(response.deleted, "key");
  await output.result({ json: response, text: `deleted ${what} at revision ${response.revision}` });
  return EXIT.ok;
}

async function deleteAll(
  client: Kv,
  keys: readonly string[],
  { isPrefix }: { readonly isPrefix: boolean },
): Promise<Deleted> {
  // A transaction may write each key only once.
  const isCovered = (key: string) =>
    isPrefix && keys.some((each) => each !== key && key.startsWith(each));
  const operations = [...new Set(keys)].filter((key) => !isCovered(key)).map((key) =>
    isPrefix ? removeAll({ prefix: key }) : remove(key)
  );
  const { results, revision } = await client.txn().then(...operations).commit();
  return { deleted: results.reduce((sum, { deleted }) => sum + deleted, 0), revision };
}

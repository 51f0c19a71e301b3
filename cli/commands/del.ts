/**
 * `raftkv del`: deletes keys.
 *
 * @module
 */

import { type Client, type Deleted, KvError, remove, removeAll } from "@raftkv/client";
import type { Command, Invocation } from "../command.ts";
import { connectFor } from "../connect/connection.ts";
import { EXIT, type ExitCode } from "../exit_code.ts";
import { CommandFailure, reasonOf, UsageError } from "../failures.ts";
import { keyIn, prefixIn } from "../parse/keys.ts";
import { counted } from "../parse/units.ts";
import { stopSignal } from "../stop_signal.ts";
import { printableKey } from "../terminal/printable.ts";
import { withProgress } from "../terminal/progress.ts";
import { notFound } from "./get.ts";
import { noteWildcard } from "./list.ts";
import { rollbackLine } from "./rollback/command_line.ts";

/** Deletes keys; the exit code is 4 if none exists. */
export const delCommand: Command = {
  name: "del",
  summary: "Delete keys",
  usage: "KEY…",
  arity: [1, Infinity],
  flags: [
    { name: "prefix", summary: "delete all keys that start with KEY" },
    { name: "dry-run", summary: "count the keys, and delete nothing" },
  ],
  details: [
    "Deletes all keys in one transaction. Exits with code 4 if none of them exists.",
    "If --prefix matches more than a transaction takes (4,096 keys), they are deleted in " +
    "batches, which is not atomic, and the command says so. raftkv rollback brings them back.",
  ],
  examples: [
    { line: "raftkv del db.host", meaning: "Delete a key" },
    { line: "raftkv del --prefix cache/ --dry-run", meaning: "Count the keys below cache/" },
  ],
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
  const given = await Promise.all(
    positionals.map((each) => (isPrefix ? prefixIn : keyIn)(client, each, { isWrite: true })),
  );
  // A transaction may write each key only once.
  const isCovered = (key: string) =>
    isPrefix && given.some((each) => each !== key && key.startsWith(each));
  const keys = [...new Set(given)].filter((key) => !isCovered(key));
  const [key = ""] = keys;
  if (flags.has("dry-run")) return await preview(invocation, client, keys);
  const response = isPrefix
    ? await deletePrefixes(invocation, client, keys)
    : isOne
    ? await client.delete(key)
    : await commit(client, keys.map((key) => remove(key)));
  if (response.deleted === 0) throw await nothingAt(invocation, key);
  const what = isOne ? printableKey(key) : counted(response.deleted, "key");
  await output.result({ json: response, text: `deleted ${what} at revision ${response.revision}` });
  return EXIT.ok;
}

async function nothingAt({ flags, output }: Invocation, key: string): Promise<CommandFailure> {
  if (flags.has("prefix")) await noteWildcard(output, key);
  return notFound(flags.has("prefix") ? `${key}…` : key);
}

async function preview(
  invocation: Invocation,
  client: Client,
  keys: readonly string[],
): Promise<ExitCode> {
  const count = invocation.flags.has("prefix")
    ? await countBelow(client, keys)
    : (await Promise.all(keys.map((key) => client.get(key)))).filter(Boolean).length;
  if (count === 0) throw await nothingAt(invocation, keys[0]!);
  const text = `would delete ${counted(count, "key")}`;
  await invocation.output.result({ json: { deleted: 0, count }, text });
  return EXIT.ok;
}

async function countBelow(client: Client, prefixes: readonly string[]): Promise<number> {
  const counts = await Promise.all(prefixes.map((prefix) => client.count({ prefix })));
  return counts.reduce((sum, count) => sum + count, 0);
}

async function commit(client: Client, operations: ReturnType<typeof remove>[]): Promise<Deleted> {
  const { results, revision } = await client.txn().then(...operations).commit();
  return { deleted: results.reduce((sum, { deleted }) => sum + deleted, 0), revision };
}

async function deletePrefixes(
  invocation: Invocation,
  client: Client,
  prefixes: readonly string[],
): Promise<Deleted> {
  try {
    return await commit(client, prefixes.map((prefix) => removeAll({ prefix })));
  } catch (error) {
    if (!isTooLarge(error)) throw error;
    return await deleteInBatches(invocation, prefixes);
  }
}

function isTooLarge(error: unknown): boolean {
  return error instanceof KvError && error.code === "range_too_large";
}

/** A bound of a batch is UTF-8 of at most 2,048 bytes, and some keys of etcd have none between them. */
const INSEPARABLE = "Too many of the rest are not UTF-8, or differ only after 2,048 bytes; " +
  "delete them through etcd's API, as with etcdctl del --prefix";

async function deleteInBatches(
  invocation: Invocation,
  prefixes: readonly string[],
): Promise<Deleted & { readonly atomic: false }> {
  const { context, output } = invocation;
  await using client = connectFor(invocation, { isLong: true, isBulk: true });
  const total = await countBelow(client, prefixes);
  await output.note(
    `${total} keys are too many for one transaction: deleting them in batches, not atomically`,
  );
  using stop = stopSignal(context);
  let [deleted, revision] = [0, 0];
  for (const prefix of prefixes) {
    const before = deleted;
    const done = await withProgress(context.stderr, { total }, (show) => {
      const onProgress = (keys: number) => show(deleted = before + keys);
      return client.deletePrefix(prefix, { signal: stop.signal, onProgress });
    }).catch((error) => {
      const reason = isTooLarge(error)
        ? INSEPARABLE
        : `${reasonOf(error).replace(/\.$/, "")}; run it again, or undo it with raftkv rollback`;
      const message = `The deletion stopped after ${deleted} of ${total} keys: ${reason}`;
      throw new CommandFailure(message, { code: "incomplete", exitCode: EXIT.unknown });
    });
    revision = done.revision;
    const undo = rollbackLine({ prefix, to: done.firstRevision - 1, until: revision });
    if (done.deleted > 0) await output.note(`to undo this: ${undo}`);
  }
  return { deleted, revision, atomic: false };
}

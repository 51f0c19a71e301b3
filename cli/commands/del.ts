// `raftkv del`: deletes keys.

import { type Client, type Deleted, KvError, remove, removeAll } from "@raftkv/client";
import { type Command, defineCommand, type Invocation } from "../command.ts";
import { openCommandClient } from "../connect/connection.ts";
import { EXIT, type ExitCode } from "../exit_code.ts";
import { CommandFailure, UsageError } from "../failures.ts";
import { resolveKeyArgument, resolvePrefixArgument } from "../parse/keys.ts";
import { countWithNoun } from "../parse/units.ts";
import { warnAndConfirmIfInteractive } from "../terminal/confirm.ts";
import { printableKey } from "../terminal/printable.ts";
import { keyNotFoundFailure } from "./get.ts";
import { noteWildcard } from "./list.ts";
import { type BulkControls, runInterruptible } from "../bulk/interruptible.ts";
import { reportChangeAndOfferUndo } from "../bulk/report.ts";
import type { RollbackArguments } from "../bulk/rollback_line.ts";

/** Deletes keys; the exit code is 4 if none exists. */
export const delCommand: Command = defineCommand({
  name: "del",
  summary: "Delete keys",
  usage: "KEY…",
  arity: [1, Infinity],
  flags: [
    { name: "prefix", summary: "delete all keys that start with KEY" },
    { name: "dry-run", summary: "count the keys without deleting them" },
    { name: "yes", summary: "do not ask for confirmation" },
  ],
  details: [
    "Deletes all keys in one transaction. Exits with code 4 if none of them exists. Unlike in " +
    "etcdctl, two keys do not mean a range. If other keys lie between them, the command asks for " +
    "confirmation on a terminal.",
    "If --prefix matches more keys than fit in one transaction (4,096), they are deleted in " +
    "batches, which is not atomic, and the command says so.",
    "With --prefix, it prints a rollback command that restores the keys. If their values do not " +
    "fit in the history, it warns first, and asks for confirmation on a terminal.",
  ],
  examples: [
    { line: "raftkv del db.host", meaning: "Delete a key" },
    { line: "raftkv del --prefix cache/ --dry-run", meaning: "Count the keys below cache/" },
  ],
  job: ({ flags }) => flags.has("dry-run") ? "check" : "change",
  run: del,
});

async function del(invocation: Invocation<"dry-run" | "prefix" | "yes">): Promise<ExitCode> {
  const { positionals, flags, output } = invocation;
  const isPrefix = flags.has("prefix");
  // An empty prefix, as from an unset shell variable, must not delete the whole store.
  if (isPrefix && positionals.includes("")) {
    throw new UsageError("Cannot use --prefix: It is empty");
  }
  const isOne = positionals.length === 1 && !isPrefix;
  await using client = openCommandClient(invocation);
  const given = await Promise.all(
    positionals.map((each) =>
      (isPrefix ? resolvePrefixArgument : resolveKeyArgument)(client, each, { isWrite: true })
    ),
  );
  // A transaction may write each key only once.
  const isCovered = (key: string) =>
    isPrefix && given.some((each) => each !== key && key.startsWith(each));
  const keys = [...new Set(given)].filter((key) => !isCovered(key));
  const [key = ""] = keys;
  if (flags.has("dry-run")) return await previewDeletion(invocation, client, keys);
  if (isPrefix) return await deletePrefixes(invocation, client, keys);
  await confirmIfLikeEtcdRange(invocation, client, keys);
  const response = isOne
    ? await client.delete(key)
    : await deleteInTxn(client, keys.map((key) => remove(key)));
  if (response.deleted === 0) throw await nothingToDeleteFailure(invocation, key);
  const what = isOne ? printableKey(key) : countWithNoun(response.deleted, "key");
  await output.result({ json: response, text: `deleted ${what} at revision ${response.revision}` });
  return EXIT.ok;
}

/**
 * Warns if exactly two keys are given and other keys lie between them. etcdctl would take them as a
 * range, and keep the second key. A person must confirm; a script only gets a note. With `--json`
 * nothing is checked.
 *
 * @throws {CommandFailure} if the person does not agree
 */
async function confirmIfLikeEtcdRange(
  invocation: Invocation<"yes">,
  client: Client,
  [start = "", end, ...others]: readonly string[],
): Promise<void> {
  if (end === undefined || others.length > 0 || invocation.output.isJson) return;
  // A token may lack the right to read them, and the keys may be in descending order.
  const page = await client.listKeys({ start, end, limit: 2 }).catch((error) => {
    if (error instanceof KvError && !error.retryable) return null;
    throw error;
  });
  if (!page?.items.some(({ key }) => key !== start)) return;
  const warning =
    `unlike etcdctl del, this deletes ${printableKey(start)} and ${printableKey(end)}, ` +
    "and none of the keys between them";
  await warnAndConfirmIfInteractive(invocation, { warning });
}

async function nothingToDeleteFailure(
  { flags, output }: Invocation<"prefix">,
  key: string,
): Promise<CommandFailure> {
  if (flags.has("prefix")) await noteWildcard(output, key);
  return keyNotFoundFailure(flags.has("prefix") ? `${key}…` : key);
}

async function previewDeletion(
  invocation: Invocation<"prefix">,
  client: Client,
  keys: readonly string[],
): Promise<ExitCode> {
  const count = invocation.flags.has("prefix")
    ? await countKeysWithPrefixes(client, keys)
    : (await Promise.all(keys.map((key) => client.get(key)))).filter(Boolean).length;
  if (count === 0) throw await nothingToDeleteFailure(invocation, keys[0]!);
  if (invocation.flags.has("prefix") && !invocation.output.isJson) {
    const { check, footprint } = await measureAndBeginUndoCheck(invocation, client, keys);
    const warning = await check.predictHistoryLoss(footprint);
    if (warning !== null) await invocation.output.note(warning);
  }
  const text = `would delete ${countWithNoun(count, "key")}`;
  await invocation.output.result({ json: { deleted: 0, count }, text });
  return EXIT.ok;
}

async function countKeysWithPrefixes(client: Client, prefixes: readonly string[]): Promise<number> {
  const counts = await Promise.all(prefixes.map((prefix) => client.count({ prefix })));
  return counts.reduce((sum, count) => sum + count, 0);
}

async function deleteInTxn(
  client: Client,
  operations: ReturnType<typeof remove>[],
): Promise<Deleted> {
  const { results, revision } = await client.txn().then(...operations).commit();
  return { deleted: results.reduce((sum, { deleted }) => sum + deleted, 0), revision };
}

/**
 * Measures the deletion, and starts the check of whether it can be undone. The modules are imported
 * here because they would slow down a `del` without `--prefix`.
 */
async function measureAndBeginUndoCheck(
  invocation: Invocation,
  client: Client,
  prefixes: readonly string[],
) {
  const { measureDeletion } = await import("../bulk/footprints.ts");
  const { UndoCheck } = await import("../bulk/undo_check.ts");
  const measured = await measureDeletion(client, prefixes);
  return { ...measured, check: await UndoCheck.begin(invocation, client) };
}

/** A deletion of prefixes, and the rollbacks that undo it. */
interface PrefixesDeleted {
  readonly response: Deleted & { readonly atomic?: false };
  readonly rollbacks: readonly RollbackArguments[];
}

async function deletePrefixes(
  invocation: Invocation<"prefix" | "yes">,
  client: Client,
  prefixes: readonly string[],
): Promise<ExitCode> {
  const { check, ...measured } = await measureAndBeginUndoCheck(invocation, client, prefixes);
  const { footprint, unrestorable, keys } = measured;
  const places = prefixes.map((prefix) => `${printableKey(prefix)}…`).join(", ");
  const subject = `This deletes ${countWithNoun(keys, "key")}: ${places}`;
  await warnAndConfirmIfInteractive(invocation, {
    subject,
    warning: await check.predictHistoryLoss(footprint),
  });
  const { response, rollbacks } = await deletePrefixesInOneTxn(client, prefixes) ??
    await deleteInBatches(invocation, { prefixes, mayUndo: !check.expectsLoss });
  const { deleted, revision } = response;
  if (deleted === 0) throw await nothingToDeleteFailure(invocation, prefixes[0]!);
  // A token that may not read the keys cannot roll them back.
  const showsUndo = footprint !== null && unrestorable < deleted;
  const text = `deleted ${countWithNoun(deleted, "key")} at revision ${revision}`;
  await reportChangeAndOfferUndo(invocation, {
    check,
    measured,
    rollbacks,
    showsUndo,
    json: response,
    text,
  });
  return EXIT.ok;
}

/** Deletes the prefixes in one transaction. Returns null if there are too many keys for that. */
async function deletePrefixesInOneTxn(
  client: Client,
  prefixes: readonly string[],
): Promise<PrefixesDeleted | null> {
  try {
    const operations = prefixes.map((prefix) => removeAll({ prefix }));
    const { results, revision } = await client.txn().then(...operations).commit();
    return {
      response: { deleted: results.reduce((sum, { deleted }) => sum + deleted, 0), revision },
      rollbacks: prefixes.filter((_, at) => results[at]!.deleted > 0)
        .map((prefix) => ({ prefix, to: revision - 1, until: revision })),
    };
  } catch (error) {
    if (isRangeTooLargeError(error)) return null;
    throw error;
  }
}

function isRangeTooLargeError(error: unknown): boolean {
  return error instanceof KvError && error.code === "range_too_large";
}

/**
 * The error for keys that cannot be split into batches. The bounds of a batch must be UTF-8 of at
 * most 2,048 bytes, and there may be no such bound between keys written through etcd's API.
 */
const UNSPLITTABLE_KEYS_MESSAGE =
  "Too many of the remaining keys are not UTF-8, or differ only after 2,048 bytes; " +
  "delete them through etcd's API, as with etcdctl del --prefix";

async function deleteInBatches(
  invocation: Invocation,
  { prefixes, mayUndo }: { readonly prefixes: readonly string[]; readonly mayUndo: boolean },
): Promise<PrefixesDeleted> {
  await using client = openCommandClient(invocation, { isLong: true, isBulk: true });
  const total = await countKeysWithPrefixes(client, prefixes);
  await invocation.output.note(
    `${total} keys are too many for one transaction: deleting them in batches, not atomically`,
  );
  const advice = `run it again${mayUndo ? ", or undo it with raftkv rollback" : ""}`;
  const work = async ({ signal, onProgress }: BulkControls): Promise<PrefixesDeleted> => {
    let deleted = 0;
    let revision = 0;
    const rollbacks: RollbackArguments[] = [];
    for (const prefix of prefixes) {
      const options = { signal, onProgress: (keys: number) => onProgress(deleted + keys) };
      const done = await client.deletePrefix(prefix, options).catch((error) => {
        throw isRangeTooLargeError(error)
          ? new CommandFailure(UNSPLITTABLE_KEYS_MESSAGE, { code: error.code })
          : error;
      });
      deleted += done.deleted;
      revision = done.revision;
      if (done.deleted > 0) rollbacks.push({ prefix, to: done.firstRevision - 1, until: revision });
    }
    return { response: { deleted, revision, atomic: false }, rollbacks };
  };
  return await runInterruptible(invocation, { name: "deletion", total, advice, work });
}

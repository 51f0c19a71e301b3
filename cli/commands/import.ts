// `raftkv import`: imports keys and values from a file or a server.

import type { Client } from "@raftkv/client";
import { systemTimers } from "@raftkv/client/runtime";
import { UsageError } from "../failures.ts";
import { type Command, defineCommand, type Invocation } from "../command.ts";
import { openCommandClient, timeoutMsOf } from "../connect/connection.ts";
import { DATABASE_FLAG, detectSqliteAndCancelStream, isServerUrl } from "../deno_kv/location.ts";
import { detectEtcdServer, ETCD_FLAGS, etcdFlagIn, type EtcdFlagName } from "../etcd/location.ts";
import type { EtcdTarget } from "../etcd/target.ts";
import { asEtcdOnlyPair, needsEtcdApi } from "./import/etcd_only_pairs.ts";
import { countWithNoun, describeMsAsSeconds, parseCountFlag } from "../parse/units.ts";
import { EXIT, type ExitCode } from "../exit_code.ts";
import { FORMATS, parseFormatFlag } from "../sources/format_names.ts";
import { describeSkippedLeasedKeys } from "../sources/pair.ts";
import type { Input } from "../sources/input.ts";
import type { PairWriter } from "./import/batch.ts";
import { createNativePairWriter, importPairs } from "./import/importer.ts";
import { openSource, toImportCommandFailure } from "./import/failure.ts";
import { shouldPrompt, warnAndConfirmIfInteractive } from "../terminal/confirm.ts";
import { ProgressBar } from "../terminal/progress.ts";
import { listenForStop } from "../stop_signal.ts";

const FORMAT_NAMES = [...FORMATS, "deno-kv"] as const;

/** Imports files of `raftkv export`, of other stores, and of spreadsheets. */
export const importCommand: Command = defineCommand({
  name: "import",
  summary: "Import keys and values from a file, etcd or Deno KV",
  usage: "FILE|URL|-",
  arity: [1, 1],
  flags: [
    { name: "format", value: "NAME", summary: "format of the file (default: by its name)" },
    { name: "prefix", value: "PREFIX", summary: "put this before each key of a file" },
    {
      name: "dry-run",
      summary: "show the first keys and what they would replace, and fail where the import would",
    },
    { name: "show-values", summary: "with --dry-run, print a file's values, even secret ones" },
    { name: "skip", value: "N", summary: "skip the first N keys" },
    {
      name: "yes",
      summary: "do not ask for confirmation if the replaced values do not fit in the history",
    },
    DATABASE_FLAG,
    ...ETCD_FLAGS,
  ],
  details: [
    "Reads what raftkv export, etcdctl (JSON) and consul kv export write, CSV, .env and " +
    ".properties files, and JSON, YAML and TOML whose top-level names are the keys. Text must be " +
    "UTF-8, or UTF-16 with a byte-order mark. " +
    "docs/guides/import-export.md shows how to move from each store.",
    "It also reads the SQLite file of Deno.openKv, or a Deno KV server at a URL, using the token " +
    "in DENO_KV_ACCESS_TOKEN. Their keys go into the database that --database names.",
    "From the URL of a running etcd it copies all keys of one revision, with their leases. The " +
    "revisions of the cluster then continue above those of etcd, and its history is compacted.",
    "A file is read as its extension says. Without a known one, the format is detected. " +
    `--format overrides both: ${FORMAT_NAMES.join(", ")}.`,
    "A file is written in transactions of up to 128 keys. The import stops at the first key that " +
    "cannot be stored, and at Ctrl-C. All keys before it are stored, and up to 2,047 after it " +
    "may be: the error counts them. Continue with --skip, or run the whole import again.",
    "Keys of a file that had a lease or a session of Consul are not imported, because nothing would delete them. " +
    "The same is true of the holders of locks and elections.",
    "The command warns if the import does not fit in the history, because no rollback could then " +
    "undo it. On a terminal it checks a text file for this before it writes, and asks for " +
    "confirmation.",
  ],
  examples: [
    { line: "raftkv import backup.ndjson", meaning: "Import a file" },
    { line: "raftkv import backup.ndjson --dry-run", meaning: "Show what would be imported" },
    {
      line: "raftkv import .env --prefix shop/",
      meaning: "Import a program's settings below shop/",
    },
    { line: "raftkv import http://etcd1:2379", meaning: "Import a running etcd" },
    {
      line: "raftkv export --node http://localhost:8001 | raftkv import - --node http://db2:8001",
      meaning: "Copy one cluster to another",
    },
    {
      line: "raftkv import backup.ndjson --skip 612",
      meaning: "Continue after 612 keys",
    },
  ],
  job: ({ flags }) => flags.has("dry-run") ? "check" : "change",
  run: importFileOrServer,
});

async function importFileOrServer(
  invocation: Invocation<
    "dry-run" | "show-values" | "yes",
    "database" | "format" | "prefix" | "skip" | EtcdFlagName
  >,
): Promise<ExitCode> {
  const { flags, positionals: [path = "-"], context } = invocation;
  const format = parseFormatFlag(FORMAT_NAMES, flags.get("format"));
  const skip = parseCountFlag(flags, "skip") ?? 0;
  const prefix = flags.get("prefix") ?? "";
  // An empty prefix, as from an unset shell variable, must not import at the root of the store.
  if (flags.get("prefix") === "") throw new UsageError("Cannot use --prefix: It is empty");
  if (flags.has("show-values") && !flags.has("dry-run")) {
    throw new UsageError("Cannot use --show-values without --dry-run");
  }
  if (isServerUrl(path)) {
    if (prefix !== "") {
      throw new UsageError("Cannot use --prefix with a URL: Export to a file first");
    }
    const kind = format ?? (await detectEtcdServer(invocation, path) ? "etcd" : "deno-kv");
    if (kind === "deno-kv") return await importDenoKv(invocation, path);
    if (kind === "etcd") {
      const { importEtcd } = await import("./import/import_etcd.ts");
      return await importEtcd(invocation, path);
    }
  }
  const etcdFlag = etcdFlagIn(invocation);
  if (etcdFlag !== undefined) {
    throw new UsageError(`Cannot use --${etcdFlag}: "${path}" is not the URL of an etcd`);
  }
  const { stream, sizeBytes } = await openSource(context, path);
  using stop = listenForStop(context);
  const { signal } = stop;
  // Ctrl-C also ends the wait for more input.
  const stoppable = stream.pipeThrough(new TransformStream<Uint8Array, Uint8Array>(), { signal });
  const [head, content] = stoppable.tee();
  if (await detectSqliteAndCancelStream(head) || format === "deno-kv") {
    await content.cancel().catch(() => {});
    if (prefix !== "") {
      throw new UsageError("Cannot use --prefix with Deno KV: Choose a --database");
    }
    return await importDenoKv(invocation, path);
  }
  if (flags.get("database") !== undefined) {
    await content.cancel().catch(() => {});
    throw new UsageError(`Cannot use --database: "${path}" is not a Deno KV database`);
  }
  const { openInput } = await import("../sources/input.ts");
  let input: Input;
  try {
    input = await openInput(content, { format, path, sizeBytes, prefix, skip });
  } catch (error) {
    throw toImportCommandFailure({ before: 0, pair: undefined, error }, { signal });
  }
  for (const note of input.notes ?? []) await invocation.output.note(note);
  if (input.warning !== undefined) await invocation.output.note(input.warning);
  const reopen = async () =>
    await openInput((await openSource(context, path)).stream, { format, path, prefix, skip });
  return flags.has("dry-run")
    ? await (await import("./import/dry_run.ts")).dryRun(invocation, { input, skip, signal })
    : await importInput(invocation, { input, skip, signal, reopen: sizeBytes ? reopen : null });
}

async function importDenoKv(
  invocation: Invocation<"dry-run", "database" | "skip">,
  location: string,
): Promise<ExitCode> {
  const { importDatabase } = await import("./import/import_database.ts");
  return await importDatabase(invocation, location);
}

/** An opened input, with the options for importing it. */
interface OpenedImport {
  readonly input: Input;
  /** Opens the input again from its start; null for standard input, a pipe or an empty file. */
  readonly reopen: (() => Promise<Input>) | null;
  readonly skip: number;
  readonly signal: AbortSignal;
}

/**
 * Starts the check of whether the import can be undone, and asks for confirmation if the history
 * would lose revisions. Measuring the input takes an extra pass, so that is done only if a person
 * can be asked and the input can be read twice.
 */
async function beginUndoCheckAndConfirm(
  invocation: Invocation<"yes">,
  client: Client,
  source: OpenedImport,
) {
  const { UndoCheck } = await import("../bulk/undo_check.ts");
  const { input, reopen, signal } = source;
  const isKnown = shouldPrompt(invocation) && (Array.isArray(input.pairs) || reopen !== null);
  const again = !isKnown ? null : Array.isArray(input.pairs) ? input : await reopen!();
  const measured = again && await estimateImportEffect(client, { ...source, input: again });
  const check = await UndoCheck.begin(invocation, client);
  const subject = `The import replaces ${countWithNoun(measured?.existing.length ?? 0, "key")}.`;
  const warning = await check.predictHistoryLoss(measured?.footprint ?? null);
  await warnAndConfirmIfInteractive(invocation, { subject, warning, signal });
  return check;
}

async function estimateImportEffect(client: Client, { input, skip, signal }: OpenedImport) {
  const { ImportSizeEstimator } = await import("./import/sizes.ts");
  const sizes = new ImportSizeEstimator();
  let read = 0;
  try {
    for await (const { pair } of input.pairs) {
      if (signal.aborted) break;
      if (read++ >= skip && pair.isLeased !== true) sizes.add(pair);
    }
  } catch {
    // The import stops at the same line, and reports it.
  }
  return await sizes.measure(client);
}

async function importInput(invocation: Invocation<"yes">, source: OpenedImport): Promise<ExitCode> {
  const { input: { format, notes, warning, pairs, end }, skip, signal } = source;
  await using client = openCommandClient(invocation, { isLong: true });
  const check = await beginUndoCheckAndConfirm(invocation, client, source);
  await using owned = new AsyncDisposableStack();
  let etcd: Promise<EtcdTarget> | undefined;
  const openEtcd = async () => {
    const { EtcdTarget } = await import("../etcd/target.ts");
    return owned.use(new EtcdTarget(invocation, { timeoutMs: timeoutMsOf(invocation), signal }));
  };
  const { output } = invocation;
  let replaced = 0;
  const putAll = createNativePairWriter(client, (count) => replaced += count);
  const native: PairWriter = (pairs) => output.track(putAll(pairs));
  const viaEtcd: PairWriter = async (pairs) => {
    const target = await (etcd ??= openEtcd());
    await output.track(target.put(pairs.map((pair) => asEtcdOnlyPair(pair)!)));
  };
  const painter = new ProgressBar(invocation.context.stderr);
  const startedMs = performance.now();
  const { stored, leased, failure } = await importPairs({
    pairs,
    skip,
    signal,
    writerOf: (pair) => needsEtcdApi(pair, format) ? viaEtcd : native,
    after: systemTimers.after,
    onStored: (count, bytes) => {
      const elapsedMs = performance.now() - startedMs;
      painter.paint({ count, bytes, bytesTotal: end, elapsedMs });
      check.onProgress();
    },
  });
  await painter.clear();
  if (failure !== null) {
    throw toImportCommandFailure(failure, { stored, unknown: failure.unknown, signal });
  }
  const elapsedMs = Math.round(performance.now() - startedMs);
  const outcome = stored === 0 ? {} : await check.conclude();
  const text = `stored ${countWithNoun(stored, "pair")} in ${describeMsAsSeconds(elapsedMs)}`;
  await output.result({
    json: { stored, leased, format, notes, warning, elapsedMs, ...outcome },
    text: `${text}, read as ${format}${describeSkippedLeasedKeys(leased)}`,
  });
  if (replaced > 0) {
    // Values replaced through etcd's API are not counted.
    const bound = etcd === undefined ? "" : "at least ";
    await output.note(`replaced ${bound}${countWithNoun(replaced, "value")}`);
  }
  return EXIT.ok;
}

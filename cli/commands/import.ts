// `raftkv import`: imports keys and values from a file or a server.

import { type Client, KvError } from "@raftkv/client";
import { BadLine, clauseOf, CommandFailure, reasonOf, UsageError } from "../failures.ts";
import type { Command, Invocation } from "../command.ts";
import { connectFor, timeoutMsOf } from "../connect/connection.ts";
import { DATABASE_FLAG, isServerUrl, isSqlite } from "./deno_kv/location.ts";
import { ETCD_FLAGS, etcdFlagIn, isEtcdServer } from "./etcd/location.ts";
import type { EtcdTarget } from "./etcd/target.ts";
import { beyondLimits } from "./import/beyond_limits.ts";
import { counted, countIn, describeSeconds } from "../parse/units.ts";
import { EXIT, type ExitCode } from "../exit_code.ts";
import { type Format, FORMATS, type Pair } from "./import/pair.ts";
import type { Input } from "./import/input.ts";
import type { PairWriter } from "./import/batch.ts";
import { type ImportFailure, importPairs, writerFor } from "./import/importer.ts";
import { describeStop } from "./import/stop_report.ts";
import { mayAsk } from "../terminal/confirm.ts";
import { printable, shortened, shownPair } from "../terminal/printable.ts";
import { ProgressBar } from "../terminal/progress.ts";
import { stopSignal } from "../stop_signal.ts";

const FORMAT_NAMES = [...FORMATS, "deno-kv"] as const;

/** Imports files of `raftkv export`, of other stores, and of spreadsheets. */
export const importCommand: Command = {
  name: "import",
  summary: "Import keys and values from a file, etcd or Deno KV",
  usage: "FILE|URL|-",
  arity: [1, 1],
  flags: [
    { name: "format", value: "NAME", summary: "format of the file (default: detected)" },
    { name: "dry-run", summary: "read the whole file and show its first keys, but store nothing" },
    { name: "skip", value: "N", summary: "skip the first N keys" },
    { name: "yes", summary: "do not ask if the history cannot keep the replaced values" },
    DATABASE_FLAG,
    ...ETCD_FLAGS,
  ],
  details: [
    "Reads what raftkv export, etcdctl (JSON) and consul kv export write, CSV, .env and " +
    ".properties files, and a JSON object whose names are the keys. Text must be UTF-8, or UTF-16 with a byte-order " +
    "mark. docs/guides/import-export.md shows how to move from each store.",
    "It also reads the SQLite file of Deno.openKv, and the URL of a Deno KV server, whose token " +
    "is DENO_KV_ACCESS_TOKEN. Their keys go into the database that --database names.",
    "From the URL of a running etcd it copies all keys of one revision, with their leases. The " +
    "revisions of the cluster then continue above those of etcd, and its history is compacted.",
    `If the format is not detected, specify it with --format: ${FORMAT_NAMES.join(", ")}.`,
    "A file is written in transactions of up to 128 keys. The import stops at the first key that " +
    "cannot be stored, and at Ctrl-C. All keys before it are stored, and up to 2,047 after it " +
    "may be: the error counts them. Continue with --skip, or run the whole import again.",
    "Keys of a file that had a lease are not imported, because nothing would delete them. " +
    "The same is true of the holders of locks and elections.",
    "If the history has no room for the import, so that no rollback could undo it, the command " +
    "says so. On a terminal it measures a text file first, and asks.",
  ],
  examples: [
    { line: "raftkv import backup.ndjson", meaning: "Import a file" },
    { line: "raftkv import backup.ndjson --dry-run", meaning: "Show what would be imported" },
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
  mistakes: {
    "--prefix": "keys are stored as the file names them; for an export, use " +
      `jq -c '.key = "app/" + .key' FILE | raftkv import -`,
  },
  run: importFile,
};

async function importFile(invocation: Invocation): Promise<ExitCode> {
  const { flags, positionals: [path = "-"], context } = invocation;
  const format = formatIn(invocation);
  const skip = countIn(flags, "skip") ?? 0;
  if (isServerUrl(path)) {
    const kind = format ?? (await isEtcdServer(invocation, path) ? "etcd" : "deno-kv");
    if (kind === "deno-kv") return await importDenoKv(invocation, path);
    if (kind === "etcd") {
      const { importEtcd } = await import("./etcd/import_etcd.ts");
      return await importEtcd(invocation, path);
    }
  }
  const etcdFlag = etcdFlagIn(invocation);
  if (etcdFlag !== undefined) {
    throw new UsageError(`Cannot use --${etcdFlag}: "${path}" is not the URL of an etcd`);
  }
  const { stream, sizeBytes } = path === "-"
    ? { stream: context.stdin, sizeBytes: undefined }
    : await openFile(invocation, path);
  using stop = stopSignal(context);
  const { signal } = stop;
  // Ctrl-C also ends the wait for more input.
  const stoppable = stream.pipeThrough(new TransformStream<Uint8Array, Uint8Array>(), { signal });
  const [head, content] = stoppable.tee();
  if (await isSqlite(head) || format === "deno-kv") {
    await content.cancel().catch(() => {});
    return await importDenoKv(invocation, path);
  }
  if (flags.get("database") !== undefined) {
    await content.cancel().catch(() => {});
    throw new UsageError(`Cannot use --database: "${path}" is not a Deno KV database`);
  }
  const { openInput } = await import("./import/input.ts");
  let input: Input;
  try {
    input = await openInput(content, { format, path, sizeBytes });
  } catch (error) {
    throw explainFailure({ before: 0, pair: undefined, error }, { signal });
  }
  for (const note of input.notes ?? []) await invocation.output.note(note);
  if (input.warning !== undefined) await invocation.output.note(input.warning);
  const reopen = async () =>
    await openInput((await openFile(invocation, path)).stream, { format, path });
  return flags.has("dry-run")
    ? await show(invocation, { input, signal })
    : await store(invocation, { input, skip, signal, reopen: sizeBytes ? reopen : null });
}

async function importDenoKv(invocation: Invocation, location: string): Promise<ExitCode> {
  const { importDatabase } = await import("./deno_kv/import_database.ts");
  return await importDatabase(invocation, location);
}

/** An input to store. */
interface Source {
  readonly input: Input;
  /** Reads it again from its start; null for a pipe. */
  readonly reopen: (() => Promise<Input>) | null;
  readonly skip: number;
  readonly signal: AbortSignal;
}

/** Begins the check of the history. Only a person who can be asked waits for a second pass. */
async function checkHistory(invocation: Invocation, client: Client, source: Source) {
  const { UndoCheck } = await import("./undo/undo_check.ts");
  const { measureImport } = await import("./undo/footprints.ts");
  const { input, reopen, signal } = source;
  const isKnown = mayAsk(invocation) && (Array.isArray(input.pairs) || reopen !== null);
  const again = !isKnown ? null : Array.isArray(input.pairs) ? input : await reopen!();
  const measured = again && await measureImport(client, pairsToStore({ ...source, input: again }));
  const check = await UndoCheck.begin(invocation, client);
  const subject = `The import replaces ${counted(measured?.existing ?? 0, "key")}.`;
  await check.agree(measured?.footprint ?? null, { subject, signal });
  return check;
}

async function* pairsToStore({ input, skip, signal }: Source): AsyncGenerator<Pair> {
  let read = 0;
  try {
    for await (const { pair } of input.pairs) {
      if (signal.aborted) return;
      if (read++ >= skip && pair.isLeased !== true) yield pair;
    }
  } catch {
    // The import stops at the same line, and reports it.
  }
}

async function store(invocation: Invocation, source: Source): Promise<ExitCode> {
  const { input: { format, notes, pairs, end }, skip, signal } = source;
  await using client = connectFor(invocation, { isLong: true });
  const check = await checkHistory(invocation, client, source);
  await using owned = new AsyncDisposableStack();
  let etcd: Promise<EtcdTarget> | undefined;
  const openEtcd = async () => {
    const { EtcdTarget } = await import("./etcd/target.ts");
    return owned.use(new EtcdTarget(invocation, { timeoutMs: timeoutMsOf(invocation), signal }));
  };
  const { output } = invocation;
  let replaced = 0;
  const putAll = writerFor(client, (count) => replaced += count);
  const native: PairWriter = (pairs) => output.track(putAll(pairs));
  const viaEtcd: PairWriter = async (pairs) => {
    const target = await (etcd ??= openEtcd());
    await output.track(target.put(pairs.map((pair) => beyondLimits(pair)!)));
  };
  const mayExceed = format === "raftkv" || format === "etcd";
  const painter = new ProgressBar(invocation.context.stderr);
  const startedMs = performance.now();
  const { stored, leased, failure } = await importPairs({
    pairs,
    skip,
    signal,
    writerOf: (pair) => mayExceed && beyondLimits(pair) !== null ? viaEtcd : native,
    after: (delayMs, run) => {
      const timer = setTimeout(run, delayMs);
      return () => clearTimeout(timer);
    },
    onStored: (count, bytes) => {
      const elapsedMs = performance.now() - startedMs;
      painter.paint({ count, bytes, bytesTotal: end, elapsedMs });
      check.onProgress();
    },
  });
  await painter.clear();
  if (failure !== null) throw explainFailure(failure, { stored, unknown: failure.unknown, signal });
  const elapsedMs = Math.round(performance.now() - startedMs);
  const outcome = stored === 0 ? {} : await check.conclude();
  const text = `stored ${counted(stored, "pair")} in ${describeSeconds(elapsedMs)}`;
  await output.result({
    json: { stored, leased, format, notes, elapsedMs, ...outcome },
    text: `${text}, read as ${format}${skipped(leased)}`,
  });
  if (replaced > 0) {
    // The writer for etcd's API does not count.
    const bound = etcd === undefined ? "" : "at least ";
    await output.note(`replaced ${bound}${counted(replaced, "value")}`);
  }
  return EXIT.ok;
}

const KEYS_SHOWN = 10;

async function show(
  { output, context: { stdout } }: Invocation,
  { input: { format, notes, pairs }, signal }: {
    readonly input: Input;
    readonly signal: AbortSignal;
  },
): Promise<ExitCode> {
  const first: string[] = [];
  let count = 0;
  let leased = 0;
  try {
    for await (const { pair } of pairs) {
      if (pair.isLeased === true) leased += 1;
      else if (count++ < KEYS_SHOWN) {
        const line = shownPair({ key: pair.key, raw: pair.value }, stdout);
        first.push(shortened(line, stdout.columns));
      }
    }
  } catch (error) {
    throw explainFailure({ before: 0, pair: undefined, error }, { signal });
  }
  if (count > KEYS_SHOWN) first.push("…");
  const text = `would store ${counted(count, "pair")}, read as ${format}${skipped(leased)}`;
  await output.result({
    json: { count, leased, format, notes },
    text: [...first, text].join("\n"),
  });
  return EXIT.ok;
}

function skipped(leased: number): string {
  return leased === 0 ? "" : `; skipped ${counted(leased, "key")} with a lease`;
}

function formatIn({ flags }: Invocation): Format | "deno-kv" | undefined {
  const name = flags.get("format");
  const format = FORMAT_NAMES.find((each) => each === name);
  if (name === undefined || format !== undefined) return format;
  const names = FORMAT_NAMES.join(", ");
  throw new UsageError(`Cannot read --format: Expected one of ${names}: "${name}"`);
}

async function openFile({ context }: Invocation, path: string) {
  try {
    return await context.openFile(path);
  } catch (error) {
    const reason = error instanceof Deno.errors.NotFound
      ? "There is no such file"
      : reasonOf(error);
    throw new CommandFailure(`Cannot open "${path}": ${reason}`, { code: "file_not_readable" });
  }
}

/** Returns a failure that names the place in the input and how to continue. */
function explainFailure(
  { before, pair, error }: ImportFailure,
  { stored = 0, unknown = 0, signal }: {
    readonly stored?: number;
    readonly unknown?: number;
    readonly signal: AbortSignal;
  },
): CommandFailure {
  const isStopped = signal.aborted && error === signal.reason;
  const what = isStopped
    ? "Stopped"
    : pair !== undefined
    ? `Cannot store ${printable(pair.key)} of line ${pair.line}: ${clauseOf(error)}`
    : error instanceof BadLine
    ? `Cannot read line ${error.line}: ${error.message}`
    : `Cannot read further: ${reasonOf(error)}`;
  return new CommandFailure(`${what}; ${describeStop({ done: before, stored, unknown })}`, {
    code: isStopped
      ? "interrupted"
      : error instanceof KvError || error instanceof CommandFailure
      ? error.code
      : "bad_line",
    exitCode: unknown > 0 ? EXIT.unknown : EXIT.failed,
  });
}

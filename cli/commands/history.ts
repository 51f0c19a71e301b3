// `raftkv history`: shows the changes of one key.

import type { Client, ReadOptions, ResponseOf, StoredEntry } from "@raftkv/client";
import { type Command, defineCommand, type Invocation } from "../command.ts";
import { openCommandClient } from "../connect/connection.ts";
import type { Sink } from "../context.ts";
import { EXIT, type ExitCode } from "../exit_code.ts";
import { DENO_KEY_HELP, resolveKeyArgument } from "../parse/keys.ts";
import {
  describeTime,
  isCompactedError,
  parseRevisionOrTimeFlag,
  revisionAt,
  type RevisionOrTime,
  WHEN_ARGUMENT_HELP,
} from "../parse/revision_or_time.ts";
import { AT_FLAG, resolveReadOptions, STALE_FLAG } from "../parse/read_options.ts";
import { parseCountFlag } from "../parse/units.ts";
import { formatPairForSink, printableKey, shortened } from "../terminal/printable.ts";
import { keyNotFoundFailure } from "./get.ts";

/** Prints the writes and deletions of a key. */
export const historyCommand: Command = defineCommand({
  name: "history",
  summary: "Show the changes of a key",
  usage: "KEY",
  arity: [1, 1],
  flags: [
    { name: "limit", value: "N", summary: "show at most N changes (default: all)" },
    { name: "since", value: "WHEN", summary: "show only the changes since this revision or time" },
    AT_FLAG,
    STALE_FLAG,
  ],
  details: [
    "Prints a line for each write and deletion, newest first, with its time and revision. By " +
    "default the history covers the last hour, plus the value that the key had before that. " +
    "Exits with code 4 if the history has no version of the key.",
    WHEN_ARGUMENT_HELP,
    DENO_KEY_HELP,
  ],
  examples: [{ line: "raftkv history db.host", meaning: "Show when the key had which value" }],
  job: "print",
  run: history,
});

const PAGE_VERSIONS = 500;

async function history(
  invocation: Invocation<"stale", "at" | "limit" | "since">,
  argument: string,
): Promise<ExitCode> {
  const { flags, output, context } = invocation;
  let left = parseCountFlag(flags, "limit", { min: 1 }) ?? Infinity;
  const since = parseRevisionOrTimeFlag(flags, "since") ?? { revision: 0 };
  await using client = openCommandClient(invocation, { isLong: true });
  const options = await resolveReadOptions(client, flags);
  const key = await resolveKeyArgument(client, argument);
  const first = await firstRevisionSince(client, since, options);
  let revision: number | null | undefined = options.revision;
  while (revision !== null && left > 0) {
    const limit = Math.min(PAGE_VERSIONS, left);
    const { versions, next }: HistoryPage = await client.history({
      ...options,
      key,
      revision,
      limit,
    });
    if (versions.length === 0) throw keyNotFoundFailure(key);
    const shown = versions.filter(({ revision }) => revision >= first);
    await output.list(shown, (each) => formatVersionLine(each, { key, sink: context.stdout }));
    if (shown.length < versions.length) return EXIT.ok;
    left -= versions.length;
    revision = next;
  }
  return EXIT.ok;
}

/** Returns the first revision that `--since` includes; 0 if the history begins after that time. */
async function firstRevisionSince(
  client: Client,
  since: RevisionOrTime,
  { consistency = "linearizable" }: ReadOptions,
): Promise<number> {
  if ("revision" in since) return since.revision;
  try {
    // The revision that was current at a time was written before it.
    return await revisionAt(client, since, { consistency }) + 1;
  } catch (error) {
    if (isCompactedError(error)) return 0;
    throw error;
  }
}

type HistoryPage = ResponseOf<"history">;

function formatVersionLine(
  { revision, timeMs, kv }: HistoryPage["versions"][number],
  { key, sink }: { readonly key: string; readonly sink: Sink },
): string {
  const time = timeMs === undefined
    ? "earlier".padEnd(describeTime(0).length)
    : describeTime(timeMs);
  const change = kv === null
    ? `delete ${printableKey(key)}`
    : `put ${formatPairForSink(kv as StoredEntry, sink)}`;
  const line = `${time} ${revision} ${change}`;
  return sink.isTerminal
    ? shortened(line, Math.max(sink.columns, key.length + NON_KEY_COLUMNS_MIN))
    : line;
}

/**
 * The minimum width of a line apart from its key: enough for the time, the revision and the start
 * of a value.
 */
const NON_KEY_COLUMNS_MIN = 64;

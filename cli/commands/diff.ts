// `raftkv diff`: compares two revisions of the store.

import { type Client, KvError, type StoredEntry } from "@raftkv/client";
import { mergeByKey } from "@raftkv/client/bulk";
import { stringifyWithExactValues } from "../terminal/output.ts";
import { type Command, defineCommand, type Invocation } from "../command.ts";
import { openCommandClient } from "../connect/connection.ts";
import { EXIT, type ExitCode } from "../exit_code.ts";
import { differenceLines } from "../terminal/difference.ts";
import { DENO_KEY_HELP, resolvePrefixArgument } from "../parse/keys.ts";
import {
  parseRevisionOrTime,
  revisionAtOrEmptyStore,
  WHEN_ARGUMENT_HELP,
} from "../parse/revision_or_time.ts";

/** Prints the differences between two revisions. */
export const diffCommand: Command = defineCommand({
  name: "diff",
  summary: "Compare two revisions",
  usage: "WHEN1 [WHEN2 [PREFIX]]",
  arity: [1, 3],
  details: [
    "Prints + for an added key, - for a deleted key, and both for a changed value. Neither " +
    "revision may be compacted. With --json, each key is one line of JSON with its state " +
    "before and after. WHEN2 is now by default.",
    WHEN_ARGUMENT_HELP,
    DENO_KEY_HELP,
  ],
  examples: [
    { line: "raftkv diff 100 120", meaning: "Show what changed between two revisions" },
    { line: "raftkv diff 10m", meaning: "Show what changed in the last ten minutes" },
    { line: "raftkv diff 100 120 config/", meaning: "Compare only keys that start with config/" },
  ],
  mistakes: { "--since": "write raftkv diff WHEN now [PREFIX]" },
  job: "print",
  run: diff,
});

async function diff(
  invocation: Invocation,
  first: string,
  second = "now",
  argument = "",
): Promise<ExitCode> {
  const from = parseRevisionOrTime(first, "WHEN1");
  const to = parseRevisionOrTime(second, "WHEN2");
  await using client = openCommandClient(invocation, { isLong: true });
  const revisions = [
    await revisionAtOrEmptyStore(client, from),
    await revisionAtOrEmptyStore(client, to),
  ] as const;
  const prefix = await resolvePrefixArgument(client, argument);
  const { output, context } = invocation;
  const textOf = ([before, after]: Difference) => {
    const key = (before ?? after)?.key;
    return output.isJson
      ? stringifyWithExactValues({ key, before: before ?? null, after: after ?? null })
      : differenceLines([before, after], context.stdout).join("\n");
  };
  // A write for each key would take most of the command's time.
  let unwritten = "";
  const write = async () => {
    const text = unwritten;
    unwritten = "";
    if (text !== "") await output.write(text.slice(0, -1));
  };
  try {
    for await (const difference of differences(client, { prefix, revisions })) {
      unwritten += `${textOf(difference)}\n`;
      if (unwritten.length >= WRITE_LENGTH_MIN) await write();
    }
  } finally {
    await write();
  }
  return EXIT.ok;
}

interface PrefixAndRevisions {
  readonly prefix: string;
  readonly revisions: readonly [number, number];
}

type Difference = readonly [before: StoredEntry | undefined, after: StoredEntry | undefined];

/** Yields the keys that differ between two revisions: few are read one by one, many from lists. */
async function* differences(
  client: Client,
  comparison: PrefixAndRevisions,
): AsyncGenerator<Difference> {
  const { revisions } = comparison;
  const keys = await fewChangedKeysOrNull(client, comparison);
  if (keys === null) return yield* diffByListingBoth(client, comparison);
  for (const key of keys) {
    const read = async (revision: number) =>
      (await client.listPage({ prefix: key, revision, limit: 1 })).items.find((item) =>
        item.key === key
      );
    yield await Promise.all([read(revisions[0]), read(revisions[1])]);
  }
}

/** Asks a node which keys have changed. Returns null if listing both revisions is cheaper. */
async function fewChangedKeysOrNull(
  client: Client,
  { prefix, revisions }: PrefixAndRevisions,
): Promise<readonly string[] | null> {
  const from = Math.min(...revisions);
  const revision = Math.max(...revisions);
  const { items, cursor } = await client.listPage({ prefix, revision, limit: PAGE_KEYS });
  if (cursor === null) return null;
  const count = await client.count({ prefix, revision });
  const limit = Math.min(PAGE_KEYS, Math.ceil(count / LISTED_KEYS_PER_READ));
  // The node would go through all changes, only to report that they are too many.
  if (items.filter(({ modRevision }) => modRevision > from).length >= limit) return null;
  const found = await client.diff({ prefix, from, revision, limit }).catch((error) => {
    // A long history may outlast one request.
    if (error instanceof KvError && error.code === "timeout") return null;
    throw error;
  });
  return found === null || found.count > found.changes.length
    ? null
    : found.changes.map(({ key }) => key);
}

/** Yields the keys that differ between two revisions, by listing both page by page. */
async function* diffByListingBoth(
  client: Client,
  { prefix, revisions }: PrefixAndRevisions,
): AsyncGenerator<Difference> {
  const lists = revisions.map((revision) => client.list({ prefix, revision, pageSize: PAGE_KEYS }));
  for await (const { entries: [before, after] } of mergeByKey(lists)) {
    if (before?.modRevision !== after?.modRevision) yield [before, after];
  }
}

const PAGE_KEYS = 500;

/** Reading one key by itself takes about as long as listing this many. */
const LISTED_KEYS_PER_READ = 50;

/** The number of characters that are gathered for one write. */
const WRITE_LENGTH_MIN = 16_384;

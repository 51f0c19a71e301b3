/**
 * `raftkv list`: lists keys and values.
 *
 * @module
 */

import type { StoredEntry } from "@raftkv/client";
import type { Command, Invocation } from "../command.ts";
import { connectFor } from "../connect/connection.ts";
import { DENO_KEY_HELP, prefixIn } from "../parse/keys.ts";
import { AT_FLAG, readOptionsOf, STALE_FLAG } from "../parse/read_options.ts";
import { countIn } from "../parse/units.ts";
import { responseJson } from "../terminal/output.ts";
import { EXIT, type ExitCode } from "../exit_code.ts";
import { listedPair } from "../terminal/printable.ts";

/** Lists keys and values in the order of the keys' bytes. */
export const listCommand: Command = {
  name: "list",
  summary: "List keys and values",
  usage: "[PREFIX]",
  arity: [0, 1],
  flags: [
    { name: "limit", value: "N", summary: "list at most N keys (default: all)" },
    AT_FLAG,
    STALE_FLAG,
  ],
  details: [
    "Keys are sorted by their bytes. With --json, each key is one line of JSON that includes " +
    "its revisions. On a terminal, long values are truncated; get, --json and pipes show them in full.",
    "Keys that change while the list is read may or may not be in it. With --at, it shows " +
    "exactly one revision.",
    DENO_KEY_HELP,
  ],
  examples: [
    { line: "raftkv list", meaning: "List all keys" },
    { line: "raftkv list db. --limit 10", meaning: "List up to ten keys that start with db." },
  ],
  run: list,
};

async function list(invocation: Invocation): Promise<ExitCode> {
  const { isJson } = invocation.output;
  await writePages(invocation, {
    line: isJson ? responseJson : (item) => listedPair(item, invocation.context.stdout),
    countMax: countIn(invocation.flags, "limit", { min: 1 }),
  });
  return EXIT.ok;
}

/** The number of keys in a request: few enough for memory, enough to hide the round trips. */
const PAGE_KEYS = 500;

/** Writes a line for each key that starts with the first argument, for at most `countMax` keys. */
export async function writePages(
  invocation: Invocation,
  { line, countMax, ...request }: {
    readonly signal?: AbortSignal;
    readonly line: (item: StoredEntry) => string;
    readonly countMax?: number | undefined;
  },
): Promise<void> {
  const options = readOptionsOf(invocation.flags);
  await using client = connectFor(invocation, { isLong: true });
  const prefix = await prefixIn(client, invocation.positionals[0] ?? "");
  let left = countMax ?? Infinity;
  let cursor: string | null | undefined;
  while (cursor !== null && left > 0) {
    const page = await client.listPage({
      ...options,
      ...request,
      prefix,
      limit: Math.min(PAGE_KEYS, left),
      ...cursor === undefined ? {} : { cursor },
    });
    if (page.items.length > 0) await invocation.output.write(page.items.map(line).join("\n"));
    left -= page.items.length;
    cursor = page.cursor;
  }
}

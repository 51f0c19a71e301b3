// `raftkv list`: lists keys and values.

import type { Client, ListPageOptions } from "@raftkv/client";
import { type Command, defineCommand, type Invocation } from "../command.ts";
import { openCommandClient } from "../connect/connection.ts";
import { DENO_KEY_HELP, resolvePrefixArgument } from "../parse/keys.ts";
import { AT_FLAG, resolveReadOptions, STALE_FLAG } from "../parse/read_options.ts";
import { parseCountFlag } from "../parse/units.ts";
import { type Output, stringifyWithExactValues } from "../terminal/output.ts";
import { EXIT, type ExitCode } from "../exit_code.ts";
import { formatPairForList, printableKey } from "../terminal/printable.ts";

/** Lists keys and values in the order of the keys' bytes. */
export const listCommand: Command = defineCommand({
  name: "list",
  summary: "List keys and values",
  usage: "[PREFIX]",
  arity: [0, 1],
  flags: [
    { name: "limit", value: "N", summary: "list at most N keys (default: all)" },
    { name: "keys-only", summary: "print the keys without their values" },
    AT_FLAG,
    STALE_FLAG,
  ],
  details: [
    "Keys are sorted by their bytes. With --json, each key is one line of JSON that includes " +
    "its revisions. On a terminal, long values are truncated; get, --json and pipes show them in full.",
    "All keys are read at the same revision, however long the list takes.",
    DENO_KEY_HELP,
  ],
  examples: [
    { line: "raftkv list", meaning: "List all keys" },
    { line: "raftkv list db. --limit 10", meaning: "List up to ten keys that start with db." },
  ],
  job: "print",
  run: list,
});

async function list(
  invocation: Invocation<"keys-only" | "stale", "at" | "limit">,
): Promise<ExitCode> {
  const { flags, output, context, positionals: [prefix = ""] } = invocation;
  const countMax = parseCountFlag(flags, "limit", { min: 1 });
  const count = flags.has("keys-only")
    ? await printKeysPageByPage(invocation, {
      read: (client, options) => client.listKeys(options),
      line: output.isJson ? stringifyWithExactValues : ({ key }) => printableKey(key),
      countMax,
    })
    : await printKeysPageByPage(invocation, {
      read: (client, options) => client.listPage(options),
      line: output.isJson
        ? stringifyWithExactValues
        : (item) => formatPairForList(item, context.stdout),
      countMax,
    });
  if (count === 0) await noteWildcard(output, prefix);
  return EXIT.ok;
}

/** Explains an empty result for a prefix that looks like a pattern. */
export async function noteWildcard(output: Output, prefix: string): Promise<void> {
  if (!prefix.includes("*")) return;
  const start = prefix.slice(0, prefix.indexOf("*"));
  const way = start === "" ? "leave it out for all keys" : `use ${printableKey(start)}`;
  await output.note(`no key starts with ${printableKey(prefix)}: * is no wildcard here; ${way}`);
}

/** The number of keys per request: few enough to bound memory, and enough to hide the round trips. */
const PAGE_KEYS = 500;

/**
 * Prints a line for each key that starts with the command's first argument, up to `countMax` keys.
 * Returns the number of keys printed.
 */
export async function printKeysPageByPage<Item>(
  invocation: Invocation<"stale", "at">,
  { read, line, countMax = Infinity, ...request }: {
    readonly signal?: AbortSignal;
    readonly read: (
      client: Client,
      options: ListPageOptions,
    ) => Promise<{ readonly items: readonly Item[]; readonly cursor: string | null }>;
    readonly line: (item: Item) => string;
    readonly countMax?: number | undefined;
  },
): Promise<number> {
  await using client = openCommandClient(invocation, { isLong: true });
  const options = await resolveReadOptions(client, invocation.flags);
  const prefix = await resolvePrefixArgument(client, invocation.positionals[0] ?? "");
  let count = 0;
  let cursor: string | null | undefined;
  while (cursor !== null && count < countMax) {
    const page = await read(client, {
      ...options,
      ...request,
      prefix,
      limit: Math.min(PAGE_KEYS, countMax - count),
      ...cursor === undefined ? {} : { cursor },
    });
    if (page.items.length > 0) await invocation.output.write(page.items.map(line).join("\n"));
    count += page.items.length;
    cursor = page.cursor;
  }
  return count;
}

// `raftkv search`: finds text in keys and values.

import { type Command, defineCommand, type Invocation } from "../command.ts";
import { openCommandClient } from "../connect/connection.ts";
import { EXIT, type ExitCode } from "../exit_code.ts";
import { UsageError } from "../failures.ts";
import { DENO_KEY_HELP } from "../parse/keys.ts";
import { AT_FLAG, STALE_FLAG } from "../parse/read_options.ts";
import { parseCountFlag } from "../parse/units.ts";
import { printable, printableJson, printableKey } from "../terminal/printable.ts";
import { planScan, SCAN_HELP } from "../bulk/scan.ts";

/** Lists the keys that contain a text, or whose values do. */
export const searchCommand: Command = defineCommand({
  name: "search",
  summary: "Find text in keys and values",
  usage: "TEXT [PREFIX]",
  arity: [1, 2],
  flags: [
    { name: "skip-values", summary: "search only the keys" },
    { name: "keys-only", summary: "print the keys without their values" },
    { name: "limit", value: "N", summary: "list at most N keys (default: all)" },
    AT_FLAG,
    STALE_FLAG,
  ],
  details: [
    "Prints each key below PREFIX that contains TEXT, or whose value contains it, with the " +
    "part of the value that matches; get prints all of it. TEXT is case-sensitive and has no wildcards. " +
    "With --json, each key is one line of JSON.",
    SCAN_HELP,
    DENO_KEY_HELP,
  ],
  examples: [
    { line: "raftkv search postgres", meaning: "Find postgres in all keys and values" },
    { line: "raftkv search host db. --skip-values", meaning: "Find host in the keys below db." },
  ],
  job: "print",
  run: search,
});

const PAGE_KEYS = 500;

async function search(
  invocation: Invocation<"keys-only" | "skip-values" | "stale", "at" | "limit">,
  contains: string,
  argument = "",
): Promise<ExitCode> {
  const { flags, output } = invocation;
  if (contains === "") throw new UsageError("Cannot search: TEXT is empty");
  const countMax = parseCountFlag(flags, "limit", { min: 1 }) ?? Infinity;
  const details = !flags.has("keys-only");
  await using client = openCommandClient(invocation, { isLong: true });
  const { prefixes, options } = await planScan(invocation, { client, argument });
  const values = !flags.has("skip-values");
  const wanted = { ...options, contains, values, details, wholeKey: true };
  const line = output.isJson ? printableJson : formatMatchLine;
  let count = 0;
  for (const prefix of prefixes) {
    for (let position = {}; count < countMax;) {
      const limit = Math.min(PAGE_KEYS, countMax - count);
      const page = await client.search({ ...wanted, ...position, prefix, limit });
      if (page.items.length > 0) await output.write(page.items.map(line).join("\n"));
      count += page.items.length;
      if (page.next === null) break;
      position = { startAfter: page.next, revision: page.revision };
    }
  }
  if (count === 0) {
    await output.note(
      `nothing contains ${printable(contains)}; case matters, and * is no wildcard`,
    );
  }
  return EXIT.ok;
}

function formatMatchLine(
  { key, preview }: { readonly key: string; readonly preview?: string },
): string {
  return preview === undefined ? printableKey(key) : `${printableKey(key)} = ${printable(preview)}`;
}

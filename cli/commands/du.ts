// `raftkv du`: lists folders with their sizes.

import type { MemoryJson } from "@raftkv/core/api";
import { type Command, defineCommand, type Invocation } from "../command.ts";
import { openCommandClient } from "../connect/connection.ts";
import { EXIT, type ExitCode } from "../exit_code.ts";
import { UsageError } from "../failures.ts";
import { DENO_KEY_HELP } from "../parse/keys.ts";
import { AT_FLAG, STALE_FLAG } from "../parse/read_options.ts";
import { parseCountFlag } from "../parse/units.ts";
import { printableKey } from "../terminal/printable.ts";
import { formatRow, HEADING, sizeText } from "./du/lines.ts";
import { noteWildcard } from "./list.ts";
import { planScan, SCAN_HELP } from "../bulk/scan.ts";

const LARGEST_ROWS_DEFAULT = 10;
const LARGEST_ROWS_MAX = 1_000;

/** Prints the keys and folders below a prefix with the memory that they take. */
export const duCommand: Command = defineCommand({
  name: "du",
  summary: "List folders with their sizes, largest first",
  usage: "[PREFIX]",
  arity: [0, 1],
  flags: [
    {
      name: "sort",
      value: "ORDER",
      summary: "size (default), or name to list all entries of one folder by name",
    },
    {
      name: "limit",
      value: "N",
      summary:
        `list at most N entries of a folder (default: ${LARGEST_ROWS_DEFAULT}; by name, all)`,
    },
    AT_FLAG,
    STALE_FLAG,
  ],
  details: [
    "A folder is a key prefix that ends in /. A folder with a single child is shown as that " +
    "child. When sorted by size, the entries of a subfolder that holds more than half of the " +
    "total are listed too. With --json, each key or folder is one line of JSON.",
    "MEMORY estimates the part of the quota that keys and values take, without their history.",
    SCAN_HELP,
    DENO_KEY_HELP,
  ],
  examples: [
    { line: "raftkv du", meaning: "Find the largest part of the store" },
    { line: "raftkv du app/ --sort name", meaning: "List the folders and keys in app/" },
  ],
  job: "print",
  run: du,
});

async function du(
  invocation: Invocation<"stale", "at" | "limit" | "sort">,
  argument = "",
): Promise<ExitCode> {
  const { flags, output } = invocation;
  const sort = flags.get("sort") ?? "size";
  if (sort !== "size" && sort !== "name") {
    throw new UsageError(`Cannot read --sort: Expected size or name: "${printableKey(sort)}"`);
  }
  const limit = parseCountFlag(flags, "limit", { min: 1 }) ??
    (sort === "size" ? LARGEST_ROWS_DEFAULT : Infinity);
  if (sort === "size" && limit > LARGEST_ROWS_MAX) {
    throw new UsageError(`Cannot list the ${limit} largest: Use at most 1000, or --sort name`);
  }
  await using client = openCommandClient(invocation, { isLong: true });
  const { prefixes, options, node } = await planScan(invocation, { client, argument });
  // Imported here, because the module would slow down the help, which loads all commands.
  const { largestRows, rowsByName } = await import("./du/rows.ts");
  const rowsOf = sort === "size" ? largestRows : rowsByName;
  let isEmpty = true;
  for (const prefix of prefixes) {
    for await (const rows of rowsOf(client, { ...options, prefix, limit })) {
      if (isEmpty && !output.isJson) await output.write(HEADING);
      isEmpty = false;
      await output.list(rows, formatRow);
    }
  }
  if (isEmpty) await noteNoKeysFound(invocation, argument);
  await noteIfQuotaIsTight(invocation, node.history?.memory);
  return EXIT.ok;
}

async function noteNoKeysFound({ output }: Invocation, argument: string): Promise<void> {
  if (argument.includes("*")) return await noteWildcard(output, argument);
  await output.note(
    argument === "" ? "there are no keys" : `no key starts with ${printableKey(argument)}`,
  );
}

async function noteIfQuotaIsTight(
  { output }: Invocation,
  memory: MemoryJson | undefined,
): Promise<void> {
  if (memory === undefined || memory.level === "ok") return;
  const { level, usedBytes, quotaBytes, leaseBytes } = memory;
  await output.note(
    `the store is ${level === "full" ? "full" : "nearly full"}, at ${sizeText(usedBytes)} of ` +
      `${sizeText(quotaBytes)}: raftkv del --prefix FOLDER frees a folder's memory, ` +
      "and the history then shrinks by itself",
  );
  if (leaseBytes > 0) {
    await output.note(`leases take ${sizeText(leaseBytes)}: raftkv lease list shows them`);
  }
}

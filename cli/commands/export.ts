// `raftkv export`: writes keys and values as NDJSON, or a database for Deno KV.

import type { StoredEntry } from "@raftkv/client";
import { type Command, defineCommand, type Invocation } from "../command.ts";
import { EXIT, type ExitCode } from "../exit_code.ts";
import { printKeysPageByPage } from "./list.ts";
import { AT_FLAG, STALE_FLAG } from "../parse/read_options.ts";
import { DATABASE_FLAG } from "../deno_kv/location.ts";
import { CommandFailure, UsageError } from "../failures.ts";
import { listenForStop, waitForAnyAbort } from "../stop_signal.ts";
import { countWithNoun } from "../parse/units.ts";
import { printable } from "../terminal/printable.ts";

/** Writes keys and values in the format that `import` reads. */
export const exportCommand: Command = defineCommand({
  name: "export",
  summary: "Write keys and values as NDJSON, or for Deno KV",
  usage: "[PREFIX]",
  arity: [0, 1],
  flags: [AT_FLAG, STALE_FLAG, {
    name: "deno-kv",
    value: "FILE|URL",
    summary: "write a Deno KV database to a new file or a server",
  }, DATABASE_FLAG],
  details: [
    'Each line is {"key": …, "value": …}, as raftkv import reads it. Binary values also have ' +
    '"encoding", and keys that are attached to a lease have "lease"; import skips those keys. ' +
    "All keys are read at the same revision.",
    "With --deno-kv it copies one database to a file that Deno.openKv opens, or to a Deno KV " +
    "server, using the token in DENO_KV_ACCESS_TOKEN.",
  ],
  examples: [
    { line: "raftkv export > backup.ndjson", meaning: "Export all keys to a file" },
    { line: "raftkv export db.", meaning: "Export the keys that start with db." },
    { line: "raftkv export db. --at 10m", meaning: "Export them as they were ten minutes ago" },
    { line: "raftkv export --deno-kv copy.sqlite3", meaning: "Write a file for Deno.openKv" },
  ],
  mistakes: { arguments: "to write a file, use raftkv export [PREFIX] > FILE" },
  job: ({ flags }) => flags.get("deno-kv") === undefined ? "print" : "change",
  run: async (invocation) => {
    const location = invocation.flags.get("deno-kv");
    if (location === undefined) return await exportPairs(invocation);
    if (invocation.flags.get(AT_FLAG.name) !== undefined) {
      throw new UsageError("Cannot use --at with --deno-kv: Export the prefix deno/NAME/ instead");
    }
    const { exportDatabase } = await import("./export/export_database.ts");
    return await exportDatabase(invocation, location);
  },
});

async function exportPairs(invocation: Invocation<"stale", "at" | "database">): Promise<ExitCode> {
  if (invocation.flags.get("database") !== undefined) {
    throw new UsageError("Cannot use --database without --deno-kv");
  }
  using stop = listenForStop(invocation.context);
  let count = 0;
  const line = (entry: StoredEntry) => {
    count++;
    return formatNdjsonLine(entry);
  };
  // Ctrl-C must end the command even while a write is blocked by a reader that has stalled.
  await Promise.race([
    waitForAnyAbort(stop.signal),
    printKeysPageByPage(invocation, {
      read: (client, page) => client.listPage(page),
      line,
      signal: stop.signal,
    }),
  ]);
  if (stop.signal.aborted) {
    const message = `Interrupted after at most ${
      countWithNoun(count, "key")
    }: The export is incomplete`;
    throw new CommandFailure(message, { code: "interrupted" });
  }
  const [prefix = ""] = invocation.positionals;
  if (count === 0 && prefix !== "") {
    await invocation.output.note(
      `no key starts with ${printable(prefix)}; to write a file, use raftkv export > FILE`,
    );
  }
  return EXIT.ok;
}

function formatNdjsonLine({ key, raw, lease }: StoredEntry): string {
  const { json, encoding } = raw;
  const others = JSON.stringify({ encoding, lease }).slice(1, -1);
  return `{"key":${JSON.stringify(key)},"value":${json}${others === "" ? "" : `,${others}`}}`;
}

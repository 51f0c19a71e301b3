// What a stopped node has stored, to compare it before and after a refused start.

import { createHash } from "node:crypto";
import { readdirSync } from "node:fs";
import { assertGreater } from "@std/assert";
import { dumpDirectory } from "@raftkv/storage/inspect";

/** Each opening of the log writes these anew: see "The log tail at startup" in storage/FORMAT.md. */
const REWRITTEN = /^(?:wal-.*\.log|reserve)$/;

/** Returns the entries, the term and the vote in a directory's log, and a digest of each other file. */
export async function storedStateOf(directory: string): Promise<unknown> {
  const entries: unknown[] = [];
  let hardState: unknown = null;
  for await (const item of dumpDirectory(directory)) {
    if (item.kind !== "record") continue;
    if (item.record.kind === "hard_state") hardState = item.record.hardState;
    if ("entry" in item.record) entries.push(item.record.entry);
  }
  assertGreater(entries.length, 0);
  const files = readdirSync(directory).filter((name) => !REWRITTEN.test(name)).sort().map((name) =>
    `${name} ${
      createHash("sha256").update(Deno.readFileSync(`${directory}/${name}`)).digest("hex")
    }`
  );
  return { entries, hardState, files };
}

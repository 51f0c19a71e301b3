// The entries that a prefix should have, from a file or a folder.

import type { PastEntry, RawValue } from "@raftkv/client";
import type { Invocation } from "../../command.ts";
import { CommandFailure, reasonOf, UsageError } from "../../failures.ts";
import { counted } from "../../parse/units.ts";
import { printable, shortened } from "../../terminal/printable.ts";
import { isServerUrl, isSqlite } from "../../deno_kv/location.ts";
import { openSource } from "../import/failure.ts";
import { formatAmong, FORMATS, isYamlName } from "../../sources/pair.ts";
import { refusalOf, storedFormOf } from "../../sources/stored_form.ts";
import { compareKeys } from "../../bulk/footprints.ts";
import { readFolder } from "../../sources/folder.ts";

/** A message cuts a key of this length. */
const KEY_COLUMNS = 200;

/**
 * Reads the whole source, and returns its entries as a node would store them, in the order of their keys.
 * The notes tell how it was read.
 *
 * @throws {CommandFailure} if it has any error, or a node would refuse an entry
 */
export async function readSource(
  invocation: Invocation<never, "format">,
  { path, prefix }: { readonly path: string; readonly prefix: string },
): Promise<{ readonly entries: readonly PastEntry[]; readonly notes: readonly string[] }> {
  const isFolder = path !== "-" && (await Deno.stat(path).catch(() => null))?.isDirectory === true;
  if (isFolder && invocation.flags.get("format") !== undefined) {
    throw new UsageError(`Cannot use --format: "${path}" is a folder, in which each file is a key`);
  }
  const { values, notes } = isFolder
    ? { values: readFolder(path), notes: [] }
    : await readFile(invocation, path);
  const entries = Array.from(values, ([name, value]) => {
    const key = prefix + name;
    const raw = storedFormOf(value);
    const reason = refusalOf({ key, value: raw });
    if (reason === null) return { key, raw };
    const shown = shortened(printable(key), KEY_COLUMNS);
    const message = `Cannot store ${shown}: ${reason}; nothing was changed`;
    throw new CommandFailure(message, { code: "bad_line" });
  });
  return { entries: entries.sort((a, b) => compareKeys(a.key, b.key)), notes };
}

async function readFile(
  { context, flags }: Invocation<never, "format">,
  path: string,
): Promise<{ readonly values: Map<string, RawValue>; readonly notes: readonly string[] }> {
  // Detection could take YAML with commas for CSV, and --delete would then delete the right keys.
  const format = formatAmong(FORMATS, flags.get("format")) ??
    (isYamlName(path) ? "yaml" : undefined);
  const noFile = new UsageError(`Cannot sync "${path}": Copy a database with raftkv import`);
  if (isServerUrl(path)) throw noFile;
  const [head, content] = (await openSource(context, path)).stream.tee();
  if (await isSqlite(head)) {
    await content.cancel();
    throw noFile;
  }
  const values = new Map<string, RawValue>();
  let leased = 0;
  try {
    const { openInput } = await import("../../sources/input.ts");
    const { pairs, notes = [], warning } = await openInput(content, { format, path });
    for await (const { pair } of pairs) {
      if (pair.isLeased === true) leased++;
      else values.set(pair.key, pair.value);
    }
    const leftOut = leased > 0 ? `left out ${counted(leased, "key")} that had a lease` : undefined;
    return { values, notes: [...notes, warning, leftOut].filter((note) => note !== undefined) };
  } catch (error) {
    const message = `Cannot read "${path}": ${reasonOf(error)}; nothing was changed`;
    throw new CommandFailure(message, { code: "bad_line" });
  }
}

// The entries that a prefix should have, from a file or a folder.

import type { PastEntry, RawValue } from "@raftkv/client";
import { compareKeys } from "@raftkv/client/bulk";
import type { Invocation } from "../../command.ts";
import { detectSqliteAndCancelStream, isServerUrl } from "../../deno_kv/location.ts";
import { CommandFailure, reasonOf, UsageError } from "../../failures.ts";
import { countWithNoun } from "../../parse/units.ts";
import { createExcludeMatcher, type IsExcluded } from "../../sources/exclusion.ts";
import { type FolderContents, pathAndAncestorFolders, readFolder } from "../../sources/folder.ts";
import { FORMATS, parseFormatFlag } from "../../sources/format_names.ts";
import { storedFormOfValue, whyNodeWouldRejectPair } from "../../sources/stored_form.ts";
import { formatNameList } from "../../terminal/names.ts";
import { openSource } from "../import/failure.ts";
import { guessedFormatWarning, invalidYamlWarnings, sourceWarnings } from "./warnings.ts";

/** The keys and values that `raftkv sync` has read from a file or folder. */
export interface LoadedSource {
  readonly prefix: string;
  /** The entries as a node would store them, in the order of their keys. */
  readonly entries: readonly PastEntry[];
  /** The key prefixes that correspond to empty folders in the source. */
  readonly emptyFolders: readonly string[];
  /** Warnings for the user about how the source was read. */
  readonly warnings: readonly string[];
  /** Whether a key belongs to a hidden file that exists, or to a pattern of `--exclude`. */
  leavesOut(key: string): boolean;
}

/** The estimated memory that planning takes for each key, including garbage. */
const PLAN_MEMORY_BYTES_PER_KEY = 800;

type SourceContentsWithWarnings = FolderContents & { readonly warnings: readonly string[] };

/**
 * Reads the whole source.
 *
 * @throws {CommandFailure} if it has any error, or a node would refuse an entry
 */
export async function readSource(
  invocation: Invocation<never, "format" | "exclude">,
  { path, prefix }: { readonly path: string; readonly prefix: string },
): Promise<LoadedSource> {
  const isFolder = path !== "-" && (await Deno.stat(path).catch(() => null))?.isDirectory === true;
  if (isFolder && invocation.flags.get("format") !== undefined) {
    throw new UsageError(`Cannot use --format: "${path}" is a folder, in which each file is a key`);
  }
  const isExcluded = createExcludeMatcher(invocation.flags.all("exclude"));
  const { values, leftOut, empty, warnings } = isFolder
    ? await readSourceFolder(path, isExcluded)
    : await readSourceFile(invocation, { path, isExcluded });
  const entries = Array.from(values, ([name, value]) => toValidatedEntry(prefix + name, value))
    .sort((a, b) => compareKeys(a.key, b.key));
  const unread = new Set(leftOut);
  return {
    prefix,
    entries,
    emptyFolders: empty.map((name) => prefix + name),
    warnings: [...warnings, ...sourceWarnings({ prefix, entries, leftOut })],
    leavesOut: (key) => {
      const name = key.slice(prefix.length);
      return isExcluded(name) || pathAndAncestorFolders(name).some((each) => unread.has(each));
    },
  };
}

function toValidatedEntry(key: string, value: RawValue): PastEntry {
  const raw = storedFormOfValue(value);
  const reason = whyNodeWouldRejectPair({ key, value: raw });
  if (reason === null) return { key, raw };
  const message = `Cannot store ${formatNameList([key])}: ${reason}; nothing was changed`;
  throw new CommandFailure(message, { code: "bad_line" });
}

async function readSourceFolder(
  path: string,
  isExcluded: IsExcluded,
): Promise<SourceContentsWithWarnings> {
  const { values, leftOut, empty } = readFolder(path, isExcluded);
  return { values, leftOut, empty, warnings: await invalidYamlWarnings(values) };
}

async function readSourceFile(
  { context, flags }: Invocation<never, "format">,
  { path, isExcluded }: { readonly path: string; readonly isExcluded: IsExcluded },
): Promise<SourceContentsWithWarnings> {
  const given = parseFormatFlag(FORMATS, flags.get("format"));
  const noFile = new UsageError(`Cannot sync "${path}": Copy a database with raftkv import`);
  if (isServerUrl(path)) throw noFile;
  const [head, content] = (await openSource(context, path)).stream.tee();
  if (await detectSqliteAndCancelStream(head)) {
    await content.cancel();
    throw noFile;
  }
  const values = new Map<string, RawValue>();
  const leftOut = new Set<string>();
  let leased = 0;
  try {
    const { openInput } = await import("../../sources/input.ts");
    const input = await openInput(content, {
      format: given,
      path,
      bytesPerPair: PLAN_MEMORY_BYTES_PER_KEY,
    });
    for await (const { pair } of input.pairs) {
      if (isExcluded(pair.key)) leftOut.add(pair.key);
      else if (pair.isLeased === true) leased++;
      else values.set(pair.key, pair.value);
    }
    const warnings = [
      ...input.notes ?? [],
      input.warning ?? (given === undefined ? guessedFormatWarning(path, input.format) : undefined),
      leased > 0 ? `left out ${countWithNoun(leased, "key")} that had a lease` : undefined,
    ].filter((warning) => warning !== undefined);
    return { values, leftOut: [...leftOut], empty: [], warnings };
  } catch (error) {
    const message = `Cannot read "${path}": ${reasonOf(error)}; nothing was changed`;
    throw new CommandFailure(message, { code: "bad_line" });
  }
}

// Warnings that a source or prefix may not be what the user intends. None of them stops a sync.

import type { PastEntry, RawValue, RollbackChange } from "@raftkv/client";
import { isHiddenFromPrograms } from "@raftkv/core/deno-kv";
import { endsInSeparator } from "../../parse/deletion_flags.ts";
import { countWithNoun } from "../../parse/units.ts";
import { pathAndAncestorFolders } from "../../sources/folder.ts";
import { type Format, formatOfName } from "../../sources/format_names.ts";
import { formatNameList, NAMES_SHOWN } from "../../terminal/names.ts";

/** Returns the warning about a detected format, unless the name of the file confirms it. */
export function guessedFormatWarning(path: string, format: Format): string | undefined {
  // A pipe usually comes from an export.
  if (format === (path === "-" ? "raftkv" : formatOfName(path))) return undefined;
  return `the format is guessed to be ${format}: name it with --format, or sync a folder to ` +
    "store whole files";
}

/** Returns the warnings about the keys of a source, and about the names that it leaves out. */
export function sourceWarnings(
  { prefix, entries, leftOut }: {
    readonly prefix: string;
    readonly entries: readonly PastEntry[];
    readonly leftOut: readonly string[];
  },
): string[] {
  const keys = entries.map(({ key }) => key);
  const hasFolder = endsInSeparator(prefix);
  const doubled = hasFolder ? keys.filter((key) => key.startsWith(prefix + prefix)) : [];
  const unseen = keys.filter(isHiddenFromPrograms);
  return [
    leftOut.length > 0 &&
    `left out ${countWithNoun(leftOut.length, "hidden or excluded name")}: ${
      formatNameList(leftOut)
    }`,
    !hasFolder &&
    'PREFIX does not end in "/", ":" or ".", so it is joined to each name without a separator',
    doubled.length > 0 &&
    `${
        countWithNoun(doubled.length, "key")
      } would have the prefix twice, as from an export of it: ` +
      formatNameList(doubled),
    unseen.length > 0 &&
    `programs of Deno KV cannot see ${countWithNoun(unseen.length, "key")}: ${
      formatNameList(unseen)
    }`,
  ].filter((warning) => warning !== false);
}

/**
 * Returns a warning for each invalid YAML file, up to a limit. It is not an error, because the file
 * may be a template.
 */
export async function invalidYamlWarnings(files: ReadonlyMap<string, RawValue>): Promise<string[]> {
  const texts = [...files].filter(([name, { encoding }]) =>
    formatOfName(name) === "yaml" && !encoding
  );
  if (texts.length === 0) return [];
  const { findYamlSyntaxFault } = await import("../../sources/yaml_syntax.ts");
  const warnings = texts.flatMap(([name, { json }]) => {
    const fault = findYamlSyntaxFault(JSON.parse(json));
    return fault === null ? [] : `${formatNameList([name])}, line ${fault.line}: ${fault.reason}`;
  });
  const more = warnings.length - NAMES_SHOWN;
  if (more <= 0) return warnings;
  return [...warnings.slice(0, NAMES_SHOWN), `invalid YAML in ${countWithNoun(more, "more file")}`];
}

/** Returns the warning about empty folders whose keys would be deleted; null if there are none. */
export function emptyFolderDeletionWarning(
  folders: readonly string[],
  deletions: readonly RollbackChange[],
): string | null {
  if (folders.length === 0) return null;
  const affected = new Set(deletions.flatMap(({ key }) => pathAndAncestorFolders(key)));
  const emptied = folders.filter((folder) => affected.has(folder));
  if (emptied.length === 0) return null;
  return "this deletes the keys of an empty folder, which may be a submodule that was not " +
    `checked out: ${formatNameList(emptied)}`;
}

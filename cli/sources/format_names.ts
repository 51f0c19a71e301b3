// The names of the text formats, and the extensions that stand for them.

import { UsageError } from "../failures.ts";

/** The names of the text formats. */
export const FORMATS = [
  "raftkv",
  "json",
  "etcd",
  "etcd-simple",
  "consul",
  "redis",
  "csv",
  "env",
  "properties",
  "toml",
  "yaml",
] as const;

/** The name of a text format. */
export type Format = typeof FORMATS[number];

/** The format that a file's name gives. INI has many dialects, and is refused. */
export type NamedFormat = Format | "ini";

/**
 * The first row that matches a path counts, so `.env.yaml` is YAML. A file of the first two rows may
 * hold any of the formats in JSON.
 */
const FORMATS_BY_EXTENSION: readonly (readonly [RegExp, NamedFormat])[] = [
  [/\.json$/i, "json"],
  [/\.(?:jsonl|ndjson)$/i, "raftkv"],
  [/\.[ct]sv$/i, "csv"],
  [/\.properties$/i, "properties"],
  [/\.toml$/i, "toml"],
  [/\.ya?ml$/i, "yaml"],
  [/\.ini$/i, "ini"],
  [/\.env(?:\.[^/\\]*)?$/i, "env"],
];

/** Returns the format that the extension of a path stands for, if any. */
export function formatOfName(path: string): NamedFormat | undefined {
  return FORMATS_BY_EXTENSION.find(([pattern]) => pattern.test(path))?.[1];
}

/**
 * Reads the value of `--format`.
 *
 * @throws {UsageError} if it is none of the names
 */
export function parseFormatFlag<Name extends string>(
  names: readonly Name[],
  given: string | undefined,
): Name | undefined {
  const format = names.find((each) => each === given);
  if (given === undefined || format !== undefined) return format;
  throw new UsageError(`Cannot read --format: Expected one of ${names.join(", ")}: "${given}"`);
}

// The formats of an import, and the detection of the format of a text.

import { hasCsvHeader, isLikeCsv, readCsv } from "./csv.ts";
import { isLikeEnv, readEnv } from "./env.ts";
import { readEtcdSimple } from "./etcd_simple.ts";
import { readJson } from "./json_text.ts";
import { BadLine } from "../failures.ts";
import { checkJson } from "../parse/json_check.ts";
import type { Format, PairsWithNotes } from "./pair.ts";
import { readProperties } from "./properties.ts";
import { isLikeRedis, readRedis } from "./redis.ts";

/** The pairs of a text, and its format. */
export interface PairsWithFormat extends PairsWithNotes {
  readonly format: Format;
}

/**
 * Reads a whole text.
 *
 * @param format The format; detected if not given.
 * @throws {BadLine} if it has another format, or the format is not clear
 */
export function parseTextToPairs(text: string, format?: Exclude<Format, "yaml">): PairsWithFormat {
  if (format === undefined && isLikeIni(text)) {
    const advice = "write each line as SECTION.NAME=VALUE, and remove the [SECTION] lines";
    throw new BadLine(1, `INI and TOML are not supported: ${advice}`);
  }
  if (format === undefined && isLikeJson(text)) return readJson(text);
  const known = format ?? detectNonJsonFormat(text);
  switch (known) {
    case "csv":
      return { format: known, ...readCsv(text) };
    case "env":
      return {
        format: known,
        pairs: readEnv(text),
        warning: format ? undefined : propertiesEscapesWarning(text),
      };
    case "properties":
      return { format: known, ...readProperties(text) };
    case "redis":
      return { format: known, pairs: readRedis(text) };
    case "etcd-simple":
      return { format: known, ...readEtcdSimple(text) };
    default:
      return readJson(text, known);
  }
}

/** Whether a text begins as an object or array does, or is blank. */
export function isLikeJson(text: string): boolean {
  return /^\s*(?:[{[]|$)/.test(text);
}

/** Whether the first line that is not a comment begins a section. */
function isLikeIni(text: string): boolean {
  const lines = text.split("\n", INI_DETECTION_LINES_MAX).map((line) => line.trim());
  const first = lines.find((line) => /^[^#;]/.test(line)) ?? "";
  return /^\[[a-z_][\w .:"/-]*\]$/i.test(first);
}

/** The number of lines that are searched for the first INI section. */
const INI_DETECTION_LINES_MAX = 1_000;

/**
 * Warns if a text that is read as `.env` has the escapes of a Java `.properties` file. Only the
 * file name tells the two formats apart, and a pipe has none.
 */
function propertiesEscapesWarning(text: string): string | undefined {
  if (!/\\(?:[:=]|u[\da-fA-F]{4})/.test(text)) return undefined;
  return "escapes such as \\: and \\u00e9 stay as they are; " +
    "for a Java properties file, add --format properties";
}

const YAML_START_PATTERN = /^\s*(?:#[^\n]*\n\s*)*(?:---|%YAML|- |["']?[\w./-]+["']?:(?:\s|$))/;
const JSON_AFTER_COMMENT_OR_FENCE = /^\s*(?:(?:#|```)[^\n]*\n\s*)+[{[][\s"{]/;

/** Detects the format of a text that is not JSON. */
function detectNonJsonFormat(text: string): Exclude<Format, "yaml"> {
  if (/^\s*\/[/*]/.test(text) && /(?:^|\*\/)[ \t]*[{[]/m.test(text) && !isLikeEnv(text)) {
    throw new BadLine(1, "Invalid JSON: comments are not allowed");
  }
  if (isLikeRedis(text)) {
    throw new BadLine(
      1,
      "This looks like output of redis-cli: if keys and values alternate, add --format redis",
    );
  }
  if (/^sep=.\r?\n/.test(text)) return "csv";
  if (isLikeEnv(text)) return "env";
  if (hasCsvHeader(text)) return "csv";
  if (YAML_START_PATTERN.test(text)) {
    throw new BadLine(1, "This looks like YAML: add --format yaml");
  }
  if (JSON_AFTER_COMMENT_OR_FENCE.test(text)) checkJson(text);
  if (isLikeCsv(text)) return "csv";
  const cause = "it begins with neither NAME=VALUE nor two columns";
  const advice = "add the values, specify --format, or export from etcdctl with -w json";
  throw new BadLine(1, `The format is not known, since ${cause}: ${advice}`);
}

// Chooses the format of a whole text, and reads it.

import { BadLine } from "../failures.ts";
import { hasCsvHeader, isLikeCsv, readCsv } from "./csv.ts";
import { isLikeEnv, readEnv } from "./env.ts";
import { readEtcdSimple } from "./etcd_simple.ts";
import type { Format, NamedFormat } from "./format_names.ts";
import { readJson } from "./json_text.ts";
import type { PairsWithNotes } from "./pair.ts";
import { withPasteHints } from "./pasted_text.ts";
import { readProperties } from "./properties.ts";
import { isLikeRedis, readRedis } from "./redis.ts";

/** The pairs of a text, and its format. */
interface PairsWithFormat extends PairsWithNotes {
  readonly format: Format;
}

interface ParseOptions {
  /** The format of `--format`, which overrides that of the file's name. */
  readonly format: Format | undefined;
  readonly named: NamedFormat | undefined;
  readonly bytesPerPair: number;
}

const INI_ADVICE = "write each line as SECTION.NAME=VALUE in a .env file, without [SECTION] lines";

/**
 * Reads a whole text. Its format is detected only if neither the flag nor the name gives one.
 *
 * @throws {Error} if it has another format, or the format is not clear
 */
export async function parseTextToPairs(
  text: string,
  { format, named, bytesPerPair }: ParseOptions,
): Promise<PairsWithFormat> {
  const known = format ?? named;
  if (known === "ini") throw new Error(`INI is not supported: ${INI_ADVICE}`);
  if (known === "toml") {
    return { format: known, pairs: withPasteHints(text, (await import("./toml.ts")).readToml) };
  }
  if (known === "yaml") {
    const { readYaml } = await import("./yaml.ts");
    const budget = new (await import("./yaml_memory.ts")).MemoryBudget();
    const pairs = withPasteHints(text, () => readYaml(text, budget));
    budget.take(pairs.length * bytesPerPair);
    return { format: known, pairs };
  }
  return withPasteHints(text, () => {
    const found = known ?? detectFormat(text);
    if (format !== undefined) return readAs(found, text);
    if (found === "json" || found === "raftkv") return readJson(text);
    if (found === "csv" && isLikeRedis(text)) {
      const advice = "if keys and values alternate, add --format redis";
      throw new BadLine(1, `This looks like output of redis-cli: ${advice}`);
    }
    const isDoubtful = known === undefined && found === "env" && PROPERTIES_ESCAPE.test(text);
    return { ...readAs(found, text), ...isDoubtful && { warning: PROPERTIES_ESCAPES_WARNING } };
  });
}

/** Only its name tells a file of Java's properties from `.env`, and a pipe has none. */
const PROPERTIES_ESCAPE = /\\(?:[:=]|u[\da-fA-F]{4})/;
const PROPERTIES_ESCAPES_WARNING = "escapes such as \\: and \\u00e9 stay as they are; " +
  "for a Java properties file, add --format properties";

/** The formats whose parsers are small enough to be loaded in any case. */
type BuiltInFormat = Exclude<Format, "toml" | "yaml">;

function readAs(format: BuiltInFormat, text: string): PairsWithFormat {
  switch (format) {
    case "csv":
      return { format, ...readCsv(text) };
    case "env":
      return { format, pairs: readEnv(text) };
    case "properties":
      return { format, ...readProperties(text) };
    case "redis":
      return { format, pairs: readRedis(text) };
    case "etcd-simple":
      return { format, ...readEtcdSimple(text) };
    default:
      return readJson(text, format);
  }
}

/** The number of characters at the start of a text by which its format is detected. */
const DETECTION_CHARACTERS = 65_536;
const YAML_START_PATTERN = /^\s*(?:#[^\n]*\n\s*)*(?:---|%YAML|- |["']?[\w./-]+["']?:(?:\s|$))/;
/** JSON after a comment or a fence. Its parser then names that mistake. */
const COMMENTED_JSON_PATTERN = /^\s*(?:\/\*|(?:(?:#|\/\/|```)[^\n]*\n\s*)+[{[][\s"{])/;

function detectFormat(text: string): BuiltInFormat {
  const start = text.slice(0, DETECTION_CHARACTERS);
  const first = start.split("\n").map((line) => line.trim()).find((line) => /^[^#;]/.test(line));
  if (/^\[\[?[a-z_][\w .:"/-]*\]\]?$/i.test(first ?? "")) {
    throw new BadLine(1, `This looks like TOML or INI: add --format toml, or ${INI_ADVICE}`);
  }
  if (/^\s*(?:[{[]|$)/.test(text)) return "json";
  if (/^sep=.\r?\n/.test(start)) return "csv";
  if (isLikeEnv(text)) return "env";
  if (hasCsvHeader(text)) return "csv";
  if (YAML_START_PATTERN.test(start)) {
    throw new BadLine(1, "This looks like YAML: add --format yaml");
  }
  if (COMMENTED_JSON_PATTERN.test(start)) return "json";
  if (isLikeCsv(text)) return "csv";
  const cause = "it begins with neither NAME=VALUE nor two columns";
  const advice = "add the values, specify --format, or export from etcdctl with -w json";
  throw new BadLine(1, `The format is not known, since ${cause}: ${advice}`);
}

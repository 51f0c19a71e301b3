// The formats of an import, and the detection of the format of a text.

import { hasCsvHeader, isLikeCsv, readCsv } from "./csv.ts";
import { isLikeEnv, readEnv } from "./env.ts";
import { readEtcdSimple } from "./etcd_simple.ts";
import { readJson } from "./json_text.ts";
import { BadLine } from "../../failures.ts";
import type { Format, Pairs } from "./pair.ts";
import { isLikeRedis, readRedis } from "./redis.ts";

/** The pairs of a text, and its format. */
export interface ReadText extends Pairs {
  readonly format: Format;
}

/**
 * Reads a whole text.
 *
 * @param format The format; detected if not given.
 * @throws {BadLine} if it has another format, or the format is not clear
 */
export function readText(text: string, format?: Format): ReadText {
  if (format === undefined && /^\s*(?:[{[]|$)/.test(text)) return readJson(text);
  const known = format ?? formatOf(text);
  switch (known) {
    case "csv":
      return { format: known, ...readCsv(text) };
    case "env":
      return { format: known, pairs: readEnv(text) };
    case "redis":
      return { format: known, pairs: readRedis(text) };
    case "etcd-simple":
      return { format: known, ...readEtcdSimple(text) };
    default:
      return readJson(text, known);
  }
}

const YAML = /^\s*(?:#[^\n]*\n\s*)*(?:---|%YAML|- |["']?[\w./-]+["']?:(?:\s|$))/;

/** Detects the format of a text that is not JSON. */
function formatOf(text: string): Format {
  if (isLikeRedis(text)) {
    throw new BadLine(
      1,
      "This looks like output of redis-cli: if keys and values alternate, add --format redis",
    );
  }
  if (/^sep=.\r?\n/.test(text)) return "csv";
  if (isLikeEnv(text)) return "env";
  if (hasCsvHeader(text)) return "csv";
  if (YAML.test(text)) {
    throw new BadLine(1, "YAML is not supported: convert it to JSON with yq -r tojson");
  }
  if (isLikeCsv(text)) return "csv";
  const [start] = text.trimStart().slice(0, 12).split(/[\r\n]/);
  const advice = "specify --format, or export from etcdctl with -w json";
  throw new BadLine(1, `No known format starts with ${JSON.stringify(start)}: ${advice}`);
}

/**
 * The formats of an import, and the detection of the format of a text.
 *
 * @module
 */

import { isLikeCsv, readCsv } from "./csv.ts";
import { isLikeEnv, readEnv } from "./env.ts";
import { readEtcdSimple } from "./etcd_simple.ts";
import type { Writer } from "./json_pairs.ts";
import { readJson } from "./json_text.ts";
import { BadLine } from "../../failures.ts";
import type { Pair } from "./pair.ts";
import { isLikeRedis, readRedis } from "./redis.ts";

/** The name of a format. */
export type Format = Writer | "json" | "etcd-simple" | "redis" | "csv" | "env";

/** The values of `--format`. */
export const FORMATS: readonly Format[] = [
  "raftkv",
  "json",
  "etcd",
  "etcd-simple",
  "consul",
  "redis",
  "csv",
  "env",
];

/** The pairs of a text, and its format. */
export interface ReadText {
  readonly format: Format;
  readonly pairs: readonly Pair[];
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
      return { format: known, pairs: readCsv(text) };
    case "env":
      return { format: known, pairs: readEnv(text) };
    case "redis":
      return { format: known, pairs: readRedis(text) };
    case "etcd-simple":
      return { format: known, pairs: readEtcdSimple(text) };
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
      "It is what redis-cli writes, perhaps values without their keys: if both come by turns, add " +
        "--format redis",
    );
  }
  if (/^sep=.\r?\n/.test(text)) return "csv";
  if (isLikeEnv(text)) return "env";
  if (YAML.test(text)) {
    throw new BadLine(1, "It is YAML, which is not read: make JSON of it, as by yq -o=json");
  }
  if (isLikeCsv(text)) return "csv";
  const [begin = ""] = text.trimStart().split("\n", 1);
  throw new BadLine(
    1,
    `No format that can be told begins with ${
      JSON.stringify(begin.trim().slice(0, 12))
    }: name it by ` +
      "--format; of etcdctl, add -w json to its command",
  );
}

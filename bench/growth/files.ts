// A file of any size in each format that `raftkv import` parses.

import type { Format } from "../../cli/sources/format_names.ts";

/** A key and its value. Neither needs quotes or escapes in any format. */
type Pair = readonly [key: string, value: string];

/** One way to write pairs. */
export interface TextFile {
  readonly name: string;
  readonly format: Format;
  /** Its extension, or null if only `--format` selects the format. */
  readonly extension: string | null;
  readonly textOf: (pairs: readonly Pair[]) => string;
}

/** Returns pairs in the order of their keys. Each version has other values. */
export function pairsOf(count: number, version = 1): Pair[] {
  return Array.from({ length: count }, (_, at) => [
    `k${String(at).padStart(8, "0")}`,
    `value-${version}-${at}`,
  ]);
}

/** Returns a JSON object on one line, whose names are the keys. */
export function jsonOf(pairs: readonly Pair[]): string {
  return JSON.stringify(Object.fromEntries(pairs));
}

/** The files. JSON also comes on one line, as `etcdctl` and `curl` write it. */
export const TEXT_FILES: readonly TextFile[] = [
  {
    name: "raftkv export",
    format: "raftkv",
    extension: "ndjson",
    textOf: linesOf(([key, value]) => JSON.stringify({ key, value })),
  },
  ...inBothLayouts("json", (pairs) => Object.fromEntries(pairs)),
  ...inBothLayouts("etcd", (pairs) => ({
    header: { cluster_id: 1, member_id: 1, revision: 2, raft_term: 2 },
    kvs: pairs.map(([key, value]) => ({
      key: btoa(key),
      create_revision: 2,
      mod_revision: 2,
      version: 1,
      value: btoa(value),
    })),
    count: pairs.length,
  })),
  ...inBothLayouts(
    "consul",
    (pairs) => pairs.map(([key, value]) => ({ key, flags: 0, value: btoa(value) })),
  ),
  {
    name: "etcd-simple",
    format: "etcd-simple",
    extension: null,
    textOf: linesOf((pair) => pair.join("\n")),
  },
  {
    name: "redis",
    format: "redis",
    extension: null,
    textOf: (pairs) => `${pairs.flat().map((text) => `"${text}"`)}\n`,
  },
  withSeparator("csv", ","),
  withSeparator("env", "="),
  withSeparator("properties", " = "),
  withSeparator("yaml", ": "),
  {
    name: "toml",
    format: "toml",
    extension: "toml",
    textOf: linesOf(([key, value]) => `${key} = "${value}"`),
  },
];

function inBothLayouts(format: Format, valueOf: (pairs: readonly Pair[]) => object): TextFile[] {
  return [0, 2].map((indent) => ({
    name: `${format}, ${indent === 0 ? "one line" : "indented"}`,
    format,
    extension: "json",
    textOf: (pairs) => JSON.stringify(valueOf(pairs), null, indent),
  }));
}

function withSeparator(format: Format, separator: string): TextFile {
  const textOf = linesOf((pair) => pair.join(separator));
  return { name: format, format, extension: format, textOf };
}

function linesOf(lineOf: (pair: Pair) => string): TextFile["textOf"] {
  return (pairs) => pairs.map((pair) => `${lineOf(pair)}\n`).join("");
}

// The result of reading any format: keys and values, with the line of each.

import { RawValue } from "@raftkv/client";
import { BadLine, UsageError } from "../failures.ts";
import { countWithNoun } from "../parse/units.ts";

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
  "yaml",
] as const;

/** The name of a text format. */
export type Format = typeof FORMATS[number];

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

/** Whether a file has the ending of YAML. */
export function isYamlName(path: string): boolean {
  return /\.ya?ml$/i.test(path);
}

/** An invalid line that counts as exactly one pair, so that `--skip` can skip it. */
export class SkippableBadLine extends BadLine {}

/** The pairs of a file. */
export interface PairsWithNotes {
  readonly pairs: readonly Pair[];
  /** Notes for the user on how the file was read. */
  readonly notes?: readonly string[];
  /** A warning that the file may not be what the user intends. */
  readonly warning?: string | undefined;
}

/** A key and value to store. */
export interface Pair {
  readonly key: string;
  /** The exact value. */
  readonly value: RawValue;
  /** The line it begins in, counted from 1. */
  readonly line: number;
  /**
   * Whether the key had a lease in the source, or is that of a lock or an election in RaftKV's
   * export. Such a key is not imported: without its lease it would stay forever, for example as a
   * lock without a holder.
   */
  readonly isLeased?: boolean;
}

/**
 * Returns the clause about skipped keys with a lease, to append to the result; empty if there were
 * none.
 */
export function describeSkippedLeasedKeys(leased: number): string {
  return leased === 0 ? "" : `; skipped ${countWithNoun(leased, "key")} with a lease`;
}

/** Returns a text as a value. */
export function toJsonStringValue(text: string): RawValue {
  return new RawValue(JSON.stringify(text));
}

/** Returns the bytes of another store as a value: as text if they are UTF-8. */
export function toTextOrBase64Value(bytes: Uint8Array): RawValue {
  try {
    return toJsonStringValue(
      new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes),
    );
  } catch {
    return new RawValue(`"${bytes.toBase64()}"`, "base64");
  }
}

/** Maps offsets in a text to line numbers. */
export class LineCounter {
  readonly #text: string;
  /** The offset of the line feed that ends the current line; -1 in the last line. */
  #end: number;
  #line = 1;

  constructor(text: string) {
    this.#text = text;
    this.#end = text.indexOf("\n");
  }

  /** Returns the line number of an offset, which must not be before the offset of the previous call. */
  lineAt(at: number): number {
    for (; this.#end >= 0 && this.#end < at; this.#line++) {
      this.#end = this.#text.indexOf("\n", this.#end + 1);
    }
    return this.#line;
  }
}

// The result of reading any format: keys and values, with the line of each.

import { RawValue } from "@raftkv/client";
import { readUtf8 } from "@raftkv/core/codec";
import { BadLine } from "../failures.ts";
import { countWithNoun } from "../parse/units.ts";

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
  /** The line it begins in, counted from 1, unless the parser does not tell. */
  readonly line?: number;
  /**
   * Whether the key had a lease or a session of Consul in the source, or is that of a lock or an
   * election in RaftKV's export. Such a key is not imported: without its lease it would stay forever, for example as a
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
  const text = readUtf8(bytes);
  return text === null ? new RawValue(`"${bytes.toBase64()}"`, "base64") : toJsonStringValue(text);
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

/**
 * Ends each line with a line feed, so that a value of several lines does not depend on the system on
 * which git has checked out its file.
 */
export function withLineFeeds(text: string): string {
  return text.replaceAll(/\r\n?/g, "\n");
}

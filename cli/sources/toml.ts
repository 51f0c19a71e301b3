// A TOML document, whose top-level names are the keys. Each value becomes JSON, with dates as strings.

import { RawValue } from "@raftkv/client";
import { isExactNumber } from "@raftkv/core/exact-number";
import { parse, TomlError } from "smol-toml";
import { BadLine } from "../failures.ts";
import { printableKey } from "../terminal/printable.ts";
import { type Pair, withLineFeeds } from "./pair.ts";

// TypeScript's library lacks this function.
const { rawJSON } = JSON as JSON & { rawJSON(text: string): unknown };

/** Matches a decimal number, and the same characters in a string, a comment or a name. */
const DECIMAL_PATTERN = /(?<![\w.:])\d[\d_]*(\.[\d_]+)?([eE][+-]?[\d_]+)?/g;

/**
 * Reads the pairs of a document.
 *
 * @throws {Error} if it is invalid, or a number in it would change
 */
export function readToml(file: string): readonly Pair[] {
  const text = withLineFeeds(file);
  const pairs = parsePairs(text);
  // The parser rounds floats, and does not show their digits. So a copy is parsed in which those that
  // it would round are infinite. That fails for a number, but not for the same digits in a string.
  const marked = text.replace(
    DECIMAL_PATTERN,
    (literal, fraction, exponent, at) =>
      !(fraction ?? exponent) || isExactNumber(literal.replaceAll("_", ""))
        ? literal
        // The position keeps names distinct.
        : `1e999${at}`,
  );
  if (marked !== text) parsePairs(marked);
  return pairs;
}

function parsePairs(text: string): readonly Pair[] {
  try {
    const document = parse(text, { useLegacyDate: false, integersAsBigInt: "asNeeded" });
    return Object.entries(document).map(toPair);
  } catch (error) {
    if (!(error instanceof TomlError)) throw error;
    // The further lines quote the file, which may contain a secret.
    throw new BadLine(error.line, error.message.split("\n", 1)[0]!);
  }
}

function toPair([key, value]: [string, unknown]): Pair {
  const json = JSON.stringify(value, function (this: Record<string, unknown>, name, converted) {
    const original = this[name];
    if (typeof original === "bigint") return rawJSON(`${original}`);
    if (typeof original === "number" && !Number.isFinite(original)) {
      throw new Error(
        "A number is inf or nan, or does not fit a 64-bit float exactly: " +
          `put that number of ${printableKey(key)} in quotes`,
      );
    }
    return original instanceof Temporal.ZonedDateTime
      ? original.toString({ timeZoneName: "never" }).replace("+00:00", "Z")
      : converted;
  });
  return { key, value: new RawValue(json) };
}

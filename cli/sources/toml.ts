// A TOML document, whose top-level names are the keys. Each value becomes JSON, with dates as strings.

import { RawValue } from "@raftkv/client";
import { parse, TomlError } from "smol-toml";
import { BadLine } from "../failures.ts";
import { printableKey } from "../terminal/printable.ts";
import type { Pair } from "./pair.ts";

/**
 * Reads the pairs of a document.
 *
 * @throws {Error} if it is invalid, or JSON cannot hold a number in it
 */
export function readToml(text: string): readonly Pair[] {
  try {
    // TOML allows a lone carriage return nowhere, so it can only be the end of a line.
    const document = parse(text.replaceAll(/\r(?!\n)/g, "\n"), { useLegacyDate: false });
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
    if (typeof original === "number" && !Number.isFinite(original)) {
      throw new Error(`JSON has no inf or nan: put that number of ${printableKey(key)} in quotes`);
    }
    return original instanceof Temporal.ZonedDateTime
      ? original.toString({ timeZoneName: "never" }).replace("+00:00", "Z")
      : converted;
  });
  return { key, value: new RawValue(json) };
}

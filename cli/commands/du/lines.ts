// The text of `raftkv du`. Its columns have fixed widths, so that each row can be printed at once.

import { inLargestUnit } from "@raftkv/core/api/byte-text";
import { denoKeyOf } from "@raftkv/core/deno-kv";
import { printable, printableKey } from "../../terminal/printable.ts";
import type { Row } from "./rows.ts";

/** The titles of the columns. */
export const HEADING: string = alignColumns("MEMORY", "KEYS", "NAME");

/** Formats a row, indented by its depth. The count column is empty for a single key. */
export function formatRow(row: Row): string {
  const count = "key" in row ? "" : row.count.toLocaleString("en");
  return alignColumns(sizeText(row.memoryBytes), count, "  ".repeat(row.depth) + nameOf(row));
}

/** Formats a number of bytes in the largest unit that it reaches, up to GiB: `8.6 MiB`. */
export function sizeText(bytes: number): string {
  const { size, unit } = inLargestUnit(bytes);
  return `${unit === "B" ? size : size.toFixed(1)} ${unit}`;
}

/** Returns the name of a row: a key or prefix as other commands accept it, or else a label. */
function nameOf(row: Row): string {
  if ("key" in row) return printableKey(row.key);
  if ("restOf" in row) return "(the rest)";
  const { prefix } = row;
  if (prefix === "") return "(all keys)";
  const isOfDeno = prefix.endsWith("/") && denoKeyOf(prefix.slice(0, -1)) !== null;
  return isOfDeno ? printableKey(prefix.slice(0, -1)) : printable(prefix);
}

function alignColumns(memory: string, count: string, name: string): string {
  return `${memory.padStart(10)}  ${count.padStart(10)}  ${name}`;
}

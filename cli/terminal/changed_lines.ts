// The lines in which two texts differ.

import { diffArrays } from "diff";
import type { RawValue } from "@raftkv/client";
import { printable } from "./printable.ts";

/** The comparison takes quadratic time in the changed lines. Beyond this many, all count as changed. */
const DIFF_EDIT_DISTANCE_MAX = 1_000;

/**
 * Returns the removed and the added lines, indented and with their numbers. Returns null unless both
 * values are texts, and one of them has several lines.
 */
export function changedLinesOf(before: RawValue, after: RawValue): string[] | null {
  const [old, next] = [before, after].map(splitStringValueIntoLines);
  if (!old || !next || ![old, next].some((lines) => lines.slice(1).some(Boolean))) return null;
  const parts = diffArrays(old, next, { maxEditLength: DIFF_EDIT_DISTANCE_MAX }) ??
    [{ value: old, removed: true, added: false }, { value: next, removed: false, added: true }];
  const width = `${Math.max(old.length, next.length)}`.length;
  const numbers = { "-": 0, "+": 0 };
  return parts.flatMap(({ value: lines, added, removed }) => {
    const sign = added ? "+" : "-";
    const first = numbers[sign] + 1;
    if (!added) numbers["-"] += lines.length;
    if (!removed) numbers["+"] += lines.length;
    return (added || removed ? lines : []).map((line, at) =>
      `    ${`${first + at}`.padStart(width)} ${sign} ${printable(line)}`
    );
  });
}

function splitStringValueIntoLines({ json, encoding }: RawValue): string[] | null {
  const text: unknown = encoding === undefined && json.startsWith('"') ? JSON.parse(json) : null;
  return typeof text === "string" ? text.split("\n") : null;
}

// The difference of two values, line by line.

import { type ArrayChange, diffArrays } from "diff";
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import { denoKeyOf } from "@raftkv/core/deno-kv";
import type { Entry } from "../api/store.ts";
import { countWithNoun, truncateWithEllipsis } from "../format.ts";
import { defaultDisplayFormat, ENCODING_LABELS, formatValue } from "../keys/value.ts";
import { SHOWN_LENGTH_MAX } from "../keys/value_view.tsx";

/**
 * Maximum number of changed lines for a line diff. Beyond it, everything after the first difference
 * is shown as removed and then as added.
 */
const EDITS_MAX = 500;
const CONTEXT_LINES = 10;
/** The hunks share `SHOWN_LENGTH_MAX` characters, but none is cut to fewer than this. */
const SHOWN_CHARACTERS_PER_HUNK_MIN = 2_000;
const HTML_TAG_AND_SIGN_BY_CHANGE = {
  added: ["ins", "+"],
  removed: ["del", "−"],
  kept: ["span", " "],
} as const;

/**
 * Shows a line diff of two values, any change of lease, and any change of encoding unless the key
 * is of Deno KV. Null means that the key is absent.
 */
export function ValueDiff(
  { name, before, after, contextLines = CONTEXT_LINES }: {
    readonly name: string;
    readonly before: Entry | null;
    readonly after: Entry | null;
    /** The number of unchanged lines to show before and after each change. */
    readonly contextLines?: number;
  },
): JSX.Element {
  const lines = useMemo(
    () =>
      renderDiff(formattedValueLinesOf(before, name), formattedValueLinesOf(after, name), {
        contextLines,
      }),
    [before?.modRevision, after?.modRevision, contextLines],
  );
  const isDump = useMemo(
    () => [before, after].some((entry) => entry && defaultDisplayFormat(entry, name) === "bytes"),
    [lines],
  );
  const [leaseBefore, leaseAfter] = [before, after].map((entry) => entry?.lease ?? "none");
  return (
    <>
      <pre tabIndex={0} class={isDump ? "bytes" : undefined}>{lines}</pre>
      {leaseBefore !== leaseAfter && <p>Lease: {leaseBefore} before, {leaseAfter} after</p>}
      {before && after && before.encoding !== after.encoding && denoKeyOf(name) === null && (
        <p>
          Stored as: {ENCODING_LABELS[before.encoding]} before, {ENCODING_LABELS[after.encoding]}
          {" "}
          after
        </p>
      )}
    </>
  );
}

function renderDiff(
  old: string[],
  next: string[],
  { contextLines }: { readonly contextLines: number },
): JSX.Element[] {
  const parts = diffArrays(old, next, { maxEditLength: EDITS_MAX }) ??
    coarseFallbackDiff(old, next);
  const lengthMax = Math.max(
    SHOWN_CHARACTERS_PER_HUNK_MIN,
    Math.floor(SHOWN_LENGTH_MAX / parts.length),
  );
  return parts.map(({ value, added, removed }, at) => {
    const [Tag, sign] = HTML_TAG_AND_SIGN_BY_CHANGE[added ? "added" : removed ? "removed" : "kept"];
    const lines = added || removed ? value : collapseUnchangedLines(value, contextLines);
    const text = lines.map((line) => `${sign} ${line}`).join("\n");
    return <Tag key={at}>{truncateWithEllipsis(text, lengthMax)}</Tag>;
  });
}

function coarseFallbackDiff(old: string[], next: string[]): Omit<ArrayChange<string>, "count">[] {
  let same = 0;
  while (same < old.length && old[same] === next[same]) same++;
  return [
    { value: old.slice(0, same), removed: false, added: false },
    { value: old.slice(same), removed: true, added: false },
    { value: next.slice(same), removed: false, added: true },
  ].filter(({ value }) => value.length > 0);
}

function formattedValueLinesOf(entry: Entry | null, key: string): string[] {
  return entry === null ? [] : formatValue(entry, defaultDisplayFormat(entry, key)).split("\n");
}

function collapseUnchangedLines(unchanged: string[], contextLines: number): string[] {
  const count = unchanged.length - 2 * contextLines;
  if (count < contextLines) return unchanged;
  return unchanged.toSpliced(contextLines, count, `… ${countWithNoun(count, "unchanged line")} …`);
}

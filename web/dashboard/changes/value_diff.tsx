// The difference of two values, line by line.

import { type ArrayChange, diffArrays } from "diff";
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import { denoKeyOf } from "@raftkv/core/deno-kv";
import type { Entry } from "../api/store.ts";
import { countWithNoun, shortened } from "../format.ts";
import { display, ENCODINGS, formOf } from "../keys/value.ts";
import { SHOWN_LENGTH_MAX } from "../keys/value_view.tsx";

/**
 * Maximum number of changed lines for a line diff. Beyond it, everything after the first difference
 * is shown as removed and then as added.
 */
const EDITS_MAX = 500;
const CONTEXT_LINES = 10;
const PART_LENGTH_MIN = 2_000;
const SIGNS = { added: ["ins", "+"], removed: ["del", "−"], kept: ["span", " "] } as const;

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
    () => renderDiff(linesOf(before, name), linesOf(after, name), { contextLines }),
    [before?.modRevision, after?.modRevision, contextLines],
  );
  const isDump = useMemo(
    () => [before, after].some((entry) => entry && formOf(entry, name) === "bytes"),
    [lines],
  );
  const [leaseBefore, leaseAfter] = [before, after].map((entry) => entry?.lease ?? "none");
  return (
    <>
      <pre tabIndex={0} class={isDump ? "bytes" : undefined}>{lines}</pre>
      {leaseBefore !== leaseAfter && <p>Lease: {leaseBefore} before, {leaseAfter} after</p>}
      {before && after && before.encoding !== after.encoding && denoKeyOf(name) === null && (
        <p>Stored as: {ENCODINGS[before.encoding]} before, {ENCODINGS[after.encoding]} after</p>
      )}
    </>
  );
}

function renderDiff(
  old: string[],
  next: string[],
  { contextLines }: { readonly contextLines: number },
): JSX.Element[] {
  const parts = diffArrays(old, next, { maxEditLength: EDITS_MAX }) ?? coarseParts(old, next);
  const lengthMax = Math.max(PART_LENGTH_MIN, Math.floor(SHOWN_LENGTH_MAX / parts.length));
  return parts.map(({ value, added, removed }, at) => {
    const [Tag, sign] = SIGNS[added ? "added" : removed ? "removed" : "kept"];
    const lines = added || removed ? value : abridged(value, contextLines);
    const text = lines.map((line) => `${sign} ${line}`).join("\n");
    return <Tag key={at}>{shortened(text, lengthMax)}</Tag>;
  });
}

function coarseParts(old: string[], next: string[]): Omit<ArrayChange<string>, "count">[] {
  let same = 0;
  while (same < old.length && old[same] === next[same]) same++;
  return [
    { value: old.slice(0, same), removed: false, added: false },
    { value: old.slice(same), removed: true, added: false },
    { value: next.slice(same), removed: false, added: true },
  ].filter(({ value }) => value.length > 0);
}

function linesOf(entry: Entry | null, key: string): string[] {
  return entry === null ? [] : display(entry, formOf(entry, key)).split("\n");
}

function abridged(unchanged: string[], contextLines: number): string[] {
  const count = unchanged.length - 2 * contextLines;
  if (count < contextLines) return unchanged;
  return unchanged.toSpliced(contextLines, count, `… ${countWithNoun(count, "unchanged line")} …`);
}

/**
 * The difference of two values, line by line.
 *
 * @module
 */

import { diffArrays } from "diff";
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import type { Entry } from "../api/store.ts";
import { display, ENCODINGS } from "../keys/value.ts";

/** Values that differ in more lines are shown one after the other. */
const EDITS_MAX = 500;

/** Shows the lines, lease and encoding that differ. Null stands for a key that does not exist. */
export function ValueDiff(
  { before, after }: { readonly before: Entry | null; readonly after: Entry | null },
): JSX.Element {
  const parts = useMemo(() => {
    const [old, next] = [linesOf(before), linesOf(after)];
    return diffArrays(old, next, { maxEditLength: EDITS_MAX }) ??
      [{ value: old, removed: true, added: false }, { value: next, removed: false, added: true }];
  }, [before?.modRevision, after?.modRevision]);
  const [leaseBefore, leaseAfter] = [before, after].map((entry) => entry?.lease ?? "none");
  return (
    <>
      <pre tabIndex={0}>
      {parts.map(({ value, added, removed }, at) => {
        const [Tag, sign] = added ? ["ins", "+"] as const : removed ? ["del", "−"] as const : ["span", " "] as const;
        return <Tag key={at}>{value.map((line) => `${sign} ${line}`).join("\n")}</Tag>;
      })}
      </pre>
      {leaseBefore !== leaseAfter && <p>Lease: {leaseBefore} before, {leaseAfter} after</p>}
      {before && after && before.encoding !== after.encoding && (
        <p>Stored as: {ENCODINGS[before.encoding]} before, {ENCODINGS[after.encoding]} after</p>
      )}
    </>
  );
}

function linesOf(entry: Entry | null): string[] {
  return entry === null ? [] : display(entry).split("\n");
}

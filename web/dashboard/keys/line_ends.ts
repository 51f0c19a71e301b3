// Restores the original line endings (LF or CRLF) of an edited text, since the editor uses only LF.

import { diffArrays } from "diff";

/**
 * Limit of the line diff, which would take seconds beyond it. Old and new lines are then paired in
 * order.
 */
const CHANGED_LINES_MAX = 4_000;

/**
 * Returns `text` with the line endings of `original`. An existing line keeps its ending, even if it
 * was edited. A new line gets the ending that most lines have.
 */
export function withLineEndsOf(original: string, text: string): string {
  const ends: readonly string[] = original.match(/\r?\n/g) ?? [];
  const crlfCount = ends.filter((end) => end !== "\n").length;
  const usual = 2 * crlfCount > ends.length ? "\r\n" : "\n";
  if (crlfCount === 0 || crlfCount === ends.length) return text.replaceAll("\n", usual);
  const lines = text.split("\n");
  const origins = mapToOldLineIndexes(original.split(/\r?\n/), lines);
  return lines.map((line, at) =>
    at === lines.length - 1 ? line : line + (ends[origins[at]!] ?? usual)
  )
    .join("");
}

/** Returns for each line the index of the old line that it is or replaces; -1 if it is new. */
function mapToOldLineIndexes(old: readonly string[], lines: readonly string[]): number[] {
  const lengthMin = Math.min(old.length, lines.length);
  let head = 0;
  while (head < lengthMin && old[head] === lines[head]) head++;
  let tail = 0;
  while (head + tail < lengthMin && old.at(-1 - tail) === lines.at(-1 - tail)) tail++;
  const [before, after] = [old, lines].map((all) => all.slice(head, all.length - tail));
  const kept = (count: number) => ({ count, added: false, removed: false });
  const changes = diffArrays(before!, after!, { maxEditLength: CHANGED_LINES_MAX }) ??
    [{ ...kept(before!.length), removed: true }, { ...kept(after!.length), added: true }];

  const origins: number[] = [];
  let next = 0;
  let unpaired = 0;
  for (const { count, added, removed } of [kept(head), ...changes, kept(tail)]) {
    if (!added) unpaired = removed ? count : 0;
    for (let done = 0; done < count; done++) {
      if (added) origins.push(unpaired > 0 ? next - unpaired-- : -1);
      else if (removed) next++;
      else origins.push(next++);
    }
  }
  return origins;
}

// The text output of `etcdctl get --prefix`: a line for the key, then the value. It does not show
// where a value of several lines ends, so it is read only with `--format`.

import { BadLine } from "../failures.ts";
import { type Pair, type PairsWithNotes, toJsonStringValue } from "./pair.ts";

/**
 * Reads alternating lines of keys and values.
 *
 * @throws {BadLine} if the keys are not in order, as they are when each value is one line
 */
export function readEtcdSimple(text: string): PairsWithNotes {
  // A carriage return belongs to a value, unless the first key ends with one, too.
  const lines = text.split(/^[^\n]*\r\n/.test(text) ? /\r?\n/ : "\n");
  if (lines.at(-1) === "") lines.pop();
  const pairs: Pair[] = [];
  let before = new Uint8Array();
  const last = lines.findLastIndex((line) => line.trim() !== "");
  for (let place = 0; place <= last; place += 2) {
    const [key = "", value] = lines.slice(place, place + 2);
    const bytes = new TextEncoder().encode(key);
    if (value === undefined || !sortsBytewiseBefore(before, bytes)) {
      throw new BadLine(
        place + 1,
        "Expected the next key; if a value has several lines, export with -w json",
      );
    }
    pairs.push({ key, value: toJsonStringValue(value), line: place + 1 });
    before = bytes;
  }
  return { pairs, notes: ["each value is read as one line; for others, export with -w json"] };
}

function sortsBytewiseBefore(a: Uint8Array, b: Uint8Array): boolean {
  const at = b.findIndex((byte, place) => byte !== a[place]);
  return at >= 0 && (b[at] ?? 0) > (a[at] ?? -1);
}

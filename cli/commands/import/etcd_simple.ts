/**
 * The text output of `etcdctl get --prefix`: a line for the key, then the value. It does not show
 * where a value of several lines ends, so it is read only with `--format`.
 *
 * @module
 */

import { BadLine } from "../../failures.ts";
import { type Pair, textValue } from "./pair.ts";

/**
 * Reads alternating lines of keys and values.
 *
 * @throws {BadLine} if the keys are not in order, as they are when each value is one line
 */
export function readEtcdSimple(text: string): readonly Pair[] {
  const lines = text.replace(/\n$/, "").split("\n");
  const pairs: Pair[] = [];
  let before = new Uint8Array();
  for (let place = 0; place < lines.length && text !== ""; place += 2) {
    const [key = "", value] = lines.slice(place, place + 2);
    const bytes = new TextEncoder().encode(key);
    if (value === undefined || !isBefore(before, bytes)) {
      throw new BadLine(
        place + 1,
        "The line is no key that could come here: a value has several lines",
      );
    }
    pairs.push({ key, value: textValue(value), line: place + 1 });
    before = bytes;
  }
  return pairs;
}

function isBefore(a: Uint8Array, b: Uint8Array): boolean {
  const at = b.findIndex((byte, place) => byte !== a[place]);
  return at >= 0 && (b[at] ?? 0) > (a[at] ?? -1);
}

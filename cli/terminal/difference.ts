// The lines that show the change of a key.

import type { Sink } from "../context.ts";
import { hexdumpDifference } from "./binary.ts";
import { binaryValueOrNull, formatPairForSink, type Pair } from "./printable.ts";

/** Returns a line with `-` for the old value and one with `+` for the new, as far as they exist. */
export function differenceLines(
  [before, after]: readonly [Pair | undefined, Pair | undefined],
  sink: Sink,
): readonly string[] {
  const [old, current] = [before, after].map((entry) => entry && formatPairForSink(entry, sink));
  const lines = [...old ? [`- ${old}`] : [], ...current ? [`+ ${current}`] : []];
  if (!sink.isTerminal || old !== current) return lines;
  // Binary values may differ only in their unreadable parts.
  const [first, second] = [before, after].map((entry) => entry && binaryValueOrNull(entry));
  return first && second ? [...lines, ...hexdumpDifference([first, second], sink.columns)] : lines;
}

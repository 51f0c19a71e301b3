// Texts that are written in several turns of the event loop if they are long: JSON escapes of 1 MiB
// alone take 6 ms.

import { STEP_WORK, type Steps } from "../steps.ts";

/** The steps that write a text. */
export type TextSteps = Steps<string>;

/** A text, or the generator that writes the rest of it. */
export type ChunkedText = string | TextSteps;

/** Starts to write a text. A short one is complete at once. */
export function startText(slices: TextSteps): ChunkedText {
  const first = slices.next();
  return first.done === true ? first.value : slices;
}

type Ends = readonly [before: string, after: string];

/** Returns a text between two others. */
export function enclosed(text: ChunkedText, ends: Ends): ChunkedText {
  return typeof text === "string" ? ends[0] + text + ends[1] : enclosedChunks(text, ends);
}

function* enclosedChunks(text: TextSteps, [before, after]: Ends): TextSteps {
  return before + (yield* text) + after;
}

/** Joins the texts of all items with commas. */
export function* joined<Item>(
  items: Iterable<Item>,
  textOf: (item: Item) => ChunkedText,
): TextSteps {
  let text = "";
  let units = 0;
  for (const item of items) {
    const made = textOf(item);
    const one = typeof made === "string" ? made : yield* made;
    text += text === "" ? one : `,${one}`;
    units += one.length;
    if (units < SLICE_UNITS) continue;
    units = 0;
    yield STEP_WORK;
  }
  return text;
}

/** The number of characters after which a slice ends. */
const SLICE_UNITS = 262_144;

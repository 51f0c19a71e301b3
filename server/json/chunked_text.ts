/**
 * Texts that are written in several turns of the event loop if they are long: JSON escapes of 1 MiB
 * alone take 6 ms.
 *
 * @module
 */

import type { Scheduler } from "../scheduler.ts";

/** A generator that writes a text, and yields where others may have a turn. */
export type TextChunks = Generator<void, string>;

/** A text, or the generator that writes the rest of it. */
export type ChunkedText = string | TextChunks;

/** Starts to write a text. A short one is complete at once. */
export function startText(slices: TextChunks): ChunkedText {
  const first = slices.next();
  return first.done === true ? first.value : slices;
}

/** Writes the rest in slices of the scheduler. */
export async function finishText(slices: TextChunks, scheduler: Scheduler): Promise<string> {
  for (;;) {
    if (scheduler.isSpent) await scheduler.pause();
    const next = slices.next();
    if (next.done === true) return next.value;
  }
}

/** Writes the rest in this turn. */
export function finishTextSync(slices: TextChunks): string {
  for (;;) {
    const next = slices.next();
    if (next.done === true) return next.value;
  }
}

type Ends = readonly [before: string, after: string];

/** Returns a text between two others. */
export function enclosed(text: ChunkedText, ends: Ends): ChunkedText {
  return typeof text === "string" ? ends[0] + text + ends[1] : enclosedChunks(text, ends);
}

function* enclosedChunks(text: TextChunks, [before, after]: Ends): TextChunks {
  return before + (yield* text) + after;
}

/** Joins the texts of all items with commas. */
export function* joined<Item>(
  items: Iterable<Item>,
  textOf: (item: Item) => ChunkedText,
): TextChunks {
  let text = "";
  let units = 0;
  for (const item of items) {
    const made = textOf(item);
    const one = typeof made === "string" ? made : yield* made;
    text += text === "" ? one : `,${one}`;
    units += one.length;
    if (units < SLICE_UNITS) continue;
    units = 0;
    yield;
  }
  return text;
}

/** The number of characters after which a slice ends. */
const SLICE_UNITS = 262_144;

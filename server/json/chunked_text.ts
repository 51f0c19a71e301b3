// Builds long strings over several turns of the event loop, so that they do not block it: escaping
// 1 MiB for JSON alone takes 6 ms.

import { type Steps, WORK_UNITS_PER_STEP } from "../steps.ts";

/**
 * A generator that builds a string in steps. It yields the work done in each step, and returns the
 * string.
 */
export type TextBuildingSteps = Steps<string>;

/** A finished string, or a generator that is still building it. */
export type ChunkedText = string | TextBuildingSteps;

/**
 * Runs the first step of building a string. Returns the string if that finished it, and else the
 * generator.
 */
export function finishTextIfOneStep(slices: TextBuildingSteps): ChunkedText {
  const first = slices.next();
  return first.done === true ? first.value : slices;
}

type PrefixAndSuffix = readonly [before: string, after: string];

/** Puts a prefix and a suffix around a string that may still be under construction. */
export function withPrefixAndSuffix(text: ChunkedText, ends: PrefixAndSuffix): ChunkedText {
  return typeof text === "string"
    ? ends[0] + text + ends[1]
    : withPrefixAndSuffixInSteps(text, ends);
}

function* withPrefixAndSuffixInSteps(
  text: TextBuildingSteps,
  [before, after]: PrefixAndSuffix,
): TextBuildingSteps {
  return before + (yield* text) + after;
}

/** Joins the texts of all items with commas. */
export function* joinWithCommas<Item>(
  items: Iterable<Item>,
  textOf: (item: Item) => ChunkedText,
): TextBuildingSteps {
  let text = "";
  let units = 0;
  for (const item of items) {
    const made = textOf(item);
    const one = typeof made === "string" ? made : yield* made;
    text += text === "" ? one : `,${one}`;
    units += one.length;
    if (units < CHARACTERS_PER_STEP) continue;
    units = 0;
    yield WORK_UNITS_PER_STEP;
  }
  return text;
}

/** The number of characters after which `joinWithCommas` yields, so that other work can run. */
const CHARACTERS_PER_STEP = 262_144;

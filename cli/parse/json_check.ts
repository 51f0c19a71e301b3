/**
 * Finds the mistake in a text that is not JSON. The runtime's own message often has no position,
 * and quotes the text, which may contain a secret.
 *
 * @module
 */

import { BadLine } from "../failures.ts";

/**
 * Checks that a text is JSON.
 *
 * @param firstLine The number of the line with which it begins.
 * @throws {BadLine} if it is not
 */
export function checkJson(text: string, firstLine = 1): void {
  if (faultOf(text) === null) return;
  // The shortest beginning that no other end could mend, by halves.
  let [sound, wrong] = [0, text.length + 1];
  while (wrong - sound > 1) {
    const middle = Math.floor((sound + wrong) / 2);
    if (faultOf(text.slice(0, middle)) === "wrong") wrong = middle;
    else sound = middle;
  }
  const line = firstLine + text.slice(0, wrong - 1).split("\n").length - 1;
  if (wrong > text.length) throw new BadLine(line, "The JSON is cut off");
  throw new BadLine(line, `It is not JSON${slipAt(text, wrong - 1)}`);
}

/** Usual mistakes, by their first characters. */
const SLIPS: readonly (readonly [RegExp, string])[] = [
  [/,\s*[\]}]/y, "a comma stands behind the last part"],
  [/\/[/*]|#/y, "JSON has no comments"],
  [/NaN|Infinity/y, "JSON has no NaN and no Infinity"],
  [/'|[\w$]+\s*:/y, "texts and names stand in double quotes"],
];

/** Describes the mistake at the first wrong character; empty if it is not a usual one. */
function slipAt(text: string, wrong: number): string {
  const comma = text.slice(0, wrong).trimEnd().length - 1;
  const found = SLIPS.find(([slip]) =>
    [wrong, comma].some((at) => {
      slip.lastIndex = Math.max(0, at);
      return slip.test(text);
    })
  );
  return found === undefined ? "" : `: ${found[1]}`;
}

function faultOf(text: string): "cut off" | "wrong" | null {
  try {
    JSON.parse(text);
    return null;
  } catch (error) {
    const { message } = error as SyntaxError;
    const isCutOff = message.includes("end of JSON") ||
      message.includes(`position ${text.length} `);
    return isCutOff ? "cut off" : "wrong";
  }
}

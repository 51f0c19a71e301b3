// Detects artifacts of pasting from a chat or a web page, for which a parser would give a
// misleading error.

import { BadLine } from "../failures.ts";

/**
 * Runs `parse`, and gives clearer errors for two artifacts of pasting: a Markdown fence, and a
 * no-break space.
 *
 * @throws {BadLine} if the text is in a Markdown fence, or the parser refuses it
 */
export function withPasteHints<Result>(text: string, parse: (text: string) => Result): Result {
  if (/^\s*```[\w-]*[ \t]*[\r\n]/.test(text) && text.trimEnd().endsWith("```")) {
    throw new BadLine(1, "The text is in a Markdown fence: remove the two lines with ```");
  }
  try {
    return parse(text);
  } catch (error) {
    if (error instanceof BadLine && text.split(/\r\n?|\n/, error.line).at(-1)?.includes("\u00a0")) {
      error.message += "; the line has a no-break space (U+00A0), which does not count as a space";
    }
    throw error;
  }
}

// Names the traces of a chat or a web page in a text, which a parser would blame on something else.

import { BadLine } from "../failures.ts";

/**
 * Runs the parser of a text.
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

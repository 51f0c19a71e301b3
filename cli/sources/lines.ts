// Splits a stream of text into numbered lines of limited length.

/** A line of the input that is not blank. */
interface NumberedLine {
  /** Counted from 1. */
  readonly number: number;
  readonly text: string;
}

/**
 * The maximum length of a line. It fits etcd's largest key and value even if each byte is written
 * as a six-character escape.
 */
export const LINE_LENGTH_MAX: number = 10 * 1_048_576;

/**
 * Yields the lines of a stream that are not blank. Of a line that is too long it keeps only enough
 * to show that, so that the line can be refused or skipped.
 */
export async function* readNonBlankLines(
  pieces: AsyncIterable<string>,
): AsyncGenerator<NumberedLine> {
  let number = 1;
  let text = "";
  for await (const piece of pieces) {
    for (const [at, part] of piece.split("\n").entries()) {
      if (at > 0) {
        if (!isBlank(text)) yield { number, text };
        [number, text] = [number + 1, ""];
      }
      if (text.length <= LINE_LENGTH_MAX) text += part;
    }
  }
  if (!isBlank(text)) yield { number, text };
}

function isBlank(line: string): boolean {
  return line.length <= LINE_LENGTH_MAX && line.trim() === "";
}

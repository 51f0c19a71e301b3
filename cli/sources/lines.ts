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
 * Yields the lines of a stream that are not blank. A line that is too long is yielded as soon as
 * it passes the limit, without its rest, so that it can be refused or skipped.
 */
export async function* readNonBlankLines(
  pieces: AsyncIterable<string>,
): AsyncGenerator<NumberedLine> {
  let number = 1;
  let text = "";
  for await (const piece of pieces) {
    for (const [at, part] of piece.split("\n").entries()) {
      if (at > 0) {
        if (isPending(text)) yield { number, text };
        [number, text] = [number + 1, ""];
      }
      if (text.length > LINE_LENGTH_MAX) continue;
      text += part;
      if (text.length > LINE_LENGTH_MAX) yield { number, text };
    }
  }
  if (isPending(text)) yield { number, text };
}

/** Whether a line that has ended must still be yielded. */
function isPending(line: string): boolean {
  return line.length <= LINE_LENGTH_MAX && line.trim() !== "";
}

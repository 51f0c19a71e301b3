// Splits a stream of bytes into numbered lines of limited length.

import { concatBytes } from "@raftkv/core/bytes";
import { BadLine } from "../failures.ts";
import { decodeUtf8 } from "../parse/text_encoding.ts";

/** A line of the input that is not blank. */
interface NumberedLine {
  /** Counted from 1. */
  readonly number: number;
  readonly text: string;
  /** The number of bytes up to the end of this line. */
  readonly endBytes: number;
}

/**
 * The maximum length of a line. It fits etcd's largest key and value even if each byte is written
 * as a six-character escape.
 */
export const LINE_BYTES_MAX: number = 10 * 1_048_576;

const LINE_FEED = 10;

/**
 * Yields the lines of a stream that are not blank.
 *
 * @throws {BadLine} if a line is too long or not UTF-8
 */
export async function* readNonBlankLines(
  stream: AsyncIterable<Uint8Array>,
): AsyncGenerator<NumberedLine> {
  let number = 0;
  let endBytes = 0;
  let fragments: Uint8Array[] = [];
  let length = 0;
  const cut = (): NumberedLine | null => {
    number += 1;
    const text = decodeLine(fragments, number);
    fragments = [];
    length = 0;
    return text.trim() === "" ? null : { number, text, endBytes };
  };
  const take = (fragment: Uint8Array) => {
    fragments.push(fragment);
    length += fragment.length;
    endBytes += fragment.length;
    if (length > LINE_BYTES_MAX) {
      throw new BadLine(number + 1, `The line is longer than ${LINE_BYTES_MAX} bytes`);
    }
  };
  for await (const chunk of stream) {
    let start = 0;
    for (;;) {
      const end = chunk.indexOf(LINE_FEED, start);
      if (end < 0) break;
      take(chunk.subarray(start, end));
      endBytes += 1;
      start = end + 1;
      const line = cut();
      if (line !== null) yield line;
    }
    if (start < chunk.length) take(chunk.subarray(start));
  }
  const last = length > 0 ? cut() : null;
  if (last !== null) yield last;
}

function decodeLine([first = NO_BYTES, ...others]: readonly Uint8Array[], number: number): string {
  return decodeUtf8(others.length === 0 ? first : concatBytes([first, ...others]), number);
}

const NO_BYTES = new Uint8Array();

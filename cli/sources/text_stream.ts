// The text of an input, which is decoded as it arrives.

import { concatBytes } from "@raftkv/core/bytes";
import { toBinaryString } from "@raftkv/core/codec";
import { createTextDecoder, EncodingError } from "@raftkv/server/text";
import { BadLine } from "../failures.ts";
import { LINE_LENGTH_MAX } from "./lines.ts";

/** The largest text that is read as a whole; a string of the runtime may be twice as long. */
const TEXT_BYTES_MAX = 268_435_456;

/** The first bytes of a file of `raftkv snapshot save`. */
const BACKUP_MAGIC = "RaftKVbk";

const LINE_FEED = 0x0a;

/** Yields the text of a stream of bytes in pieces. */
export class TextStream implements AsyncIterable<string> {
  bytesRead = 0;
  readonly #pieces: AsyncGenerator<string>;
  #head = "";
  #line = 1;

  constructor(stream: ReadableStream<Uint8Array>) {
    this.#pieces = this.#decode(stream[Symbol.asyncIterator]());
  }

  /** Returns the first line that is not blank, or the start of a long one, without consuming it. */
  async peekLine(): Promise<string> {
    for (let hasBegun = false; this.#head.length <= LINE_LENGTH_MAX;) {
      const { done, value } = await this.#pieces.next();
      if (done === true) break;
      this.#head += value;
      const text: string = hasBegun ? value : value.trimStart();
      if (text.includes("\n")) break;
      hasBegun ||= text !== "";
    }
    return this.#head.trimStart().split("\n", 1)[0]!;
  }

  /** Returns the whole text, or only its start once that is longer than `lengthMax`. */
  async readAll(lengthMax = Infinity): Promise<string> {
    let text = "";
    for await (const piece of this) {
      text += piece;
      if (text.length > lengthMax) break;
      if (this.bytesRead <= TEXT_BYTES_MAX) continue;
      throw new Error(
        "The file is larger than 256 MiB: write one JSON object per line, as jq -c does",
      );
    }
    return text;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<string> {
    yield this.#head;
    yield* this.#pieces;
  }

  async *#decode(chunks: AsyncIterableIterator<Uint8Array>): AsyncGenerator<string> {
    let start = new Uint8Array();
    while (start.length < BACKUP_MAGIC.length) {
      const { done, value } = await chunks.next();
      if (done === true) break;
      start = concatBytes([start, value]);
    }
    if (toBinaryString(start.subarray(0, BACKUP_MAGIC.length)) === BACKUP_MAGIC) {
      throw new Error(
        "This is a backup: raftkv rollback PREFIX --from FILE brings back its keys, and " +
          "raftkv snapshot restore the whole store",
      );
    }
    const decode = createTextDecoder(start);
    try {
      yield* this.#decodeChunk(start, decode);
      for await (const chunk of chunks) yield* this.#decodeChunk(chunk, decode);
      yield decode(new Uint8Array());
    } catch (error) {
      throw error instanceof EncodingError ? new BadLine(this.#line, error.message) : error;
    }
  }

  /** Decodes line by line, so that an error names its line, and comes after the text before it. */
  *#decodeChunk(
    chunk: Uint8Array,
    decode: ReturnType<typeof createTextDecoder>,
  ): Generator<string> {
    this.bytesRead += chunk.length;
    let text = "";
    try {
      for (let at = 0, end; at < chunk.length; at = end) {
        end = chunk.indexOf(LINE_FEED, at) + 1 || chunk.length;
        const part = decode(chunk.subarray(at, end), { stream: true });
        if (part.includes("\n")) this.#line++;
        text += part;
      }
    } finally {
      yield text;
    }
  }
}

// The input of an import. Lines of JSON objects are read one by one. Any other format is read as a
// whole, so that nothing is stored if it has an error.

import { concatBytes } from "@raftkv/core/bytes";
import { decodeText, utf16Of } from "../../parse/text_encoding.ts";
import { LINE_BYTES_MAX, readLines } from "./lines.ts";
import { isLikeJson, type ReadText, readText } from "./formats.ts";
import { fieldsOf, pairOf, type Writer, writerOf } from "./json_pairs.ts";
import { BadLine } from "../../failures.ts";
import type { Format, Pair, Pairs } from "./pair.ts";
import { decodeProperties } from "./properties.ts";

/** A pair, and its position in the input. */
export interface PlacedPair {
  readonly pair: Pair;
  /** In bytes, or in pairs of an input that was read as a whole. */
  readonly place: number;
}

/** An input with its format. */
export interface Input extends Pick<Pairs, "notes" | "warning"> {
  readonly format: Format;
  readonly pairs: AsyncIterable<PlacedPair> | Iterable<PlacedPair>;
  /** The position of its end; undefined if it is not known, as for standard input. */
  readonly end: number | undefined;
}

/** The largest text that is read as a whole; a string of the runtime may be twice as long. */
const TEXT_BYTES_MAX = 268_435_456;

/**
 * Detects the format of an input.
 *
 * @param options `format`, `path` and `sizeBytes`, if they are known.
 * @throws {BadLine} if the format is unknown, or the input is wrong
 */
export async function openInput(
  stream: ReadableStream<Uint8Array>,
  { format, path = "", sizeBytes }: {
    readonly path?: string;
    readonly format?: Format | undefined;
    readonly sizeBytes?: number | undefined;
  } = {},
): Promise<Input> {
  const chunks = stream[Symbol.asyncIterator]();
  const head = await readHead(chunks);
  const writer = writerOfLines(head, format);
  if (writer !== null) {
    return { format: writer, pairs: pairsIn(rest(head, chunks), writer), end: sizeBytes };
  }
  const start = new TextDecoder().decode(head);
  if (start.startsWith(BACKUP_START)) {
    throw new BadLine(
      1,
      "This is a backup: raftkv rollback PREFIX --from FILE brings back its keys, and " +
        "raftkv snapshot restore the whole store",
    );
  }
  const isProperties = /\.properties$/i.test(path) && !isLikeJson(start);
  const read = readWhole(
    await readAll(head, chunks),
    format ?? (isProperties ? "properties" : undefined),
  );
  const pairs = read.pairs.map((pair, index) => ({ pair, place: index + 1 }));
  return { ...read, pairs, end: pairs.length };
}

/** The first bytes of a file of `raftkv snapshot save`. */
const BACKUP_START = "RaftKVbk";

function readWhole(bytes: Uint8Array, format: Format | undefined): ReadText {
  if (format !== "properties") return readText(decodeText(bytes), format);
  const { text, ...decoding } = decodeProperties(bytes);
  return { ...readText(text, format), ...decoding };
}

async function* pairsIn(
  chunks: AsyncIterable<Uint8Array>,
  writer: Writer,
): AsyncGenerator<PlacedPair> {
  for await (const { text, number: line, endBytes } of readLines(chunks)) {
    yield { pair: pairOf(fieldsOf(text, line), { writer, line }), place: endBytes };
  }
}

/** Returns the writer of an input with one object a line; null for any other input. */
function writerOfLines(head: Uint8Array, format: Format | undefined): Writer | null {
  if (utf16Of(head) !== undefined) return null;
  const [line = ""] = new TextDecoder().decode(head).trimStart().split("\n", 1);
  try {
    const fields = fieldsOf(line, 1);
    if (!fields.has("key") && !fields.has("Key")) return null;
    const writer = format ?? writerOf(fields);
    return writer === "raftkv" || writer === "etcd" || writer === "consul" ? writer : null;
  } catch {
    return null;
  }
}

/**
 * Reads up to the end of the first line that is not blank, or up to the greatest length of a line.
 */
async function readHead(chunks: AsyncIterator<Uint8Array>): Promise<Uint8Array> {
  let head = new Uint8Array();
  while (head.length < LINE_BYTES_MAX && !hasLine(head)) {
    const { done, value } = await chunks.next();
    if (done === true) break;
    head = concatBytes([head, value]);
  }
  return head;
}

function hasLine(bytes: Uint8Array): boolean {
  const start = bytes.findIndex((byte) => byte > SPACE);
  return start >= 0 && bytes.includes(LINE_FEED, start);
}

const SPACE = 0x20;
const LINE_FEED = 0x0a;

async function readAll(
  head: Uint8Array,
  chunks: AsyncIterator<Uint8Array>,
): Promise<Uint8Array> {
  const all: Uint8Array[] = [];
  let length = 0;
  for await (const chunk of rest(head, chunks)) {
    all.push(chunk);
    length += chunk.length;
    if (length > TEXT_BYTES_MAX) {
      throw new BadLine(
        1,
        "The file is larger than 256 MiB: write one JSON object per line, as jq -c does",
      );
    }
  }
  return concatBytes(all);
}

async function* rest(
  head: Uint8Array,
  chunks: AsyncIterator<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  yield head;
  for (;;) {
    const { done, value } = await chunks.next();
    if (done === true) return;
    yield value;
  }
}

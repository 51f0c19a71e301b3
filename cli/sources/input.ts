// The input of an import. Exported pairs in UTF-8, one JSON object per line, are read one by one.
// Anything else is read as a whole, so that nothing is stored if it has a syntax error.

import { concatBytes } from "@raftkv/core/bytes";
import { decodeText, detectUtf16Encoding } from "../parse/text_encoding.ts";
import { LINE_BYTES_MAX, readNonBlankLines } from "./lines.ts";
import { isLikeJson, type PairsWithFormat, parseTextToPairs } from "./formats.ts";
import { ignoredFieldsWarning } from "./ignored_names.ts";
import {
  detectExporter,
  type Exporter,
  pairFromExportedFields,
  parseObjectFields,
} from "./json_pairs.ts";
import { BadLine } from "../failures.ts";
import {
  type Format,
  isYamlName,
  type Pair,
  type PairsWithNotes,
  SkippableBadLine,
  toJsonStringValue,
} from "./pair.ts";
import { withPasteHints } from "./pasted_text.ts";
import { decodeProperties } from "./properties.ts";

/** A pair, and its position in the input. */
export interface PairWithProgress {
  readonly pair: Pair;
  /**
   * The position for the progress bar: in bytes for a streamed input, or in pairs for one that was
   * read as a whole.
   */
  readonly place: number;
}

/** An opened import file or stream: its format, and its key-value pairs. */
export interface Input extends Pick<PairsWithNotes, "notes" | "warning"> {
  readonly format: Format;
  readonly pairs: AsyncIterable<PairWithProgress> | Iterable<PairWithProgress>;
  /**
   * The `place` of the end of the input; undefined for a streamed input of unknown size, such as
   * NDJSON on standard input.
   */
  readonly end: number | undefined;
}

/** The largest text that is read as a whole; a string of the runtime may be twice as long. */
const TEXT_BYTES_MAX = 268_435_456;

/** The options of {@linkcode openInput}. */
interface InputOptions {
  readonly path?: string;
  readonly format?: Format | undefined;
  readonly sizeBytes?: number | undefined;
  /** The text to put before each key. */
  readonly prefix?: string;
  /**
   * The number of pairs that the caller will skip. In a streamed input their lines are not parsed,
   * and so may be invalid.
   */
  readonly skip?: number;
  /**
   * The memory that the caller needs for each pair. If `format` is `yaml`, it counts against the
   * memory limit for reading the file.
   */
  readonly bytesPerPair?: number;
}

/**
 * Opens an input for reading its pairs, and detects its format unless that is given.
 *
 * @throws {BadLine} if the format is unknown, or the input is wrong
 */
export async function openInput(
  stream: ReadableStream<Uint8Array>,
  { format, path = "", sizeBytes, prefix = "", skip = 0, bytesPerPair = 0 }: InputOptions = {},
): Promise<Input> {
  const chunks = stream[Symbol.asyncIterator]();
  const head = await readHead(chunks);
  const lines = detectNdjsonFormat(head, format);
  if (lines !== null) {
    const { writer, warning } = lines;
    return {
      format: writer,
      pairs: streamNdjsonPairs(headThenRemainingChunks(head, chunks), { writer, prefix, skip }),
      end: sizeBytes,
      warning,
    };
  }
  const start = new TextDecoder().decode(head);
  if (start.startsWith(BACKUP_MAGIC)) {
    throw new BadLine(
      1,
      "This is a backup: raftkv rollback PREFIX --from FILE brings back its keys, and " +
        "raftkv snapshot restore the whole store",
    );
  }
  // A template may begin with {{.
  const isProperties = /\.properties$/i.test(path) &&
    (!isLikeJson(start) || /^\s*\{\{/.test(start));
  const bytes = await readAll(head, chunks);
  const read = format === undefined && isYamlName(path)
    ? await parseAsDetectedFormatOrYaml(bytes)
    : await parseWholeInput(
      bytes,
      format ?? (isProperties ? "properties" : undefined),
      bytesPerPair,
    );
  const pairs = read.pairs.map((pair, index) => ({
    pair: withPrefix(prefix, pair),
    place: index + 1,
  }));
  return { ...read, pairs, end: pairs.length };
}

/** The first bytes of a file of `raftkv snapshot save`. */
const BACKUP_MAGIC = "RaftKVbk";

async function parseWholeInput(
  bytes: Uint8Array,
  format: Format | undefined,
  bytesPerPair = 0,
): Promise<PairsWithFormat> {
  if (format === "yaml") {
    const { readYaml } = await import("./yaml.ts");
    const { MemoryBudget } = await import("./yaml_memory.ts");
    const budget = new MemoryBudget();
    const pairs = withPasteHints(decodeText(bytes), (text) => readYaml(text, budget));
    budget.take(pairs.length * bytesPerPair);
    return { format, pairs };
  }
  const read = (text: string) => parseTextToPairs(text, format);
  if (format !== "properties") return withPasteHints(decodeText(bytes), read);
  const { text, ...decoding } = decodeProperties(bytes);
  return { ...withPasteHints(text, read), ...decoding };
}

/**
 * Reads a file with a YAML extension. If another format is detected in it and parses without an
 * error, that format wins, because scripts may rely on it.
 */
async function parseAsDetectedFormatOrYaml(bytes: Uint8Array): Promise<PairsWithFormat> {
  const text = decodeText(bytes);
  try {
    const read = parseTextToPairs(text);
    if (isLikeJson(text)) return read;
    return {
      ...read,
      warning: `this is read as ${read.format} despite its extension; for YAML, add --format yaml`,
    };
  } catch (error) {
    if (!(error instanceof BadLine)) throw error;
    return await parseWholeInput(bytes, "yaml");
  }
}

function withPrefix(prefix: string, pair: Pair): Pair {
  // An empty key stays an error.
  return prefix === "" || pair.key === "" ? pair : { ...pair, key: prefix + pair.key };
}

async function* streamNdjsonPairs(
  chunks: AsyncIterable<Uint8Array>,
  { writer, prefix, skip }: { writer: Exporter; prefix: string; skip: number },
): AsyncGenerator<PairWithProgress> {
  let read = 0;
  for await (const { text, number: line, endBytes } of readNonBlankLines(chunks)) {
    const pair = read++ < skip
      ? { key: "", value: toJsonStringValue(""), line }
      : pairOfLine(text, { writer, line });
    yield { pair: withPrefix(prefix, pair), place: endBytes };
  }
}

function pairOfLine(text: string, { writer, line }: { writer: Exporter; line: number }): Pair {
  try {
    return pairFromExportedFields(parseObjectFields(text, line), { writer, line });
  } catch (error) {
    throw error instanceof BadLine ? new SkippableBadLine(error.line, error.message) : error;
  }
}

/** The format of an input with one JSON object per line, as detected from its first line. */
interface NdjsonFormat extends Pick<PairsWithNotes, "warning"> {
  readonly writer: Exporter;
}

/** Detects UTF-8 whose first line is one exported pair; null for any other input. */
function detectNdjsonFormat(head: Uint8Array, format: Format | undefined): NdjsonFormat | null {
  if (detectUtf16Encoding(head) !== undefined) return null;
  const [line = ""] = new TextDecoder().decode(head).trimStart().split("\n", 1);
  try {
    const fields = parseObjectFields(line, 1);
    if (!fields.has("key") && !fields.has("Key")) return null;
    const writer = format ?? detectExporter(fields);
    if (writer !== "raftkv" && writer !== "etcd" && writer !== "consul") return null;
    const warning = format === undefined ? ignoredFieldsWarning(fields, writer) : undefined;
    return { writer, warning };
  } catch {
    return null;
  }
}

/**
 * Reads up to the end of the first line that is not blank, or up to the greatest length of a line.
 */
async function readHead(chunks: AsyncIterator<Uint8Array>): Promise<Uint8Array> {
  let head = new Uint8Array();
  while (head.length < LINE_BYTES_MAX && !hasCompleteNonBlankLine(head)) {
    const { done, value } = await chunks.next();
    if (done === true) break;
    head = concatBytes([head, value]);
  }
  return head;
}

function hasCompleteNonBlankLine(bytes: Uint8Array): boolean {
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
  for await (const chunk of headThenRemainingChunks(head, chunks)) {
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

async function* headThenRemainingChunks(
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

// The input of an import. Exported pairs, one JSON object per line, are read one by one. Anything
// else is read as a whole, so that nothing is stored if it has a syntax error.

import { BadLine } from "../failures.ts";
import { type Format, formatOfName } from "./format_names.ts";
import { parseTextToPairs } from "./formats.ts";
import { ignoredFieldsWarning } from "./ignored_names.ts";
import {
  detectExporter,
  type Exporter,
  pairFromExportedFields,
  parseObjectFields,
} from "./json_pairs.ts";
import { LINE_LENGTH_MAX, readNonBlankLines } from "./lines.ts";
import { type Pair, type PairsWithNotes, SkippableBadLine, toJsonStringValue } from "./pair.ts";
import { TextStream } from "./text_stream.ts";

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
   * The memory that the caller needs for each pair. For YAML, it counts against the memory limit
   * for reading the file.
   */
  readonly bytesPerPair?: number;
}

/**
 * Opens an input for reading its pairs. Its format is the given one, or else that of its name, or
 * else detected.
 *
 * @throws {Error} if the format is unknown, or the input is wrong
 */
export async function openInput(
  stream: ReadableStream<Uint8Array>,
  { format, path = "", sizeBytes, prefix = "", skip = 0, bytesPerPair = 0 }: InputOptions = {},
): Promise<Input> {
  const named = formatOfName(path);
  const source = new TextStream(stream);
  const isYaml = (format ?? named) === "yaml";
  const mayBeLines = !isYaml &&
    (format !== undefined || [undefined, "json", "raftkv"].includes(named));
  const lines = mayBeLines ? detectNdjsonFormat(await source.peekLine(), format) : null;
  if (lines !== null) {
    const { writer, warning } = lines;
    const pairs = streamNdjsonPairs(source, { writer, prefix, skip });
    return { format: writer, pairs, end: sizeBytes, warning };
  }
  // The parser refuses a longer text, and names the limit.
  const lengthMax = isYaml ? (await import("./yaml_documents.ts")).YAML_TEXT_LENGTH_MAX : Infinity;
  const read = await parseTextToPairs(await source.readAll(lengthMax), {
    format,
    named,
    bytesPerPair,
  });
  const pairs = read.pairs.map((pair, index) => ({
    pair: withPrefix(prefix, pair),
    place: index + 1,
  }));
  return { ...read, pairs, end: pairs.length };
}

function withPrefix(prefix: string, pair: Pair): Pair {
  // An empty key stays an error.
  return prefix === "" || pair.key === "" ? pair : { ...pair, key: prefix + pair.key };
}

async function* streamNdjsonPairs(
  source: TextStream,
  { writer, prefix, skip }: { writer: Exporter; prefix: string; skip: number },
): AsyncGenerator<PairWithProgress> {
  let read = 0;
  for await (const { text, number: line } of readNonBlankLines(source)) {
    const pair = read++ < skip
      ? { key: "", value: toJsonStringValue(""), line }
      : pairOfLine(text, { writer, line });
    yield { pair: withPrefix(prefix, pair), place: source.bytesRead };
  }
}

function pairOfLine(text: string, { writer, line }: { writer: Exporter; line: number }): Pair {
  try {
    if (text.length > LINE_LENGTH_MAX) throw new BadLine(line, "The line is longer than 10 MiB");
    return pairFromExportedFields(parseObjectFields(text, line), { writer, line });
  } catch (error) {
    throw error instanceof BadLine ? new SkippableBadLine(error.line, error.message) : error;
  }
}

/** The format of an input with one JSON object per line, as detected from its first line. */
interface NdjsonFormat extends Pick<PairsWithNotes, "warning"> {
  readonly writer: Exporter;
}

/** Detects a first line that is one exported pair; null for any other. */
function detectNdjsonFormat(line: string, format: Format | undefined): NdjsonFormat | null {
  if (line.length > LINE_LENGTH_MAX) return null;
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

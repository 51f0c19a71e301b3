// CSV as spreadsheets write it (RFC 4180), with commas, semicolons or tabs. Each row has a key and a
// string value. A row whose value may extend beyond its cell is refused.

import { CsvError, parse } from "csv-parse/sync";
import { BadLine } from "../failures.ts";
import { type Pair, type PairsWithNotes, toJsonStringValue } from "./pair.ts";

interface Row {
  readonly cells: readonly string[];
  /** The text of the row as it is in the file. */
  readonly raw: string;
  /** The number of the line on which the row begins. */
  readonly line: number;
}

/** The rows that are not blank, up to the first syntax error. */
interface RowsUntilSyntaxError {
  readonly rows: readonly Row[];
  readonly error?: BadLine;
}

const DELIMITERS = [",", ";", "\t"];
/** The number of characters at the start of a file that are searched for a header. */
const HEADER_SEARCH_CHARACTERS = 4_096;
const MISQUOTED_CELL_MESSAGE = "Unexpected text before or after a quoted cell";

/**
 * Reads the pairs of a table.
 *
 * @throws {BadLine} if a row is invalid, or the columns are ambiguous
 */
export function readCsv(text: string): PairsWithNotes {
  // The line that sets the delimiter for Excel.
  const [mark = "", declared] = /^sep=(.)(?=\r?\n)/.exec(text) ?? [];
  const tables = (declared === undefined ? plausibleDelimiters(text) : [declared]).map(
    (delimiter) => {
      const body = text.slice(mark.length);
      const header = parseFirstRows(body, delimiter).find(isHeader);
      // Under the header "key, value", spaces around a cell are not part of it.
      const names = header?.raw.replace(/[\r\n]/g, "").split(delimiter) ?? [];
      const trim = names.some((name) => name !== name.trim());
      return parseTable(body, { delimiter, trim, width: header?.cells.length });
    },
  );
  const fitting = tables.filter(({ rows, error }) =>
    error === undefined && rows.every(hasSeveralCells)
  );
  if (fitting.filter(({ rows }) => rows.length > 0).length > 1) {
    throw new BadLine(1, "The delimiter is ambiguous: add a header such as key,value");
  }
  const { rows, error } = fitting[0] ?? tables.find(({ rows }) => rows.some(isHeader)) ??
    tables.find(({ rows }) => rows.slice(0, 1).every(hasSeveralCells)) ?? tables[0]!;
  if (error !== undefined) throw error;
  const start = rows.findIndex(isHeader);
  return {
    notes: start < 0
      ? ["no header such as key,value: every row is read as data"]
      : rows.slice(0, start).map(skippedTitleNote),
    pairs: rowsToPairs(rows.slice(start + 1), rows[start]),
  };
}

/** Whether one of the first rows names the columns of keys and values. */
export function hasCsvHeader(text: string): boolean {
  return DELIMITERS.some((delimiter) => parseFirstRows(text, delimiter).some(isHeader));
}

/** Whether the first row has a delimiter. */
export function isLikeCsv(text: string): boolean {
  const [line = ""] = text.trimStart().split("\n", 1);
  return DELIMITERS.some((delimiter) => line.includes(delimiter));
}

/**
 * Returns the note that a title row above the header was skipped. Throws if the row may be data
 * instead.
 */
function skippedTitleNote({ cells, line }: Row): string {
  if (cells.filter((cell) => cell.trim() !== "").length === 1) {
    return `skipped line ${line}, a title above the header`;
  }
  throw new BadLine(line, "The row is above the header, but may be data: move or delete it");
}

function rowsToPairs(rows: readonly Row[], header: Row | undefined): readonly Pair[] {
  const names = header === undefined ? ["key", "value"] : normalizedColumnNames(header);
  const [keyAt = 0, valueAt = 1] = [names.includes("key") ? "key" : "name", "value"].map((name) => {
    if (names.indexOf(name) === names.lastIndexOf(name)) return names.indexOf(name);
    throw new BadLine(header?.line ?? 1, `Two columns are named "${name}"`);
  });
  // Spreadsheets pad all rows alike. In a single row, a trailing delimiter may be part of the value.
  const isPadded = rows.length > 1 && new Set(rows.map(({ cells }) => cells.length)).size === 1;
  return rows.map(({ cells, line }) => {
    const key = cells[keyAt] ?? "";
    const value = cells[valueAt];
    if (value === undefined) throw new BadLine(line, "The row has no value");
    const overflows = cells.some((cell, at) => at > valueAt && cell !== "" && !names[at]);
    if (overflows || (cells.length > names.length && !isPadded)) {
      throw new BadLine(
        line,
        "The row has too many cells: quote the value, or name all columns in a header",
      );
    }
    if (key === "") throw new BadLine(line, "The row has no key");
    return { key, value: toJsonStringValue(value), line };
  });
}

/** Returns the delimiters that are plausible for the first rows, or else the comma. */
function plausibleDelimiters(text: string): readonly string[] {
  const possible = DELIMITERS.filter((delimiter) => {
    const rows = parseFirstRows(text, delimiter);
    // The last of these rows may be cut off.
    return text.includes(delimiter) &&
      (rows.length < 2 || hasSeveralCells(rows[0]!) || rows.some(isHeader));
  });
  return possible.length > 0 ? possible : [","];
}

function hasSeveralCells({ cells }: Row): boolean {
  return cells.length > 1;
}

function parseFirstRows(text: string, delimiter: string): readonly Row[] {
  return parseTable(text.slice(0, HEADER_SEARCH_CHARACTERS), { delimiter, trim: true }).rows;
}

function isHeader(row: Row): boolean {
  const names = normalizedColumnNames(row);
  return names.includes("value") && (names.includes("key") || names.includes("name"));
}

function normalizedColumnNames({ cells }: Row): readonly string[] {
  return cells.map((cell) => cell.trim().toLowerCase());
}

function parseTable(
  text: string,
  { width, ...dialect }: { delimiter: string; trim: boolean; width?: number | undefined },
): RowsUntilSyntaxError {
  // The parser builds an error for each row that is not as wide as the first, which makes it six
  // times slower. So a blank row as wide as the header goes first, in case the file starts with a
  // title.
  const blank = width === undefined ? "" : `${dialect.delimiter.repeat(width - 1)}\n`;
  const rows: Row[] = [];
  let line = blank === "" ? 1 : 0;
  const onRecord = (parsed: unknown) => {
    const { record: cells, raw } = parsed as { record: string[]; raw: string };
    // Relaxed quotes admit 5" and {"a":1}, but also a quoted cell that closes too early.
    const isMisquoted = (cell: string) =>
      cell.trimStart().startsWith('"') && !raw.includes(`"${cell.replaceAll('"', '""')}"`);
    if (cells.some(isMisquoted)) throw new BadLine(line, MISQUOTED_CELL_MESSAGE);
    if (cells.some((cell) => cell.trim() !== "")) rows.push({ cells, raw, line });
    line += raw.match(/\r\n?|\n/g)?.length ?? 0;
    return null;
  };
  try {
    parse(blank + text, {
      ...dialect,
      record_delimiter: ["\r\n", "\n", "\r"],
      relax_column_count: true,
      relax_quotes: true,
      raw: true,
      on_record: onRecord,
    });
    return { rows };
  } catch (error) {
    if (error instanceof BadLine) return { rows, error };
    if (!(error instanceof CsvError)) throw error;
    const isOpen = error.code === "CSV_QUOTE_NOT_CLOSED";
    return {
      rows,
      error: new BadLine(line, isOpen ? "The closing quote is missing" : MISQUOTED_CELL_MESSAGE),
    };
  }
}

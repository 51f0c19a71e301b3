/**
 * CSV as spreadsheets write it (RFC 4180), with commas, semicolons or tabs: a key and a value in
 * each row. Values are texts.
 *
 * @module
 */

import { BadLine } from "../../failures.ts";
import { type Pair, textValue } from "./pair.ts";

/** A row that is not empty. */
export interface Row {
  readonly cells: readonly string[];
  /** The line it begins in. */
  readonly line: number;
}

const DELIMITERS = [",", ";", "\t"] as const;

/** The names of a column of keys, in a first row that says what the columns are. */
const KEY_NAMES: readonly string[] = ["key", "name"];

/**
 * Reads the pairs of a table.
 *
 * @throws {BadLine} if a row is wrong, or the columns are not clear
 */
export function readCsv(text: string): readonly Pair[] {
  // The line that sets the delimiter for Excel.
  const [mark, told] = /^sep=(.)\r?\n/.exec(text) ?? [""];
  if (told !== undefined) return pairsOf(rowsIn(`\n${text.slice(mark.length)}`, told));
  const tables = DELIMITERS.map((delimiter) => rowsOrFault(text, delimiter));
  const fitting = tables.filter((table) => !(table instanceof BadLine) && isTable(table));
  const begun = tables.find((table) => !(table instanceof BadLine) && isTable(table.slice(0, 1)));
  const [table = begun ?? rowsOrFault(text, ","), other] = fitting;
  if (table instanceof BadLine) throw table;
  if (other !== undefined) {
    throw new BadLine(
      1,
      "More than one of comma, semicolon and tab could divide it: begin with key,value",
    );
  }
  return pairsOf(table);
}

/** Whether the first row of a text looks like a table. */
export function isLikeCsv(text: string): boolean {
  const [line = ""] = text.trimStart().split("\n", 1);
  return DELIMITERS.some((delimiter) => line.includes(delimiter));
}

type Table = readonly Row[] | BadLine;

function rowsOrFault(text: string, delimiter: string): Table {
  try {
    return rowsIn(text, delimiter);
  } catch (error) {
    if (error instanceof BadLine) return error;
    throw error;
  }
}

function isTable(rows: readonly Row[]): boolean {
  return rows.every(({ cells }) => cells.length > 1);
}

function pairsOf(rows: readonly Row[]): readonly Pair[] {
  const header = rows.findIndex(({ cells }) => columnsOf(cells) !== null);
  if (header > 0) {
    throw new BadLine(rows[header]?.line ?? 1, "It names the columns, but rows stand before it");
  }
  const names = header === 0 ? rows[0]?.cells ?? [] : [];
  const columns = columnsOf(names) ?? { key: 0, value: 1 };
  // After a header "key, value" the spaces are not part of the values.
  const isSpaced = names.some((name) => name !== name.trim());
  return rows.slice(header + 1).map(({ cells, line }) => {
    const [key = "", value] = [cells[columns.key], cells[columns.value]]
      .map((cell) => isSpaced ? cell?.trim() : cell);
    if (value === undefined) throw new BadLine(line, "The row has no value");
    if (header < 0 && cells.slice(2).some((cell) => cell !== "")) {
      throw new BadLine(
        line,
        "The row has more than two cells: begin with a row that names key and value",
      );
    }
    if (key === "") throw new BadLine(line, "The row has no key");
    return { key, value: textValue(value), line };
  });
}

/** Returns the positions of the columns; null if the row does not name them. */
function columnsOf(cells: readonly string[]): { key: number; value: number } | null {
  const names = cells.map((cell) => cell.trim().toLowerCase());
  const key = names.findIndex((name) => KEY_NAMES.includes(name));
  const value = names.indexOf("value");
  return key < 0 || value < 0 ? null : { key, value };
}

/** Splits a text into its rows that are not empty. */
function rowsIn(text: string, delimiter: string): readonly Row[] {
  const rows: Row[] = [];
  const ends = `${delimiter}\r\n`;
  let [at, line] = [0, 1];
  while (at < text.length) {
    const row = { cells: [] as string[], line };
    for (;;) {
      let cell: string;
      if (text[at] === '"') {
        const end = closingQuote(text, at);
        if (end < 0) throw new BadLine(line, "The quote that begins here does not end");
        cell = text.slice(at + 1, end).replaceAll('""', '"');
        line += cell.split("\n").length - 1;
        at = end + 1;
      } else {
        const start = at;
        while (at < text.length && !ends.includes(text[at]!)) at++;
        cell = text.slice(start, at);
      }
      row.cells.push(cell);
      if (text[at] !== delimiter) break;
      at += 1;
    }
    const end = /\r?\n|\r|$/y;
    end.lastIndex = at;
    const found = end.exec(text);
    if (found === null) throw new BadLine(line, "Something stands behind the end of a quote");
    at += found[0].length;
    line += 1;
    if (row.cells.some((cell) => cell.trim() !== "")) rows.push(row);
  }
  return rows;
}

/** Returns the position of the quote that ends a cell; two quotes stand for one inside it. */
function closingQuote(text: string, at: number): number {
  for (let end = text.indexOf('"', at + 1); end >= 0; end = text.indexOf('"', end + 2)) {
    if (text[end + 1] !== '"') return end;
  }
  return -1;
}

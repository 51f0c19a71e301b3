// Estimates the memory for parsing a YAML text, before parsing it. The size of a text says little:
// the parser needs 4 bytes for a character of prose, and 700 for one of `[[1]],`.

import { CST, Lexer } from "yaml";
import { BadLine } from "../failures.ts";

/**
 * The limit on the estimated memory for one text. The runtime and uncollected garbage come on top,
 * and with them the worst inputs keep the process below 1.5 GiB.
 */
const PARSE_MEMORY_BYTES_MAX = 1_120_000_000;

/**
 * The heap memory that the `yaml` package holds for each type of token, in its syntax tree and its
 * document together, as measured. The figure for an indicator such as `-` includes its item, and a
 * collection that it may open.
 */
const MEMORY_BYTES_BY_TOKEN_TYPE: Readonly<Partial<Record<CST.TokenType, number>>> = {
  "doc-start": 2_000,
  "doc-end": 2_000,
  "flow-seq-start": 1_500,
  "flow-map-start": 1_500,
  "explicit-key-ind": 850,
  "comma": 1_000,
  "seq-item-ind": 700,
  "map-value-ind": 700,
  "alias": 500,
  "anchor": 250,
  "tag": 250,
  "block-scalar-header": 250,
  "single-quoted-scalar": 170,
  "double-quoted-scalar": 170,
  "scalar": 170,
};

/** The memory for any other token: a space, a line break, a comment or a closing bracket. */
const OTHER_TOKEN_BYTES = 90;

/**
 * The extra memory for a mapping key at the end of its line. It has an empty value or opens a
 * collection, and neither has a token of its own.
 */
const IMPLICIT_VALUE_MEMORY_BYTES = 260;

/**
 * The extra memory for a top-level mapping key. It becomes a key-value pair, which a command holds
 * in several forms.
 */
const TOP_LEVEL_KEY_MEMORY_BYTES = 200;

/** The extra memory for the mapping that the first key in a list item opens. */
const LIST_ITEM_MAPPING_MEMORY_BYTES = 450;

/** The extra memory for each line of a scalar, which the `yaml` package splits into lines. */
const SCALAR_LINE_BYTES = 170;

/** The extra memory for each character in double quotes, which the `yaml` package joins one by one. */
const QUOTED_CHARACTER_BYTES = 34;

/** The error for a YAML text that may be valid, but would take too much memory or stack. */
export class YamlTooComplex extends BadLine {}

/** The remaining memory that reading one YAML text may use. */
export class MemoryBudget {
  #bytes: number;

  constructor(bytes: number = PARSE_MEMORY_BYTES_MAX) {
    this.#bytes = bytes;
  }

  /**
   * Deducts the estimated memory for parsing a text. It scans the tokens without keeping them.
   *
   * @throws {YamlTooComplex} if that is too much
   */
  takeForParsing(text: string): void {
    let previous: CST.TokenType | null = null;
    let isInItem = false;
    let indent = 0;
    let indentMin = Infinity;
    for (const token of new Lexer().lex(text)) {
      // The text of a scalar follows a marker, and may look like any other token.
      const isScalar: boolean = previous === "scalar";
      const type: CST.TokenType | null = isScalar ? null : CST.tokenType(token);
      if (!isScalar) this.take((type && MEMORY_BYTES_BY_TOKEN_TYPE[type]) ?? OTHER_TOKEN_BYTES);
      if (type === "double-quoted-scalar") this.take(token.length * QUOTED_CHARACTER_BYTES);
      if (type !== "newline") this.take(countLineBreaks(token) * SCALAR_LINE_BYTES);
      if (type === "newline" && previous === "map-value-ind") {
        this.take(IMPLICIT_VALUE_MEMORY_BYTES);
      }
      if (type === "map-value-ind" && isInItem) this.take(LIST_ITEM_MAPPING_MEMORY_BYTES);
      if (type === "map-value-ind" || type === "seq-item-ind") isInItem = type === "seq-item-ind";
      if (type === "newline") indent = 0;
      if (type === "space" && previous === "newline") indent = token.length;
      if (type === "map-value-ind" && indent <= indentMin) {
        indentMin = indent;
        this.take(TOP_LEVEL_KEY_MEMORY_BYTES);
      }
      if (type !== "space" && type !== "comment") previous = type;
    }
  }

  /**
   * Deducts a number of bytes from the budget.
   *
   * @throws {YamlTooComplex} if fewer are left
   */
  take(bytes: number): void {
    this.#bytes -= bytes;
    if (this.#bytes >= 0) return;
    throw new YamlTooComplex(
      1,
      "The YAML file would take too much memory to read: split it, or convert it to JSON",
    );
  }
}

function countLineBreaks(text: string): number {
  let count = 0;
  for (let at = text.indexOf("\n"); at >= 0; at = text.indexOf("\n", at + 1)) count += 1;
  return count;
}

// Java's `.properties` files, as `java.util.Properties` reads them. Quotes, `#` and `${…}` in a value
// are plain text.

import { Properties } from "properties-file/parser";
import { BadLine } from "../failures.ts";
import { type PairsWithNotes, toJsonStringValue } from "./pair.ts";

/**
 * Reads the pairs of a text.
 *
 * @throws {BadLine} if an escape is malformed, or a key is empty
 */
export function readProperties(text: string): PairsWithNotes {
  const properties = parse(text).getProperties();
  const pairs = properties.map(({ key, value, startingLineNumber: line }) => {
    if (key === "") throw new BadLine(line, "The key is empty");
    return { key, value: toJsonStringValue(value), line };
  });
  const quoted = properties.find(({ value }) => /^(?:"[^"]*"|'[^']*')$/.test(value));
  const escaped = properties.find(({ escapedValue }) => hasSurprisingEscape(escapedValue));
  const spaced = properties.find(({ key, escapedValue }) =>
    key.endsWith("\u00a0") || escapedValue.startsWith("\u00a0")
  );
  const warnings = [
    spaced && `the no-break space in line ${spaced.startingLineNumber} is stored, as in Java`,
    quoted && `the quotes in line ${quoted.startingLineNumber} belong to the value, as in ` +
      "Java; --format env removes them",
    escaped && `a backslash in line ${escaped.startingLineNumber} begins an escape, as in Java; ` +
      "write \\\\ for a backslash, or pass --format env",
  ];
  return { pairs, warning: warnings.filter(Boolean).join(". Also, ") || undefined };
}

/**
 * Whether a value has a backslash that Java takes as an escape, although it was probably meant
 * literally, as in a path or a regular expression.
 */
function hasSurprisingEscape(text: string): boolean {
  return /\\(?!u[\da-fA-F]{4})[^\s:=#!]/.test(text.replaceAll("\\\\", "__"));
}

function parse(text: string): Properties {
  try {
    return new Properties(text);
  } catch (error) {
    // The parser names no line.
    const at = text.split(/\r\n?|\n/).findIndex(hasMalformedEscape);
    if (at < 0) throw error;
    throw new BadLine(at + 1, "\\u needs four hexadecimal digits: write a backslash as \\\\");
  }
}

function hasMalformedEscape(line: string): boolean {
  return !/^\s*[#!]/.test(line) && /\\u(?![\da-fA-F]{4})/.test(line.replaceAll("\\\\", "__"));
}

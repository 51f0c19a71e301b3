// Finds syntax errors in YAML, without interpreting its values.

import { isAlias, isMap, isScalar, type ParsedNode } from "yaml";
import { BadLine } from "../failures.ts";
import { LineCounter } from "./pair.ts";
import { BoundedYamlParser } from "./yaml_documents.ts";
import { YamlTooComplex } from "./yaml_memory.ts";

/** The first syntax error in a YAML text. */
interface SyntaxFault {
  /** The line number, counted from 1. */
  readonly line: number;
  /** A description of the error that does not quote the text. */
  readonly reason: string;
}

/**
 * Returns why a text is not YAML; null if it is, or if it is too complex to check. It may have any
 * number of documents, with any roots and tags. The function never throws.
 */
export function findYamlSyntaxFault(text: string): SyntaxFault | null {
  const line = findGitConflictLine(text);
  if (line !== null) return { line, reason: "Invalid YAML: The file has conflict markers of git" };
  try {
    const yaml = new BoundedYamlParser(text);
    yaml.forEachDocument(
      ({ contents }) => checkAliasesAndDuplicateKeys(contents, { yaml, anchors: new Set() }),
      // The content of a tag such as !!binary is no matter of syntax.
      { schema: "core", resolveKnownTags: false },
    );
    return null;
  } catch (error) {
    const isFault = error instanceof BadLine && !(error instanceof YamlTooComplex);
    return isFault ? { line: error.line, reason: error.message } : null;
  }
}

/**
 * Returns the line of the first git conflict marker, or null. The parser would accept some
 * conflicts as a multi-line string, and report others at a later line.
 */
function findGitConflictLine(text: string): number | null {
  const start = text.search(/^\uFEFF?<{7} /m);
  const isConflict = start >= 0 && /^>{7} /m.test(text.slice(start));
  return isConflict ? new LineCounter(text).lineAt(start) : null;
}

interface ParserAndAnchors {
  readonly yaml: BoundedYamlParser;
  /** The anchors of the document so far. */
  readonly anchors: Set<string>;
}

/** Throws for what the parser lets pass: an alias without an anchor, and a name that occurs twice. */
function checkAliasesAndDuplicateKeys(node: ParsedNode | null, scope: ParserAndAnchors): void {
  if (node === null) return;
  const { yaml, anchors } = scope;
  if (isAlias(node)) {
    if (anchors.has(node.source)) return;
    throw new BadLine(
      yaml.lineOf(node),
      "Invalid YAML: The alias has no anchor; put a text that begins with * in quotes",
    );
  }
  if (node.anchor !== undefined) anchors.add(node.anchor);
  if (isScalar(node)) return;
  if (!isMap(node)) return node.items.forEach((item) => checkAliasesAndDuplicateKeys(item, scope));
  const names = new Set<string>();
  for (const { key, value } of node.items) {
    const name = mappingKeyIdentityOf(key);
    if (name !== null && names.has(name)) {
      throw new BadLine(yaml.lineOf(key), "Invalid YAML: The name occurs twice in its mapping");
    }
    if (name !== null) names.add(name);
    checkAliasesAndDuplicateKeys(key, scope);
    checkAliasesAndDuplicateKeys(value, scope);
  }
}

/**
 * Returns a string that identifies a mapping key, to detect duplicates; null for a key that may
 * repeat or is hard to compare.
 */
function mappingKeyIdentityOf(key: ParsedNode): string | null {
  if (!isScalar(key) || key.tag !== undefined) return null;
  const mayRepeat = key.type === "PLAIN" && (key.source === "<<" || key.source === "");
  return mayRepeat ? null : `${typeof key.value} ${key.source}`;
}

// A YAML mapping, whose names are the keys. Each value becomes JSON. A number keeps its digits, and one
// that JSON would spell otherwise is refused: 01234 may be a postcode, an octal or a decimal number.

import process from "node:process";
import { RawValue } from "@raftkv/client";
import {
  isAlias,
  isMap,
  isScalar,
  LineCounter,
  type ParsedNode,
  parseDocument,
  type Scalar,
  type YAMLMap,
} from "yaml";
import { BadLine } from "../failures.ts";
import type { Pair } from "./pair.ts";

/** The parser takes about a hundred times the text's size in memory. */
const LENGTH_MAX = 8 * 2 ** 20;

/** A converted node. */
interface Converted {
  readonly json: string;
  /** The members of a mapping. */
  readonly members?: Members;
}

type Members = ReadonlyMap<string, { readonly json: string; readonly line: number }>;

/**
 * Reads the pairs of a document.
 *
 * @throws {BadLine} if it is not a mapping, or JSON cannot hold a part of it unchanged
 */
export function readYaml(text: string): readonly Pair[] {
  if (text.length > LENGTH_MAX) {
    throw new BadLine(1, "The YAML file is larger than 8 MiB: split it, or convert it to JSON");
  }
  const lines = new LineCounter();
  // The package does not take a carriage return alone for the end of a line.
  const { contents, errors, warnings } = parse(text.replace(/\r(?!\n)/g, "\n"), lines);
  const [fault] = [...errors, ...warnings];
  if (fault !== undefined) {
    const reason = fault.code === "MULTIPLE_DOCS"
      ? "The file has several YAML documents: give each a file"
      : `Invalid YAML: ${REASONS[fault.code] ?? fault.message.split(/: |\n/)[0]}`;
    throw new BadLine(lines.linePos(fault.pos[0]).line, reason);
  }
  const { json, members } = new Converter(lines).convert(contents);
  if (members === undefined && json !== "null") {
    throw new BadLine(1, "The file does not hold one mapping, whose names are the keys");
  }
  return Array.from(
    members ?? [],
    ([key, { json, line }]) => ({ key, value: new RawValue(json), line }),
  );
}

/** The reasons in place of messages that quote the input, which may be a secret. */
const REASONS: Readonly<Record<string, string>> = {
  BAD_DQ_ESCAPE: "Unknown escape in double quotes; use single quotes",
  TAG_RESOLVE_FAILED: "Unknown tag; put a text that begins with ! in quotes",
};

function parse(text: string, lineCounter: LineCounter) {
  // The package reads two variables for each token, and prints the whole input if LOG_STREAM is set.
  const { env } = process;
  process.env = {};
  try {
    // Its own search for duplicate keys takes quadratic time.
    return parseDocument(text, { lineCounter, prettyErrors: false, uniqueKeys: false });
  } finally {
    process.env = env;
  }
}

const JSON_TAG = /^(?:!|tag:yaml\.org,2002:(?:str|int|float|bool|null|map|seq))$/;
const JSON_NUMBER = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?$/;

/** Converts the nodes of a document in their order, so that each alias finds its anchor. */
class Converter {
  readonly #lines: LineCounter;
  readonly #anchors = new Map<string, Converted>();
  /** The characters that aliases may still add. Nested ones multiply. */
  #aliasRoom = 4 * LENGTH_MAX;

  constructor(lines: LineCounter) {
    this.#lines = lines;
  }

  convert(node: ParsedNode | null): Converted {
    if (node === null) return { json: "null" };
    if (isAlias(node)) {
      const target = this.#anchors.get(node.source) ??
        this.#refuse(node, "The alias has no anchor; put a text that begins with * in quotes");
      this.#aliasRoom -= target.json.length;
      return this.#aliasRoom < 0 ? this.#refuse(node, "The aliases expand too far") : target;
    }
    if (node.tag !== undefined && !JSON_TAG.test(node.tag)) {
      this.#refuse(node, "JSON has no type for this tag");
    }
    const converted = isScalar(node)
      ? { json: this.#scalar(node) }
      : isMap(node)
      ? this.#mapping(node)
      : { json: `[${node.items.map((item) => this.convert(item).json)}]` };
    if (node.anchor !== undefined) this.#anchors.set(node.anchor, converted);
    return converted;
  }

  #scalar(node: Scalar.Parsed): string {
    const { value, source } = node;
    if (typeof value === "string" || value === null) return JSON.stringify(value);
    if (Number.isFinite(value) && JSON_NUMBER.test(source)) return source;
    if (typeof value === "boolean" && source.toLowerCase() === `${value}`) return `${value}`;
    return this.#refuse(
      node,
      "JSON would change this value: put it in quotes, or write it as JSON does",
    );
  }

  #mapping({ items }: YAMLMap.Parsed): Converted {
    const own = new Map<string, { json: string; line: number }>();
    const merged: Members[] = [];
    for (const { key, value } of items) {
      if (!isScalar(key)) this.#refuse(key, "A name is not a text; put a template's {{ in quotes");
      const name = key.source;
      if (key.anchor !== undefined) this.convert(key);
      if (name === "<<" && key.type === "PLAIN") {
        const parts = value !== null && "items" in value && !isMap(value) ? value.items : [value];
        for (const part of parts) {
          merged.push(this.convert(part).members ?? this.#refuse(key, "<< needs a mapping"));
        }
      } else if (own.has(name)) this.#refuse(key, `The name ${JSON.stringify(name)} occurs twice`);
      else own.set(name, { json: this.convert(value).json, line: this.#lineOf(key) });
    }
    for (const [name, member] of merged.flatMap((members) => [...members])) {
      if (!own.has(name)) own.set(name, member);
    }
    const texts = Array.from(own, ([name, { json }]) => `${JSON.stringify(name)}:${json}`);
    return { json: `{${texts}}`, members: own };
  }

  #lineOf({ range }: ParsedNode): number {
    return this.#lines.linePos(range[0]).line;
  }

  #refuse(node: ParsedNode, reason: string): never {
    throw new BadLine(this.#lineOf(node), reason);
  }
}

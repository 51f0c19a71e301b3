// A YAML mapping, whose names are the keys. Each value becomes JSON. A number keeps its digits, and one
// that JSON would spell otherwise is refused: 01234 may be a postcode, an octal or a decimal number.

import { RawValue } from "@raftkv/client";
import { isAlias, isMap, isScalar, type ParsedNode, type Scalar, type YAMLMap } from "yaml";
import { BadLine } from "../failures.ts";
import type { Pair } from "./pair.ts";
import {
  BoundedYamlParser,
  withStackOverflowGuard,
  YAML_TEXT_LENGTH_MAX,
} from "./yaml_documents.ts";
import type { MemoryBudget } from "./yaml_memory.ts";

/** A YAML node converted to JSON text. */
interface NodeAsJson {
  readonly json: string;
  /** The members of a mapping. */
  readonly members?: MappingMembers;
}

type MappingMembers = ReadonlyMap<string, { readonly json: string; readonly line: number }>;

/**
 * Reads the pairs of a document. Empty documents may surround it.
 *
 * @throws {BadLine} if it is not a mapping, JSON cannot hold a part of it unchanged, or it would
 * take too much memory
 */
export function readYaml(text: string, budget?: MemoryBudget): readonly Pair[] {
  const yaml = new BoundedYamlParser(text, budget);
  const { json, members } = convertOnlyDocument(yaml);
  if (members === undefined && json !== "null") {
    throw new BadLine(1, "The file does not hold one mapping, whose names are the keys");
  }
  return Array.from(
    members ?? [],
    ([key, { json, line }]) => ({ key, value: new RawValue(json), line }),
  );
}

const SEVERAL_DOCUMENTS_MESSAGE =
  "The file has several YAML documents: give each a file, or store it " +
  "whole as one key by syncing its folder with raftkv sync FOLDER PREFIX";

function convertOnlyDocument(yaml: BoundedYamlParser): NodeAsJson {
  let root: ParsedNode | null = null;
  let warning: BadLine | undefined;
  yaml.forEachDocument((document) => {
    const { contents, warnings: [first] } = document;
    if (first !== undefined) warning ??= yaml.refusalOf(first);
    if (isEmptyDocument(contents)) return;
    if (root !== null) throw new BadLine(yaml.lineOf(document), SEVERAL_DOCUMENTS_MESSAGE);
    root = contents;
  });
  if (warning !== undefined) throw warning;
  return withStackOverflowGuard(() => new YamlToJsonConverter(yaml).convert(root));
}

/** Whether a document has nothing but markers and comments. */
function isEmptyDocument(root: ParsedNode | null): boolean {
  return root === null ||
    (isScalar(root) && root.type === "PLAIN" && root.source === "" && root.tag === undefined);
}

/**
 * The estimated memory for each member that `<<` merges into a mapping, which holds it both in its
 * table and in the parts of its JSON text.
 */
const MERGED_MEMBER_MEMORY_BYTES = 170;

const JSON_COMPATIBLE_TAG_PATTERN =
  /^(?:!|tag:yaml\.org,2002:(?:str|int|float|bool|null|map|seq))$/;
const JSON_NUMBER = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?$/;

/** Converts the nodes of a document in their order, so that each alias finds its anchor. */
class YamlToJsonConverter {
  readonly #yaml: BoundedYamlParser;
  readonly #anchors = new Map<string, NodeAsJson>();
  /**
   * The number of characters that the expansion of aliases may still add. It is limited because
   * nested aliases grow exponentially.
   */
  #aliasCharactersLeft = 4 * YAML_TEXT_LENGTH_MAX;

  constructor(yaml: BoundedYamlParser) {
    this.#yaml = yaml;
  }

  convert(node: ParsedNode | null): NodeAsJson {
    if (node === null) return { json: "null" };
    if (isAlias(node)) {
      const target = this.#anchors.get(node.source) ??
        this.#refuse(node, "The alias has no anchor; put a text that begins with * in quotes");
      this.#aliasCharactersLeft -= target.json.length;
      return this.#aliasCharactersLeft < 0
        ? this.#refuse(node, "The aliases expand to too much data")
        : target;
    }
    if (node.tag !== undefined && !JSON_COMPATIBLE_TAG_PATTERN.test(node.tag)) {
      this.#refuse(node, "JSON has no type for this tag");
    }
    const converted = isScalar(node)
      ? { json: this.#scalar(node) }
      : isMap(node)
      ? this.#mapping(node)
      : { json: `[${this.#join(node.items.map((item) => this.convert(item).json))}]` };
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

  #mapping({ items }: YAMLMap.Parsed): NodeAsJson {
    const own = new Map<string, { json: string; line: number }>();
    const merged: MappingMembers[] = [];
    for (const { key, value } of items) {
      if (!isScalar(key)) {
        this.#refuse(key, "A mapping key is not a scalar; put a template's {{ in quotes");
      }
      const name = key.source;
      if (key.anchor !== undefined) this.convert(key);
      if (name === "<<" && key.type === "PLAIN") {
        const parts = value !== null && "items" in value && !isMap(value) ? value.items : [value];
        for (const part of parts) {
          merged.push(this.convert(part).members ?? this.#refuse(key, "<< needs a mapping"));
        }
      } else if (own.has(name)) this.#refuse(key, `The name ${JSON.stringify(name)} occurs twice`);
      else own.set(name, { json: this.convert(value).json, line: this.#yaml.lineOf(key) });
    }
    for (const members of merged) {
      this.#yaml.budget.take(members.size * MERGED_MEMBER_MEMORY_BYTES);
      for (const [name, member] of members) if (!own.has(name)) own.set(name, member);
    }
    const texts = Array.from(own, ([name, { json }]) => `${JSON.stringify(name)}:${json}`);
    return { json: `{${this.#join(texts)}}`, members: own };
  }

  /**
   * Joins JSON texts with commas, and charges the memory budget: each level of nesting copies the
   * text below it, at up to two bytes per character.
   */
  #join(texts: readonly string[]): string {
    this.#yaml.budget.take(texts.reduce((bytes, text) => bytes + 2 * text.length, 0));
    return texts.join();
  }

  #refuse(node: ParsedNode, reason: string): never {
    throw new BadLine(this.#yaml.lineOf(node), reason);
  }
}

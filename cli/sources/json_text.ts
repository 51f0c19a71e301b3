// Whole texts of JSON: an array of objects, one object over many lines, a response of etcd, or an
// object whose names are the keys.

import { RawValue } from "@raftkv/client";
import { checkJson } from "../parse/json_check.ts";
import { jsonParts, splitConcatenatedJson } from "@raftkv/core/api/json-scanner";
import { ignoredFieldsWarning } from "./ignored_names.ts";
import {
  detectExporter,
  type Exporter,
  type JsonTextsByFieldName,
  pairFromExportedFields,
  parseObjectFields,
} from "./json_pairs.ts";
import { BadLine } from "../failures.ts";
import { LineCounter, type Pair, type PairsWithNotes } from "./pair.ts";

/** The pairs of a JSON text. */
interface JsonPairs extends PairsWithNotes {
  /** `json` if the names of one object are the keys. */
  readonly format: Exporter | "json";
}

interface JsonTextWithLine {
  readonly json: string;
  readonly line: number;
}

/**
 * Reads the pairs in one JSON text, or in several concatenated ones, as `jq` writes them.
 *
 * @param format The format; detected by the fields if not given.
 * @throws {BadLine} if it is not JSON, or does not have the structure of the format
 */
export function readJson(text: string, format?: JsonPairs["format"]): JsonPairs {
  const texts = [...checkedJsonTexts(text)];
  const [first] = texts;
  if (first === undefined) return { format: format ?? "raftkv", pairs: [] };
  if (texts.length === 1 && first.json.startsWith("{")) {
    const fields = parseObjectFields(first.json, first.line);
    if (format === "json" || (format === undefined && hasKeysAsFieldNames(fields))) {
      return { format: "json", pairs: objectMembersAsPairs(first) };
    }
  }
  if (format === "json") {
    const { line } = texts[1] ?? first;
    throw new BadLine(line, "The file does not hold one object, whose names are the keys");
  }
  const items = texts.flatMap(extractPairObjects);
  const writer = format ?? detectExporterOfItems(items, first);
  const pairs = items.map(({ json, line }) =>
    pairFromExportedFields(parseObjectFields(json, line), { writer, line })
  );
  const isPartial = writer === "etcd" && etcdResponseHasMore(texts.at(-1)!);
  const isGuessed = format === undefined && texts.length === 1 && first.json.startsWith("{");
  const ignored = isGuessed ? ignoredFieldsWarningFor(first, writer) : undefined;
  return { format: writer, pairs, warning: isPartial ? PARTIAL_ETCD_EXPORT_WARNING : ignored };
}

function ignoredFieldsWarningFor(
  { json, line }: JsonTextWithLine,
  writer: Exporter,
): string | undefined {
  const fields = parseObjectFields(json, line);
  return ignoredFieldsWarning(fields, isEtcdResponse(fields) ? "etcd-response" : writer);
}

const PARTIAL_ETCD_EXPORT_WARNING =
  "etcd has more keys than this file: run etcdctl get without --limit";

function etcdResponseHasMore({ json }: JsonTextWithLine): boolean {
  return jsonParts(json).some((part) => part.name === "more" && part.json === "true");
}

/**
 * Whether the field names of an object should become the keys. An object with a `key` or `value`
 * field is more likely an exported pair, even if it is malformed.
 */
function hasKeysAsFieldNames(fields: JsonTextsByFieldName): boolean {
  return !["key", "Key", "value"].some((name) => fields.has(name)) && !isEtcdResponse(fields);
}

function isEtcdResponse(fields: JsonTextsByFieldName): boolean {
  return fields.get("header")?.includes('"cluster_id"') === true;
}

function objectMembersAsPairs({ json, line }: JsonTextWithLine): readonly Pair[] {
  const lines = new LineCounter(json);
  return Array.from(jsonParts(json), ({ name, json: value, at }) => ({
    key: name,
    value: new RawValue(value),
    line: line + lines.lineAt(at) - 1,
  }));
}

function detectExporterOfItems(
  [first]: readonly JsonTextWithLine[],
  { json }: JsonTextWithLine,
): Exporter {
  if (first !== undefined) return detectExporter(parseObjectFields(first.json, first.line));
  return json.startsWith("{") ? "etcd" : "raftkv";
}

function* checkedJsonTexts(text: string): Generator<JsonTextWithLine> {
  const lines = new LineCounter(text);
  for (const { json, at } of splitConcatenatedJson(text)) {
    const line = lines.lineAt(at);
    checkJson(json, line);
    yield { json, line };
  }
}

/** Returns the objects of an array or of a response of etcd, otherwise the text itself. */
function extractPairObjects(text: JsonTextWithLine): readonly JsonTextWithLine[] {
  if (text.json.startsWith("[")) return splitJsonArray(text);
  if (!isEtcdResponse(parseObjectFields(text.json, text.line))) return [text];
  // Without results, etcd leaves out the list.
  const list = [...jsonParts(text.json)].find(({ name }) => name === "kvs");
  const lines = new LineCounter(text.json);
  return list === undefined
    ? []
    : splitJsonArray({ json: list.json, line: text.line + lines.lineAt(list.at) - 1 });
}

function splitJsonArray({ json, line }: JsonTextWithLine): readonly JsonTextWithLine[] {
  const lines = new LineCounter(json);
  return Array.from(jsonParts(json), (element) => ({
    json: element.json,
    line: line + lines.lineAt(element.at) - 1,
  }));
}

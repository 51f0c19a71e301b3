// Reads pairs from JSON objects of RaftKV, etcd and Consul.

import { RawValue } from "@raftkv/client";
import { checkJson } from "../parse/json_check.ts";
import { jsonParts } from "@raftkv/core/api/json-scanner";
import { escapeBytes, toBinaryString } from "@raftkv/core/codec";
import { BadLine } from "../failures.ts";
import { type Pair, toTextOrBase64Value } from "./pair.ts";

/** The program that exported a JSON object with a key and a value. */
export type Exporter = "raftkv" | "etcd" | "consul";

/** The JSON texts of an object's members, by their names. */
export type JsonTextsByFieldName = ReadonlyMap<string, string>;

/**
 * Reads the members of a JSON object.
 *
 * @throws {BadLine} if the text is not an object
 */
export function parseObjectFields(json: string, line: number): JsonTextsByFieldName {
  checkJson(json, line);
  if (!json.trimStart().startsWith("{")) {
    throw new BadLine(line, 'The line is not an object of the form {"key": …, "value": …}');
  }
  const fields = new Map<string, string>();
  for (const { name, json: value } of jsonParts(json)) {
    if (fields.has(name) && /^(?:key|value)$/i.test(name)) {
      throw new BadLine(line, `The field "${name}" occurs twice`);
    }
    fields.set(name, value);
  }
  return fields;
}

/**
 * Matches the numeric `flags` field that Consul stores with a key, also as other programs may
 * rewrite it.
 */
const CONSUL_FLAGS_PATTERN = /^(?:"?\d+(?:\.0*)?"?|null)$/;

/**
 * Detects which program exported an object, by its fields. Only Consul writes `flags` next to a key
 * and a base64 value.
 */
export function detectExporter(fields: JsonTextsByFieldName): Exporter {
  const isEtcd = fields.has("create_revision") && fields.has("mod_revision");
  if (isEtcd && decodeJsonBase64OrNull(fields.get("key")) !== null) return "etcd";
  const value = consulField(fields, "value");
  const isConsul = consulField(fields, "key") !== undefined &&
    CONSUL_FLAGS_PATTERN.test(consulField(fields, "flags") ?? "") &&
    (value === "null" || decodeJsonBase64OrNull(value) !== null);
  return isConsul ? "consul" : "raftkv";
}

/**
 * Converts an object into a pair.
 *
 * @throws {BadLine} if it is not an object of this writer
 */
export function pairFromExportedFields(
  fields: JsonTextsByFieldName,
  { writer, line }: { readonly writer: Exporter; readonly line: number },
): Pair {
  switch (writer) {
    case "raftkv":
      return raftkvPairOf(fields, line);
    case "etcd": {
      const key = decodeJsonBase64OrNull(fields.get("key"));
      // etcd omits an empty value.
      const value = decodeJsonBase64OrNull(fields.get("value") ?? '""');
      if (key === null || value === null) {
        throw new BadLine(line, "Expected a base64 key and value of etcd");
      }
      const isLeased = !/^"?0?"?$/.test(fields.get("lease") ?? "");
      return {
        key: escapeBytes(toBinaryString(key)),
        value: toTextOrBase64Value(value),
        line,
        isLeased,
      };
    }
    case "consul": {
      const key = parseJsonStringOrNull(consulField(fields, "key"));
      const value = consulField(fields, "value");
      const bytes = value === "null" ? new Uint8Array() : decodeJsonBase64OrNull(value);
      if (key === null || bytes === null) {
        throw new BadLine(line, "Expected a key and a base64 value of Consul");
      }
      const isLeased = Boolean(parseJsonStringOrNull(consulField(fields, "session")));
      return { key, value: toTextOrBase64Value(bytes), line, isLeased };
    }
  }
}

const FORMAT_JSON_HINT = "if the names are the keys, add --format json";

/** Matches the keys of the holders and waiters of locks and elections. */
const LOCK_OR_ELECTION_KEY_PATTERN = /^raftkv\/(?:locks|elections)\//;

function raftkvPairOf(fields: JsonTextsByFieldName, line: number): Pair {
  const key = parseJsonStringOrNull(fields.get("key"));
  const value = fields.get("value");
  const encoding = fields.get("encoding");
  if (key === null) {
    throw new BadLine(line, `The field "key" is missing or not a string; ${FORMAT_JSON_HINT}`);
  }
  if (value === undefined) {
    throw new BadLine(line, `The field "value" is missing; ${FORMAT_JSON_HINT}`);
  }
  if (encoding !== undefined && encoding !== '"base64"') {
    throw new BadLine(line, `The field "encoding" is not "base64"; ${FORMAT_JSON_HINT}`);
  }
  if (encoding !== undefined && decodeJsonBase64OrNull(value) === null) {
    throw new BadLine(line, `The field "value" is not valid base64; ${FORMAT_JSON_HINT}`);
  }
  const isLeased = fields.has("lease") || LOCK_OR_ELECTION_KEY_PATTERN.test(key);
  return { key, value: new RawValue(value, encoding && "base64"), line, isLeased };
}

/**
 * Returns a field of Consul: its command writes lower-case names, its HTTP interface upper-case
 * ones.
 */
function consulField(fields: JsonTextsByFieldName, name: string): string | undefined {
  return fields.get(name) ?? fields.get(name.charAt(0).toUpperCase() + name.slice(1));
}

function parseJsonStringOrNull(json: string | undefined): string | null {
  return json?.startsWith('"') === true ? JSON.parse(json) : null;
}

/** Returns the bytes of a base64 string; null for any other JSON. */
function decodeJsonBase64OrNull(json: string | undefined): Uint8Array | null {
  const text = parseJsonStringOrNull(json);
  try {
    return text === null ? null : Uint8Array.fromBase64(text, { lastChunkHandling: "strict" });
  } catch {
    return null;
  }
}

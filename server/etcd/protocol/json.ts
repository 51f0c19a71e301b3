// Reads and writes etcd's messages as the JSON of its gateway: bytes in base64, integers of 64 bits as
// strings, and no field that has its default.

import { IncrementalJsonParser } from "../../json/json_input.ts";
import { ExactNumber } from "../../json/raw_json.ts";
import {
  CHUNK_BYTES,
  encodedSizeUpToCutoff,
  type Field,
  fieldValuePages,
  type Message,
  type MessageType,
  shouldEncodeField,
  toNumberIfSafe,
} from "./message_type.ts";
import { PagedList } from "./paged_list.ts";
import { GrpcError, STATUS } from "./status.ts";
import type { Scheduler } from "../../scheduler.ts";

/**
 * Parses a message. It may have etcd's names or their camel case, and names or numbers for enumerations.
 * Unknown fields are ignored.
 *
 * @throws {ApiError} if the text is no JSON, or has too many parts
 * @throws {GrpcError} if a value is not of its field's type
 */
export async function parseMessageFromJsonText(
  type: MessageType,
  text: string,
  scheduler: Scheduler,
): Promise<Message> {
  const input = new IncrementalJsonParser(text.trim() === "" ? "{}" : text);
  while (!input.readSlice()) await scheduler.pause();
  input.checkComplete(input.result, ["too_many_operations"]);
  return messageFromJson(type, input.result) ?? throwInvalidArgument("The body is not an object");
}

function messageFromJson(type: MessageType, json: unknown): Message | undefined {
  if (json === null || Object.getPrototypeOf(json) !== Object.prototype) return undefined;
  const message = { ...type.defaults };
  let member: Field | null = null;
  for (const [name, value] of Object.entries(json as object)) {
    const field = type.byJsonName.get(name);
    if (field === undefined || value === null) continue;
    if (field.isInOneof && member !== null) {
      throwInvalidArgument(`The field ${name} excludes ${member.jsonName}`);
    }
    if (field.isInOneof) member = field;
    const invalid = () => throwInvalidArgument(`The field ${name} has an invalid value`);
    message[field.name] = !field.isList
      ? fieldValueFromJson(field, value) ?? invalid()
      : Array.isArray(value)
      ? value.map((item) => fieldValueFromJson(field, item) ?? invalid())
      : invalid();
  }
  return message;
}

/** Returns the value of a field, or undefined if it is of another type. */
function fieldValueFromJson(field: Field, json: unknown): unknown {
  switch (field.kind) {
    case "message":
      return messageFromJson(field.type!, json);
    case "bytes":
      return typeof json === "string" ? bytesOfBase64(json) : undefined;
    case "string":
      return typeof json === "string" ? json : undefined;
    case "bool":
      return typeof json === "boolean" ? json : undefined;
    case "enum": {
      const named = field.valueNames.indexOf(json as string);
      return named >= 0
        ? named
        : typeof json === "number" && json === (json | 0)
        ? json
        : undefined;
    }
    default: {
      const digits = json instanceof ExactNumber ? json.source : json;
      if (typeof digits === "object" || !/^-?\d{1,20}$/.test(`${digits}`)) return undefined;
      const integer = BigInt(`${digits}`);
      const wrapped = field.kind === "int64"
        ? BigInt.asIntN(64, integer)
        : BigInt.asUintN(64, integer);
      return wrapped === integer ? toNumberIfSafe(integer) : undefined;
    }
  }
}

/** Decodes base64 or base64url, with or without padding; undefined if the text is invalid. */
function bytesOfBase64(text: string): Uint8Array | undefined {
  try {
    return Uint8Array.fromBase64(text, { alphabet: /[_-]/.test(text) ? "base64url" : "base64" });
  } catch {
    return undefined;
  }
}

function throwInvalidArgument(reason: string): never {
  throw new GrpcError(STATUS.invalidArgument, reason);
}

/**
 * Yields the JSON of a message: a small one as one string, and a large one in chunks that each take
 * little time to write. A chunk may be empty.
 */
export function* jsonChunks(type: MessageType, message: Message): Generator<string> {
  let chunk = "";
  for (const part of jsonTextParts(type, message)) {
    if (part !== null && (chunk += part).length < CHUNK_BYTES) continue;
    yield chunk;
    chunk = "";
  }
  if (chunk !== "") yield chunk;
}

/** Yields the parts of a message, and null after each page of a paged list. */
function* jsonTextParts(type: MessageType, message: Message): Generator<string | null> {
  if (encodedSizeUpToCutoff(type, message) <= CHUNK_BYTES) {
    return yield JSON.stringify(messageToJsonObject(type, message));
  }
  yield "{";
  let comma = "";
  for (const field of type.fields) {
    const value = message[field.name];
    if (!shouldEncodeField(field, value)) continue;
    let isBegun = false;
    for (const page of fieldValuePages(field, value)) {
      for (const item of page) {
        yield isBegun ? "," : `${comma}"${field.jsonName}":${field.isList ? "[" : ""}`;
        isBegun = true;
        comma = ",";
        if (field.type !== null) yield* jsonTextParts(field.type, item as Message);
        else if (item instanceof Uint8Array) yield* base64Parts(item);
        else yield JSON.stringify(fieldValueToJson(field, item));
      }
      if (value instanceof PagedList) yield null;
    }
    if (isBegun && field.isList) yield "]";
  }
  yield "}";
}

function* base64Parts(bytes: Uint8Array): Generator<string> {
  // A multiple of three bytes needs no padding.
  const partBytes = CHUNK_BYTES / 4 * 3;
  yield '"';
  for (let at = 0; at < bytes.length; at += partBytes) {
    yield bytes.subarray(at, at + partBytes).toBase64();
  }
  yield '"';
}

function messageToJsonObject(type: MessageType, message: Message): object {
  const json: Message = {};
  for (const field of type.fields) {
    const value = message[field.name];
    if (!shouldEncodeField(field, value)) continue;
    json[field.jsonName] = field.isList
      ? (value as readonly unknown[]).map((item) => fieldValueToJson(field, item))
      : fieldValueToJson(field, value);
  }
  return json;
}

function fieldValueToJson(field: Field, value: unknown): unknown {
  switch (field.kind) {
    case "message":
      return messageToJsonObject(field.type!, value as Message);
    case "bytes":
      return typeof value === "string" ? btoa(value) : (value as Uint8Array).toBase64();
    case "enum":
      return field.valueNames[value as number] ?? value;
    case "int64":
    case "uint64":
      return `${value}`;
    default:
      return value;
  }
}

// Converts the commands of a program's state machine into JSON.

import { isLostInJson, typeNameOf } from "@raftkv/core/api";
import { decodeMachineEntry } from "@raftkv/core/machine";
import { mayHavePrivateFields } from "./private_members.ts";
import { parseJsonOrThrow } from "./results.ts";

const encoder = new TextEncoder();

/**
 * Returns the JSON of a command.
 *
 * @throws {TypeError} if JSON cannot express the command, or would change a part of it, such as
 *   `NaN`, a `Set` or bytes
 */
export function encodeCommand(command: unknown): Uint8Array {
  const text = JSON.stringify(command);
  if (text === undefined) {
    throw new TypeError(`Cannot encode a command: JSON has no value of the type ${typeof command}`);
  }
  // A replacer is slow, so use it only if the text shows what such a part would become.
  if (/null|\{\}|\{"0":|"Buffer"/.test(text)) JSON.stringify(command, refuseIfChanged);
  return encoder.encode(text);
}

/** A replacer for `JSON.stringify` that throws for a part that `apply` would not get as it is. */
function refuseIfChanged(this: Record<string, unknown>, name: string, part: unknown): unknown {
  const refusal = (change: string, advice: string) => {
    const place = name === "" ? "" : ` at ${JSON.stringify(name)}`;
    return new TypeError(`Cannot encode a command: JSON ${change}${place}. Use ${advice}`);
  };
  // For a `Buffer`, `part` is the result of its `toJSON`.
  if (ArrayBuffer.isView(this[name])) throw refusal("cannot represent bytes", "base64 text");
  if (typeof part === "number" && isLostInJson(part)) {
    throw refusal(`cannot represent ${part}`, "null or a string");
  }
  const type = isLostInJson(part) ? typeNameOf(part) : emptiedTypeOf(part);
  if (type === null) return part;
  throw refusal(`would empty the ${type}`, "an array or a plain object");
}

/**
 * Returns the type of an object that would become `{}` and lose its content, such as an Error or an
 * object with only private fields; null for any other value.
 */
function emptiedTypeOf(part: unknown): string | null {
  if (typeof part !== "object" || part === null || Object.keys(part).length > 0) return null;
  if ("length" in part || JSON.stringify(part) !== "{}") return null;
  const type = mayHavePrivateFields(part) ? part.constructor.name : typeNameOf(part);
  return type === "Object" ? null : type;
}

/** Whether the machine of a program may have written this payload to the log. */
export function isEntryOfProgram(payload: Uint8Array): boolean {
  const entry = decodeMachineEntry(payload);
  // Old logs hold the command `undefined` as no bytes.
  if (entry.kind === "set_version" || entry.json.length === 0) return true;
  try {
    parseJsonOrThrow(entry.json);
    return true;
  } catch {
    return false;
  }
}

// Converts the commands of a program's state machine into JSON.

import { decodeMachineEntry } from "@raftkv/core/machine";
import { mayHavePrivateFields } from "./private_members.ts";
import { parseJsonOrThrow } from "./results.ts";

const encoder = new TextEncoder();

/**
 * Returns the JSON of a command.
 *
 * @throws {TypeError} if JSON cannot express the command, or would turn a part of it, such as a
 *   `Set`, into `{}`
 */
export function encodeCommand(command: unknown): Uint8Array {
  const text = JSON.stringify(command);
  if (text === undefined) {
    throw new TypeError(`Cannot encode a command: JSON has no value of the type ${typeof command}`);
  }
  // A replacer is slow, so use it only if the text shows an empty object.
  if (text.includes("{}")) JSON.stringify(command, refuseIfSerializedEmpty);
  return encoder.encode(text);
}

/**
 * A replacer for `JSON.stringify` that throws for an object that would become `{}` and lose its
 * content, such as a Set, an Error or an object with only private fields.
 */
function refuseIfSerializedEmpty(name: string, part: unknown): unknown {
  if (typeof part !== "object" || part === null || Object.keys(part).length > 0) return part;
  if ("length" in part || JSON.stringify(part) !== "{}") return part;
  const type = mayHavePrivateFields(part)
    ? part.constructor.name
    : Object.prototype.toString.call(part).slice("[object ".length, -1);
  if (type === "Object") return part;
  const place = name === "" ? "" : ` at ${JSON.stringify(name)}`;
  throw new TypeError(
    `Cannot encode a command: JSON would empty the ${type}${place}. Use an array or a plain object`,
  );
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

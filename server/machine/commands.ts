// Converts the commands of a program's state machine into JSON.

import { checkJsonValue } from "@raftkv/core/api";
import { decodeMachineEntry } from "@raftkv/core/machine";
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
  checkJsonValue(command, "Cannot encode a command");
  return encoder.encode(text);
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

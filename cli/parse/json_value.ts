// The argument VALUE under `--value-json`.

import { rawJson, type RawValue } from "@raftkv/client";
import { reasonOf, UsageError } from "../failures.ts";

/**
 * Parses a value, and keeps all its digits.
 *
 * @throws {UsageError} if it is not JSON
 */
export function parseJsonValue(text: string): RawValue {
  try {
    return rawJson(text);
  } catch {
    const hint = text.includes('"') ? "" : "; a shell may have removed its double quotes";
    throw new UsageError(`Cannot read VALUE: It is not JSON, which --value-json requires${hint}`);
  }
}

/** Parses the value in a file like {@linkcode parseJsonValue}. An error names its line and cause. */
export async function parseJsonValueFromFileText(text: string): Promise<RawValue> {
  const { checkJson } = await import("./json_check.ts");
  try {
    checkJson(text);
  } catch (error) {
    throw new UsageError(`Cannot read VALUE for --value-json: ${reasonOf(error)}`);
  }
  return parseJsonValue(text);
}

// The argument VALUE under `--value-json`.

import { rawJson, type RawValue } from "@raftkv/client";
import { UsageError } from "../failures.ts";

/**
 * Parses a value, and keeps all its digits.
 *
 * @throws {UsageError} if it is not JSON
 */
export function parseJsonValue(text: string): RawValue {
  try {
    return rawJson(text);
  } catch {
    throw new UsageError("Cannot read VALUE: It is not JSON, which --value-json requires");
  }
}

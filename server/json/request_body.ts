// Decodes the body of a request.

import { ApiError } from "@raftkv/core/api";

/**
 * Decodes UTF-8.
 *
 * @throws {ApiError} `invalid_json` if it is none
 */
export function textOfBody(bytes: Uint8Array): string {
  // The strict decoder takes twice as long, and only a replacement character can hide a fault.
  const text = lenient.decode(bytes);
  if (!text.includes("\ufffd")) return text;
  try {
    return strict.decode(bytes);
  } catch {
    throw new ApiError("invalid_json", "The body is not UTF-8.");
  }
}

const lenient = new TextDecoder();
const strict = new TextDecoder("utf-8", { fatal: true });

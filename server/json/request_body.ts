// Decodes the body of a request.

import { ApiError } from "@raftkv/core/api";

/**
 * Decodes the body of a request as UTF-8.
 *
 * @throws {ApiError} `invalid_json` if it is not valid UTF-8
 */
export function textOfBody(bytes: Uint8Array): string {
  // The strict decoder takes twice as long. It is needed only if the text has a replacement
  // character, which may stand for invalid bytes.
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

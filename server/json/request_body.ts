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
  const text = lenientDecoder.decode(bytes);
  if (!text.includes("\ufffd")) return text;
  try {
    return strictDecoder.decode(bytes);
  } catch {
    throw new ApiError("invalid_json", "The body is not UTF-8.");
  }
}

const lenientDecoder = new TextDecoder();
const strictDecoder = new TextDecoder("utf-8", { fatal: true });

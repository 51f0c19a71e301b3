// The advice for a program that opens a data directory which is already open.

import { DirectoryInUseError } from "@raftkv/server";
import { appendToMessage } from "./error_messages.ts";

/** The advice that is added to the error when a key-value store's directory is already open. */
export const DIRECTORY_IN_USE_ADVICE =
  "Let one owner open it with `listen`, and let the others connect to it";

/**
 * Returns an error handler that rethrows its error, after adding `advice` to the message of a
 * `DirectoryInUseError`.
 */
export function rethrowerWithInUseAdvice(advice: string): (error: unknown) => never {
  return (error) => {
    if (error instanceof DirectoryInUseError && !error.message.endsWith(ONE_OWNER_DOCS_HINT)) {
      appendToMessage(error, `. ${advice}: ${ONE_OWNER_DOCS_HINT}`);
    }
    throw error;
  };
}

const ONE_OWNER_DOCS_HINT = "see docs/guides/embedding.md#one-owner-for-each-directory";

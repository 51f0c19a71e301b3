/**
 * The text of a thrown value.
 *
 * @module
 */

/** Returns the message of an error, or the text of another thrown value. */
export function errorMessageOf(thrown: unknown): string {
  return thrown instanceof Error ? thrown.message : String(thrown);
}

// Parses query parameters. An unknown or repeated one is refused: to ignore a misspelt
// `?consistency=` would give a wrong response.

import { ApiError } from "@raftkv/core/api";
import { quoteTruncated } from "../operations/operation.ts";

/**
 * Parses a query and calls back for each decoded parameter.
 *
 * @param known `has` tells whether the route has a parameter. `names` lists all, for the error message.
 * @throws {ApiError} `invalid_argument`
 */
export function parseQuery(
  raw: string,
  known: { readonly has: (name: string) => boolean; readonly names: () => readonly string[] },
  onParameter: (name: string, value: string) => void,
): void {
  if (raw === "") return;
  const seen = new Set<string>();
  for (const pair of raw.split("&")) {
    if (pair === "") continue;
    const equals = pair.indexOf("=");
    const name = decodeQueryComponent(equals < 0 ? pair : pair.slice(0, equals));
    if (!known.has(name)) {
      const names = known.names().join(", ") || "none";
      throw invalidArgumentError(
        `Query parameters here are ${names}, not ${quoteTruncated(name)}.`,
      );
    }
    if (seen.has(name)) throw invalidArgumentError(`The query parameter ${name} appears twice.`);
    seen.add(name);
    onParameter(name, equals < 0 ? "" : decodeQueryComponent(pair.slice(equals + 1)));
  }
}

/** Decodes a part of a query, where a `+` is a space. */
function decodeQueryComponent(text: string): string {
  try {
    return decodeURIComponent(text.replaceAll("+", " "));
  } catch {
    throw invalidArgumentError("The query is not percent-encoded UTF-8.");
  }
}

function invalidArgumentError(message: string): ApiError {
  return new ApiError("invalid_argument", message);
}

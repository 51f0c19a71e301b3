// Splits the URL of a request as the client sent it. URL parsers resolve `..` and may decode twice.
// Here a key is decoded once, so that different keys never become the same.

import { ApiError } from "@raftkv/core/api";

/** Path and query of a request, both still percent-encoded. */
export interface RequestTarget {
  /** Begins with a slash. */
  readonly path: string;
  /** The part after the question mark; empty if there is none. */
  readonly query: string;
}

/** The paths under which each key is a resource. */
const KEY_PATH_PREFIXES = ["/kv/", "/v1/kv/"];

/** Splits an absolute URL or a path. */
export function parseRequestTarget(url: string): RequestTarget {
  const scheme = url.startsWith("/") ? -1 : url.indexOf("://");
  const start = scheme < 0 ? 0 : authorityEnd(url, scheme + 3);
  const mark = url.indexOf("?", start);
  const path = mark < 0 ? url.slice(start) : url.slice(start, mark);
  return { path: path === "" ? "/" : path, query: mark < 0 ? "" : url.slice(mark + 1) };
}

/**
 * Returns the failure of an ambiguous path, or null. Most clients and URL parsers resolve a segment
 * `.` or `..`, encoded or not, and turn a backslash into a slash. Such a path would name one key
 * for the node and another for them.
 */
export function ambiguousPathFailure(path: string): ApiError | null {
  const reason = DOT_SEGMENT_PATTERN.test(path)
    ? "A path segment must not be . or ..; write the slashes of a key as %2F."
    : INVALID_PATH_CHARACTER_PATTERN.test(path)
    ? "A path must be visible ASCII without # and \\; write other characters percent-encoded."
    : null;
  if (reason === null) return null;
  return KEY_PATH_PREFIXES.some((prefix) => path.startsWith(prefix))
    ? new ApiError("invalid_key", reason)
    : new ApiError("route_not_found", reason);
}

/** Returns the start of the path: the authority ends at the first slash or question mark. */
function authorityEnd(url: string, from: number): number {
  const slash = url.indexOf("/", from);
  const mark = url.indexOf("?", from);
  if (slash < 0) return mark < 0 ? url.length : mark;
  return mark < 0 || slash < mark ? slash : mark;
}

const DOT_SEGMENT_PATTERN = /\/(?:\.|%2e){1,2}(?:\/|$)/i;
const INVALID_PATH_CHARACTER_PATTERN = /[^!-~]|[#\\]/;

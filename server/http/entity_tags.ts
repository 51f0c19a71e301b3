// Evaluates the conditions of a `GET` (RFC 9110, section 13.1) in linear time.
//
// `ifMatch` and `ifNoneMatch` of `@std/http` take quadratic time for a header with many spaces.

import type { ApiContext } from "./context.ts";

/** Whether a request has an `If-Match` that this strong entity tag does not satisfy. */
export function failsIfMatch(c: ApiContext, etag: string): boolean {
  const condition = c.req.header("if-match");
  return condition !== undefined && !conditionMatchesOneOf(condition, [etag]);
}

/** Whether `If-None-Match` says that the client has the content with this entity tag. */
export function matchesIfNoneMatch(c: ApiContext, etag: string): boolean {
  const condition = c.req.header("if-none-match");
  if (condition === undefined) return false;
  return conditionMatchesOneOf(condition, [
    etag,
    etag.startsWith("W/") ? etag.slice(2) : `W/${etag}`,
  ]);
}

function conditionMatchesOneOf(condition: string, tags: readonly string[]): boolean {
  return condition === "*" || condition.split(",").some((tag) => tags.includes(tag.trim()));
}

// The JSON of roles, tokens and authors.

import type { AuthorJson, RoleJson, TokenJson } from "@raftkv/core/api";
import { type Author, type AuthRole, type AuthToken, commonNameOf } from "@raftkv/core/kv";
import { keyText } from "./kv_json.ts";

export function roleJson({ name, read, write, rights }: AuthRole): RoleJson {
  return { name, read: read.map(keyText), write: write.map(keyText), rights };
}

/** Returns the JSON of a token, without its hash. */
export function tokenJson({ name, hash, roles, expiresMs }: AuthToken): TokenJson {
  const commonName = commonNameOf(hash);
  const expires = expiresMs === 0 ? null : new Date(expiresMs).toISOString();
  return { name, roles, expires, ...commonName === null ? {} : { commonName } };
}

/**
 * Returns the JSON for the author of a change: its time, and the caller's token name, address and
 * request id.
 */
export function authorJson({ timeMs, token, address, requestId }: Author): AuthorJson {
  return { time: new Date(timeMs).toISOString(), token, address, requestId };
}

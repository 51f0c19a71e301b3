// Makes and hashes tokens.

import { createHash, createHmac } from "node:crypto";
import type { Host } from "../host/host.ts";

/** Begins the tokens that a cluster makes, so that scanners of secrets can find them. */
export const TOKEN_PREFIX = "rkv_";

/** Returns a token of 256 random bits. */
export function newToken({ randomBytes }: Host): string {
  return TOKEN_PREFIX + randomBytes(32).toBase64({ alphabet: "base64url", omitPadding: true });
}

/** Returns the hash by which a token is stored. A random token needs no salt and no slow hash. */
export function hashOf(token: string): string {
  return createHash("sha256").update(token).digest("base64url");
}

/** Returns the token with which a node asks others over HTTP. It does not reveal the secret. */
export function memberTokenOf(secret = ""): string {
  return `member_${createHmac("sha256", secret).update("raftkv member token").digest("base64url")}`;
}

/** Returns the token in an Authorization header (RFC 6750), or undefined. */
export function bearerIn(header: string | undefined): string | undefined {
  return header === undefined ? undefined : /^bearer +(\S+)$/i.exec(header)?.[1];
}

/** Returns an id that is fit for logs, or an empty one. */
export function requestIdOf(given: unknown): string {
  return typeof given === "string" && /^[!-~]{1,128}$/.test(given) ? given : "";
}

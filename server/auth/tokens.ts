// Makes and hashes tokens.

import { isRequestId } from "@raftkv/core/api";
import { createHash, createHmac } from "node:crypto";
import type { Host } from "../host/host.ts";

/**
 * The prefix of the access tokens that a cluster generates, so that secret scanners can recognize
 * them.
 */
export const TOKEN_PREFIX = "rkv_";

/** Returns a token of 256 random bits. */
export function newToken({ randomBytes }: Host): string {
  return TOKEN_PREFIX + randomBytes(32).toBase64({ alphabet: "base64url", omitPadding: true });
}

/** Returns the hash by which a token is stored. A random token needs no salt and no slow hash. */
export function hashToken(token: string): string {
  return createHash("sha256").update(token).digest("base64url");
}

/**
 * Derives the bearer token for HTTP requests between members from the cluster secret, which the
 * token does not reveal.
 */
export function deriveMemberToken(secret = ""): string {
  return `member_${createHmac("sha256", secret).update("raftkv member token").digest("base64url")}`;
}

/** The hash of the member token that nodes without a secret send. Anybody can compute it. */
export const SECRETLESS_MEMBER_HASH: string = hashToken(deriveMemberToken());

/** Returns the token in an Authorization header (RFC 6750), or undefined. */
export function parseBearerToken(header: string | undefined): string | undefined {
  return header === undefined ? undefined : /^bearer +(\S+)$/i.exec(header)?.[1];
}

/**
 * Returns a client's request id if it is safe to log (1 to 128 visible ASCII characters); otherwise
 * "".
 */
export function requestIdIfSafeToLog(given: unknown): string {
  return isRequestId(given) ? given : "";
}

// Checks the header fields of an HTTP/2 request (RFC 9113, sections 8.2 and 8.3).

import { ApiError } from "@raftkv/core/api";
import { bodyBytesMaxOf } from "../message.ts";
import type { DecodedHeaderField } from "./hpack.ts";
import { isAuthority, malformedRequestError } from "../http1/headers.ts";

/**
 * The parsed headers of an HTTP/2 request. `failure` is set if they break a rule for which HTTP/1.1
 * would refuse the request too.
 */
export interface RequestHead {
  readonly headers: ReadonlyMap<string, string>;
  readonly failure: ApiError | null;
  /** The size of the names and values. */
  readonly sizeBytes: number;
}

/**
 * Request headers up to this size count as ordinary, and may be kept for as long as their
 * connection lasts.
 */
export const FREELY_KEPT_HEAD_BYTES_MAX = 4_096;

/** Validates the header fields of a request, and returns them by name; null if HTTP/2 forbids them. */
export function parseRequestHead(
  fields: readonly DecodedHeaderField[],
  sizeBytesMax: number,
): RequestHead | null {
  const headers = new Map<string, string>();
  let sizeBytes = 0;
  let isPastPseudo = false;
  for (const { name, value, isValid } of fields) {
    sizeBytes += name.length + value.length;
    if (sizeBytes > sizeBytesMax) {
      return { headers, sizeBytes, failure: new ApiError("headers_too_large") };
    }
    const before = headers.get(name);
    const isPseudo = name.startsWith(":");
    const isAllowed = isPseudo
      ? !isPastPseudo && before === undefined && PSEUDO_HEADERS.has(name)
      : !CONNECTION_SPECIFIC_HEADERS.has(name) && (name !== "te" || value === "trailers");
    if (!isValid || !isAllowed) return null;
    isPastPseudo ||= !isPseudo;
    headers.set(name, before === undefined ? value : `${before}, ${value}`);
  }
  const isWhole = headers.has(":method") && headers.has(":scheme") &&
    /^[/*][^ \t]*$/.test(headers.get(":path") ?? "");
  const length = headers.get("content-length") ?? "0";
  if (!isWhole || !/^\d+$/.test(length)) return null;
  const host = headers.get(":authority") ?? headers.get("host");
  if (host !== undefined) headers.set("host", host);
  return { headers, sizeBytes, failure: headFailureOf(headers, Number(length)) };
}

function headFailureOf(headers: RequestHead["headers"], bodyBytes: number): ApiError | null {
  if (bodyBytes > bodyBytesMaxOf(headers.get(":path")!)) return new ApiError("body_too_large");
  const host = headers.get("host");
  if (host === undefined) return malformedRequestError("The Host header is missing.");
  return isAuthority(host)
    ? null
    : malformedRequestError("The Host header is not a host and port.");
}

const PSEUDO_HEADERS: ReadonlySet<string> = new Set([":method", ":scheme", ":authority", ":path"]);
const CONNECTION_SPECIFIC_HEADERS: ReadonlySet<string> = new Set([
  "connection",
  "keep-alive",
  "proxy-connection",
  "transfer-encoding",
  "upgrade",
]);

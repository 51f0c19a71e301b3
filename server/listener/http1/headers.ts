// Parses the header fields of an HTTP/1.1 request. Whatever two servers could read in two ways is refused:
// a proxy in front of the node must not see other requests than the node does.

import { ApiError } from "@raftkv/core/api";

/** The header fields of a request, and what they say about its body and its connection. */
export interface ParsedHeaders {
  /** The header values by lower-case name. The values of a repeated header are joined by commas. */
  readonly headers: ReadonlyMap<string, string>;
  /** The length of the body; null if it comes in chunks. */
  readonly bodyBytes: number | null;
  /** Whether the client waits for `100 Continue` before it sends the body. */
  readonly expectsContinue: boolean;
  /** Whether the client asks for a WebSocket. Offers of other protocols may be ignored (RFC 9110, section 7.8). */
  readonly isUpgrade: boolean;
  /** Whether the client wants to keep the connection; null if it does not say. */
  readonly keepsAlive: boolean | null;
}

/**
 * Parses the lines after the request line, each with its line end.
 *
 * @throws {ApiError} if a proxy could read them differently
 */
export function parseHeaders(lines: string): ParsedHeaders {
  const headers = new Map<string, string>();
  for (let at = 0; at < lines.length;) {
    HEADER_LINE_PATTERN.lastIndex = at;
    const [line, name = "", value = ""] = HEADER_LINE_PATTERN.exec(lines) ?? [];
    if (line === undefined) throw malformedRequestError(describeMalformedLine(lines, at));
    at += line.length;
    const key = name.toLowerCase();
    const before = headers.get(key);
    if (before !== undefined && UNREPEATABLE_HEADERS.has(key)) {
      throw malformedRequestError(`${name} appears twice.`);
    }
    headers.set(
      key,
      before === undefined ? trimSpacesAndTabs(value) : `${before}, ${trimSpacesAndTabs(value)}`,
    );
  }
  const host = headers.get("host");
  if (host !== undefined && !isAuthority(host)) {
    throw malformedRequestError("The Host header is not a host and port.");
  }
  const connection = splitHeaderList(headers.get("connection"));
  const upgrade = splitHeaderList(headers.get("upgrade"));
  return {
    headers,
    bodyBytes: declaredBodyLength(headers),
    expectsContinue: headers.get("expect")?.toLowerCase() === "100-continue",
    isUpgrade: connection.includes("upgrade") && upgrade.includes("websocket"),
    keepsAlive: connection.includes("close")
      ? false
      : connection.includes("keep-alive")
      ? true
      : null,
  };
}

/**
 * Whether a text is a valid URL authority: a host, which may be empty, and an optional port (RFC
 * 3986, section 3.2).
 */
export function isAuthority(text: string): boolean {
  return /^(?:[\w.~-]*|\[[\w.:~%-]+\])(?::\d*)?$/.test(text);
}

/** Returns the `invalid_argument` error for a request that is not valid HTTP. */
export function malformedRequestError(reason: string): ApiError {
  return new ApiError("invalid_argument", reason);
}

/** Returns the items of a header that is a list, in lower case. */
function splitHeaderList(header: string | undefined): readonly string[] {
  return (header ?? "").toLowerCase().split(",").map(trimSpacesAndTabs);
}

/** Returns the length of the body (RFC 9112, section 6.3); null if it comes in chunks. */
function declaredBodyLength(headers: ReadonlyMap<string, string>): number | null {
  const length = headers.get("content-length");
  const coding = headers.get("transfer-encoding");
  if (coding === undefined) {
    if (length === undefined) return 0;
    if (!/^\d+$/.test(length)) throw malformedRequestError("Content-Length is not a whole number.");
    return Number(length);
  }
  if (length !== undefined) {
    throw malformedRequestError("Content-Length and Transfer-Encoding cannot be combined.");
  }
  const codings = splitHeaderList(coding);
  if (codings.at(-1) !== "chunked") {
    throw malformedRequestError("Transfer-Encoding does not end with chunked.");
  }
  if (codings.length > 1) throw new ApiError("unsupported_encoding");
  return null;
}

/** Returns the error message for the malformed header line that begins at `at`. */
function describeMalformedLine(lines: string, at: number): string {
  const end = lines.indexOf("\n", at);
  const line = lines.slice(at, end < 0 ? lines.length : end);
  if (/^[ \t]/.test(line)) return "A header is continued on a second line.";
  if (/^[^:]*[ \t]:/.test(line)) return "A space comes before the colon of a header.";
  if (!line.endsWith("\r")) return "A line ends without a carriage return.";
  return "A header is not NAME: VALUE.";
}

/** Removes spaces and tabs at both ends. `String.prototype.trim` would also remove other characters. */
function trimSpacesAndTabs(value: string): string {
  let start = 0;
  let end = value.length;
  while (start < end && isBlank(value.charCodeAt(start))) start++;
  while (end > start && isBlank(value.charCodeAt(end - 1))) end--;
  return value.slice(start, end);
}

function isBlank(code: number): boolean {
  return code === 0x20 || code === 0x09;
}

/**
 * Matches one header line. The name is a token (RFC 9110, section 5.6.2), and the value has no
 * control character but the tab.
 */
const HEADER_LINE_PATTERN = /([\w!#$%&'*+.^`|~-]+):([\t\x20-\x7e\x80-\xff]*)\r\n/y;

/** The headers that must not be repeated, because servers disagree on how to read duplicates. */
const UNREPEATABLE_HEADERS: ReadonlySet<string> = new Set([
  "host",
  "content-length",
  "transfer-encoding",
]);

// Parses the requests of one HTTP/1.1 connection (RFC 9112).

import { ApiError } from "@raftkv/core/api";
import { bodyBytesMaxOf, type HttpRequest } from "../message.ts";
import { ambiguousPathFailure, parseRequestTarget } from "../request_target.ts";
import { BODY_READ_BYTES, Http1BodyCollector } from "./body.ts";
import { isAuthority, malformedRequestError, type ParsedHeaders, parseHeaders } from "./headers.ts";
import { Http1InputBuffer } from "./input.ts";

/** A parsed HTTP/1.1 request, with the properties that decide how its response is sent. */
export interface Http1Request extends HttpRequest {
  /** The request body. The connection replaces it with an empty array after the response. */
  body: Uint8Array;
  /** Whether the response is sent without its body. */
  readonly isHead: boolean;
  /** Whether the client understands a response in chunks; one of HTTP/1.0 does not. */
  readonly takesChunks: boolean;
  /** Whether the connection may serve another request after this one. */
  readonly keepsAlive: boolean;
  /** The protocol that the client wants to speak from now on. */
  readonly protocol: "http/1.1" | "websocket" | "h2";
}

/** A request whose body may still be arriving. */
type MutableRequestHead = { -readonly [Field in keyof Http1Request]: Http1Request[Field] };

/** Splits the bytes of a connection into requests. */
export class Http1Parser {
  readonly #headerBytesMax: number;
  readonly #input = new Http1InputBuffer();
  #head: MutableRequestHead | null = null;
  /** The part of the body that has arrived, if it did not arrive with the head. */
  #body: Http1BodyCollector | null = null;
  /**
   * Whether `space` last returned the body's buffer instead of the input buffer. It must be
   * remembered, since a body may begin while a read into the input buffer is pending.
   */
  #readsIntoBody = false;
  #expectsContinue = false;
  /**
   * The header lines of the last request; null before the first. Most clients repeat them, so their
   * parsed form is reused.
   */
  #lines: string | null = null;
  #fields = parseHeaders("");

  constructor({ headerBytesMax }: { readonly headerBytesMax: number }) {
    this.#headerBytesMax = headerBytesMax;
  }

  /** Which part of an incomplete request is being received; null between two requests. */
  get arriving(): "head" | "body" | null {
    if (this.#head !== null) return "body";
    return this.#input.sizeBytes === 0 ? null : "head";
  }

  /** The approximate size of what has arrived of the incomplete request. */
  get heldBytes(): number {
    const headBytes = this.#head === null ? 0 : this.#lines!.length + this.#head.query.length;
    return headBytes + this.#input.sizeBytes + (this.#body?.sizeBytes ?? 0);
  }

  /** Whether the client waits for `100 Continue` before it sends the body; true once for each request. */
  takeExpectation(): boolean {
    const isWaiting = this.#head !== null && this.#expectsContinue;
    this.#expectsContinue = false;
    return isWaiting;
  }

  /**
   * Returns the buffer for the next socket read. That read may overwrite the bodies of earlier
   * requests.
   */
  space(): Uint8Array {
    const inBody = this.#body?.space() ?? null;
    this.#readsIntoBody = inBody !== null;
    return inBody ??
      this.#input.space(this.#body === null ? INITIAL_INPUT_BUFFER_BYTES : BODY_READ_BYTES);
  }

  /** Records how many bytes were read into the buffer from `space`. */
  received(sizeBytes: number): void {
    (this.#readsIntoBody ? this.#body! : this.#input).received(sizeBytes);
  }

  /** Returns the next request, or null if it has not arrived whole. */
  next(): Http1Request | null {
    try {
      this.#head ??= this.#takeHead();
      const body = this.#head === null ? null : this.#takeBody();
      if (body === null) return null;
      const request = this.#head!;
      request.body = body;
      this.#head = this.#body = null;
      return request;
    } catch (thrown) {
      if (thrown instanceof ApiError) return this.#refused(thrown);
      throw thrown;
    }
  }

  /**
   * Called at the end of the input. Returns the incomplete request with a `failure`, or null if
   * there is none.
   */
  takeTruncatedRequest(): Http1Request | null {
    if (this.arriving === null) return null;
    return this.#refused(new ApiError("invalid_body", "The request ended early."));
  }

  /** Removes and returns the unparsed bytes after the last request. */
  rest(): Uint8Array {
    return this.#input.takeBytes(Infinity);
  }

  #takeHead(): MutableRequestHead | null {
    let text = this.#input.takeText("empty line", this.#headerBytesMax);
    // Some clients send an empty line after a body.
    while (text === "\r\n") text = this.#input.takeText("empty line", this.#headerBytesMax);
    if (text === null) return null;
    if (text === HTTP2_PREFACE && this.#lines === null) {
      return { ...EMPTY_REQUEST_HEAD, protocol: "h2" };
    }
    const lineEnd = text.indexOf("\r\n");
    const line = REQUEST_LINE_PATTERN.exec(text.slice(0, lineEnd));
    if (line === null) {
      throw malformedRequestError("The request line is not METHOD TARGET HTTP/1.1.");
    }
    const lines = text.slice(lineEnd + 2, -2);
    if (lines !== this.#lines) {
      this.#fields = parseHeaders(lines);
      this.#lines = lines;
    }
    const head = buildRequestHead(line, this.#fields);
    // An HTTP/1.0 client would mistake the 100 for the response, and a client that has begun its
    // body is not waiting for one.
    this.#expectsContinue = this.#fields.expectsContinue && head.takesChunks &&
      this.#input.sizeBytes === 0;
    return head;
  }

  #takeBody(): Uint8Array | null {
    if (this.#body === null) {
      const { bodyBytes } = this.#fields;
      if (bodyBytes === 0) return NO_BYTES;
      const sizeBytesMax = bodyBytesMaxOf(this.#head!.path);
      if (bodyBytes !== null) {
        if (bodyBytes > sizeBytesMax) throw new ApiError("body_too_large");
        // Most bodies arrive together with their headers, and are used in place.
        if (bodyBytes <= this.#input.sizeBytes) return this.#input.takeBytes(bodyBytes);
      }
      this.#body = new Http1BodyCollector(bodyBytes, sizeBytesMax);
    }
    return this.#body.read(this.#input);
  }

  /**
   * Returns the current request with a `failure`. The connection cannot be kept alive, since it is
   * unknown where the next request would begin.
   */
  #refused(failure: ApiError): Http1Request {
    const head = this.#head ?? EMPTY_REQUEST_HEAD;
    this.#head = this.#body = null;
    this.rest();
    return { ...head, failure, keepsAlive: false };
  }
}

/**
 * Builds a request, still without its body, from the request line and the headers.
 *
 * @throws {ApiError} if the two are inconsistent
 */
function buildRequestHead(
  [, name = "", target = "", minor]: RegExpExecArray,
  fields: ParsedHeaders,
): MutableRequestHead {
  const isOld = minor === "0";
  if (!isOld && !fields.headers.has("host")) {
    throw malformedRequestError("The Host header is missing.");
  }
  if (isOld && fields.bodyBytes === null) {
    throw malformedRequestError("HTTP/1.0 has no Transfer-Encoding.");
  }
  const { path, query } = parseRequestTarget(target);
  const isHead = name === "HEAD";
  return {
    method: isHead ? "GET" : name,
    path,
    query: percentEncodeNonAscii(query),
    headers: target.startsWith("/")
      ? fields.headers
      : headersForNonPathTarget(target, name, fields.headers),
    body: NO_BYTES,
    failure: ambiguousPathFailure(path),
    address: "",
    isSecure: false,
    commonName: null,
    watchClient: undefined,
    whenSent: undefined,
    isHead,
    takesChunks: !isOld,
    keepsAlive: fields.keepsAlive ?? !isOld,
    protocol: name === "GET" && !isOld && fields.isUpgrade ? "websocket" : "http/1.1",
  };
}

/** Percent-encodes the bytes of a query that are not ASCII: some clients send UTF-8 as it is. */
export function percentEncodeNonAscii(query: string): string {
  return query === ""
    ? ""
    : query.replace(NON_ASCII_BYTE_PATTERN, (byte) => `%${byte.charCodeAt(0).toString(16)}`);
}

/** Returns the headers of a request whose target is not a path (RFC 9112, section 3.2). */
function headersForNonPathTarget(
  target: string,
  method: string,
  headers: ParsedHeaders["headers"],
): ParsedHeaders["headers"] {
  if (target === "*" && method === "OPTIONS") return headers;
  const [, authority] = /^https?:\/\/([^:/?][^/?]*)/i.exec(target) ?? [];
  if (authority === undefined || !isAuthority(authority)) {
    throw malformedRequestError("The request target is neither a path nor an http or https URL.");
  }
  // The target overrides the header.
  return new Map([...headers, ["host", authority]]);
}

/**
 * Matches a request line, and captures the method, the target and the minor version. The target may
 * have no fragment. CONNECT is refused: it names no path, and other servers do not treat the bytes
 * after it as a request.
 */
const REQUEST_LINE_PATTERN =
  /^(?!CONNECT )([\w!#$%&'*+.^`|~-]+) ([!"$-~\x80-\xff]+) HTTP\/1\.(\d)$/;

const NON_ASCII_BYTE_PATTERN = /[\x80-\xff]/g;

const NO_BYTES = new Uint8Array();

const EMPTY_REQUEST_HEAD: MutableRequestHead = {
  method: "",
  path: "/",
  query: "",
  headers: new Map(),
  body: NO_BYTES,
  failure: null,
  isHead: false,
  takesChunks: true,
  keepsAlive: false,
  protocol: "http/1.1",
};

/** The beginning of a connection that speaks HTTP/2 without TLS (RFC 9113, section 3.4). */
const HTTP2_PREFACE = "PRI * HTTP/2.0\r\n\r\n";

/** The initial size of the input buffer, enough for most whole requests. */
const INITIAL_INPUT_BUFFER_BYTES = 4_096;

// The rules of the HTTP/1.1 parser, each under the section of the RFC from which it comes.

import { assert, assertEquals } from "@std/assert";
import { LIMITS } from "@raftkv/core";
import { FAILURES } from "@raftkv/core/api";
import { Http1Parser, type Http1Request } from "../../../server/listener/http1/parser.ts";
import { bytesOf, parsedOf, textOf } from "./http1_parsed.ts";

/**
 * Bytes that are sent, where | stands for CR and LF, and what comes out: requests with their header x, their
 * host unless it is h, and their body; the status of a refusal, which ends the connection; what is awaited.
 */
type Rule = readonly [name: string, sent: string, out: string];

const RULES: Readonly<Record<string, readonly Rule[]>> = {
  "RFC 9112, 2.2 (lines)": [
    ["a complete request is parsed", "GET /a HTTP/1.1|Host: h||", "GET /a"],
    ["empty lines before a request are skipped", "|||GET /a HTTP/1.1|Host: h||", "GET /a"],
    ["empty lines alone do not start a request", "||||", ""],
    ["lines that end in a bare LF get 400", "GET /a HTTP/1.1\nHost: h\n\n", "400"],
    [
      "a single header line that ends in a bare LF gets 400",
      "GET /a HTTP/1.1|Host: h\nX: 1||",
      "400",
    ],
    ["a bare LF before the request line gets 400", "\nGET /a HTTP/1.1|Host: h||", "400"],
    ["a bare CR between headers gets 400", "GET /a HTTP/1.1|Host: h\rX: 1||", "400"],
    ["an extra CR before CRLF gets 400", "GET /a HTTP/1.1|Host: h\r||", "400"],
    ["a space before the request line gets 400", " GET /a HTTP/1.1|Host: h||", "400"],
    ["a space before the first header gets 400", "GET /a HTTP/1.1| Host: h||", "400"],
    [
      "the parser waits for the empty line that ends the headers",
      "GET /a HTTP/1.1|Host: h|",
      "head…",
    ],
  ],
  "RFC 9112, 2.3 (version)": [
    ["HTTP/1.0 is served", "GET /a HTTP/1.0||", "GET /a close"],
    ["a later HTTP/1 counts as HTTP/1.1", "GET /a HTTP/1.2|Host: h||", "GET /a"],
    ["HTTP/2.0 in a request line gets 400", "GET /a HTTP/2.0|Host: h||", "400"],
    ["a two-digit minor version gets 400", "GET /a HTTP/1.10|Host: h||", "400"],
    ["a lower-case http/1.1 gets 400", "GET /a http/1.1|Host: h||", "400"],
    ["a request line without a version gets 400", "GET /a|Host: h||", "400"],
  ],
  "RFC 9112, 3 (request line)": [
    ["two spaces before the target get 400", "GET  /a HTTP/1.1|Host: h||", "400"],
    ["two spaces after the target get 400", "GET /a  HTTP/1.1|Host: h||", "400"],
    ["a tab instead of a space gets 400", "GET\t/a HTTP/1.1|Host: h||", "400"],
    ["a trailing space gets 400", "GET /a HTTP/1.1 |Host: h||", "400"],
    ["a space inside the target gets 400", "GET /a b HTTP/1.1|Host: h||", "400"],
    ["methods are case-sensitive", "get /a HTTP/1.1|Host: h||", "get /a"],
    ["a method with a non-token character gets 400", "G(T /a HTTP/1.1|Host: h||", "400"],
    ["a NUL in the target gets 400", "GET /a\0 HTTP/1.1|Host: h||", "400"],
  ],
  "RFC 9112, 3.2 (target)": [
    [
      "the path and query are passed on undecoded",
      "GET /a%20b?c=d?e HTTP/1.1|Host: h||",
      "GET /a%20b?c=d?e",
    ],
    [
      "raw UTF-8 in a query is percent-encoded",
      "GET /a?b=\xc3\xa9 HTTP/1.1|Host: h||",
      "GET /a?b=%c3%a9",
    ],
    ["a target with a fragment gets 400", "GET /a?b#c HTTP/1.1|Host: h||", "400"],
    ["a path without a leading slash gets 400", "GET a HTTP/1.1|Host: h||", "400"],
    [
      "the host of an absolute URL overrides the Host header",
      "GET http://i:1/a?b HTTP/1.1|Host: h||",
      "GET /a?b host=i:1",
    ],
    [
      "the scheme of an absolute URL is case-insensitive",
      "GET HTTP://h HTTP/1.1|Host: h||",
      "GET /",
    ],
    ["an absolute URL without a Host header gets 400", "GET http://i/a HTTP/1.1||", "400"],
    ["an absolute URL with an empty host gets 400", "GET http:///a HTTP/1.1|Host: h||", "400"],
    [
      "an absolute URL with a port but no host gets 400",
      "GET http://:80/a HTTP/1.1|Host: h||",
      "400",
    ],
    ["an absolute URL with userinfo gets 400", "GET http://u@h/a HTTP/1.1|Host: h||", "400"],
    ["an absolute URL with the scheme ftp gets 400", "GET ftp://h/a HTTP/1.1|Host: h||", "400"],
    ["OPTIONS * is accepted", "OPTIONS * HTTP/1.1|Host: h||", "OPTIONS *"],
    ["GET * gets 400", "GET * HTTP/1.1|Host: h||", "400"],
    ["CONNECT to a host and port gets 400", "CONNECT h:80 HTTP/1.1|Host: h||", "400"],
    ["CONNECT to a path gets 400", "CONNECT /a HTTP/1.1|Host: h||", "400"],
  ],
  "RFC 9112, 3.2 and RFC 9110, 7.2 (Host)": [
    ["an HTTP/1.1 request without Host gets 400", "GET /a HTTP/1.1||", "400"],
    [
      "an HTTP/1.0 request with Host is accepted",
      "GET /a HTTP/1.0|Host: i||",
      "GET /a host=i close",
    ],
    ["an empty Host is accepted", "GET /a HTTP/1.1|Host:||", "GET /a host="],
    ["a Host with a port is accepted", "GET /a HTTP/1.1|Host: i:80||", "GET /a host=i:80"],
    [
      "a Host with an IPv6 address is accepted",
      "GET /a HTTP/1.1|Host: [::1]:80||",
      "GET /a host=[::1]:80",
    ],
    ["two Host headers get 400", "GET /a HTTP/1.1|Host: h|Host: h||", "400"],
    ["a Host with a path gets 400", "GET /a HTTP/1.1|Host: h/b||", "400"],
    ["a Host with userinfo gets 400", "GET /a HTTP/1.1|Host: u@h||", "400"],
    ["a Host that lists two hosts gets 400", "GET /a HTTP/1.1|Host: h, i||", "400"],
    ["a Host with two ports gets 400", "GET /a HTTP/1.1|Host: h:1:2||", "400"],
  ],
  "RFC 9112, 5 and RFC 9110, 5 (headers)": [
    ["header names are case-insensitive", "GET /a HTTP/1.1|HOST: h|x: 1||", "GET /a x=1"],
    [
      "spaces and tabs around a header value are trimmed",
      "GET /a HTTP/1.1|Host:h|X: \t1 2\t ||",
      "GET /a x=1 2",
    ],
    [
      "non-ASCII bytes in a header value are preserved",
      "GET /a HTTP/1.1|Host: h|X: \xa0\xe9||",
      "GET /a x=\xa0\xe9",
    ],
    ["a value may be empty", "GET /a HTTP/1.1|Host: h|X:||", "GET /a x="],
    [
      "repeated headers are joined with commas",
      "GET /a HTTP/1.1|Host: h|X: 1|x: 2||",
      "GET /a x=1, 2",
    ],
    ["a space before the colon gets 400", "GET /a HTTP/1.1|Host: h|X : 1||", "400"],
    ["a space in a header name gets 400", "GET /a HTTP/1.1|Host: h|X Y: 1||", "400"],
    ["an empty header name gets 400", "GET /a HTTP/1.1|Host: h|: 1||", "400"],
    ["a header line without a colon gets 400", "GET /a HTTP/1.1|Host: h|X||", "400"],
    ["a header folded onto a second line gets 400", "GET /a HTTP/1.1|Host: h|X: 1| 2||", "400"],
    ["a NUL in a header value gets 400", "GET /a HTTP/1.1|Host: h|X: \0||", "400"],
    ["a DEL character in a header value gets 400", "GET /a HTTP/1.1|Host: h|X: \x7f||", "400"],
    ["a control character in a header name gets 400", "GET /a HTTP/1.1|Host: h|X\x01: 1||", "400"],
  ],
  "RFC 9112, 6.1 (Transfer-Encoding)": [
    ["a chunked body is decoded", "PUT /a HTTP/1.1|Host: h|TE|2|bc|0||", 'PUT /a "bc"'],
    [
      "the coding name chunked is case-insensitive",
      "PUT /a HTTP/1.1|Host: h|transfer-encoding:CHUNKED||0||",
      "PUT /a",
    ],
    [
      "chunked together with Content-Length gets 400",
      "PUT /a HTTP/1.1|Host: h|Content-Length: 2|TE|2|bc|0||",
      "400",
    ],
    [
      "gzip followed by chunked gets 415",
      "PUT /a HTTP/1.1|Host: h|Transfer-Encoding: gzip, chunked||",
      "415",
    ],
    [
      "chunked followed by gzip gets 400",
      "PUT /a HTTP/1.1|Host: h|Transfer-Encoding: chunked, gzip||",
      "400",
    ],
    [
      "chunked listed twice gets 415",
      "PUT /a HTTP/1.1|Host: h|Transfer-Encoding: chunked, chunked||",
      "415",
    ],
    [
      "two Transfer-Encoding headers get 400",
      "PUT /a HTTP/1.1|Host: h|Transfer-Encoding: chunked|TE|0||",
      "400",
    ],
    [
      "the unknown coding xchunked gets 400",
      "PUT /a HTTP/1.1|Host: h|Transfer-Encoding: xchunked||",
      "400",
    ],
    ["an empty Transfer-Encoding gets 400", "PUT /a HTTP/1.1|Host: h|Transfer-Encoding:||", "400"],
    [
      "the coding identity gets 400",
      "PUT /a HTTP/1.1|Host: h|Transfer-Encoding: identity||",
      "400",
    ],
    ["a chunked HTTP/1.0 request gets 400", "PUT /a HTTP/1.0|TE|0||", "400"],
  ],
  "RFC 9112, 6.2 (Content-Length)": [
    [
      "bytes after the declared length start the next request",
      "PUT /a HTTP/1.1|Host: h|Content-Length: 2||bcGET",
      'PUT /a "bc" head…',
    ],
    ["a length of 0 is accepted", "PUT /a HTTP/1.1|Host: h|Content-Length: 0||", "PUT /a"],
    [
      "a length with a leading zero is accepted",
      "PUT /a HTTP/1.1|Host: h|Content-Length: 02||bc",
      'PUT /a "bc"',
    ],
    ["a request without Content-Length has no body", "PUT /a HTTP/1.1|Host: h||b", "PUT /a head…"],
    ["a GET may have a body", "GET /a HTTP/1.1|Host: h|Content-Length: 2||bc", 'GET /a "bc"'],
    [
      "the parser waits for the rest of an incomplete body",
      "PUT /a HTTP/1.1|Host: h|Content-Length: 2||b",
      "body…",
    ],
    [
      "two Content-Length headers get 400",
      "PUT /a HTTP/1.1|Host: h|Content-Length: 2|Content-Length: 2||bc",
      "400",
    ],
    [
      "a list of two lengths in one header gets 400",
      "PUT /a HTTP/1.1|Host: h|Content-Length: 2, 2||bc",
      "400",
    ],
    ["a length with a plus sign gets 400", "PUT /a HTTP/1.1|Host: h|Content-Length: +2||bc", "400"],
    ["a negative length gets 400", "PUT /a HTTP/1.1|Host: h|Content-Length: -2||bc", "400"],
    ["a hexadecimal length gets 400", "PUT /a HTTP/1.1|Host: h|Content-Length: 0x2||bc", "400"],
    [
      "a length with a decimal point gets 400",
      "PUT /a HTTP/1.1|Host: h|Content-Length: 2.0||bc",
      "400",
    ],
    [
      "a length with a space between its digits gets 400",
      "PUT /a HTTP/1.1|Host: h|Content-Length: 1 0||bc",
      "400",
    ],
    ["an empty length gets 400", "PUT /a HTTP/1.1|Host: h|Content-Length:||", "400"],
    [
      "a length that overflows 64 bits gets 413",
      `PUT /a HTTP/1.1|Host: h|Content-Length: ${2n ** 64n + 2n}||bc`,
      "413",
    ],
  ],
  "RFC 9112, 7.1 (chunks)": [
    [
      "chunk sizes are hexadecimal",
      "PUT /a HTTP/1.1|Host: h|TE|0A|0123456789|0||",
      'PUT /a "0123456789"',
    ],
    [
      "chunk extensions are ignored",
      'PUT /a HTTP/1.1|Host: h|TE|1;b="c d";e|f|0;g||',
      'PUT /a "f"',
    ],
    ["trailers are ignored", "PUT /a HTTP/1.1|Host: h|TE|1|b|0|X: 1|Y: 2||", 'PUT /a "b"'],
    ["a trailer line without a colon gets 400", "PUT /a HTTP/1.1|Host: h|TE|1|b|0|X||", "400"],
    [
      "a Content-Length trailer gets 400",
      "PUT /a HTTP/1.1|Host: h|TE|1|b|0|Content-Length: 1||",
      "400",
    ],
    [
      "the parser waits for the final empty line after the last chunk",
      "PUT /a HTTP/1.1|Host: h|TE|1|b|0|",
      "body…",
    ],
    ["an empty chunk size gets 400", "PUT /a HTTP/1.1|Host: h|TE|;b|c|0||", "400"],
    ["a chunk size with a plus sign gets 400", "PUT /a HTTP/1.1|Host: h|TE|+1|b|0||", "400"],
    ["a chunk size with a 0x prefix gets 400", "PUT /a HTTP/1.1|Host: h|TE|0x1|b|0||", "400"],
    ["a space before a chunk size gets 400", "PUT /a HTTP/1.1|Host: h|TE| 1|b|0||", "400"],
    ["a space after a chunk size gets 400", "PUT /a HTTP/1.1|Host: h|TE|1 |b|0||", "400"],
    [
      "a chunk size that overflows 32 bits gets 413",
      "PUT /a HTTP/1.1|Host: h|TE|100000001|b|0||",
      "413",
    ],
    [
      "a chunk size that overflows 64 bits gets 413",
      "PUT /a HTTP/1.1|Host: h|TE|10000000000000001|b|0||",
      "413",
    ],
    [
      "chunk data longer than its declared size gets 400",
      "PUT /a HTTP/1.1|Host: h|TE|1|bc|0||",
      "400",
    ],
    [
      "chunk data shorter than its declared size gets 400",
      "PUT /a HTTP/1.1|Host: h|TE|3|b|0||",
      "400",
    ],
    ["a bare LF after a chunk size gets 400", "PUT /a HTTP/1.1|Host: h|TE|1\nb|0||", "400"],
    ["a bare LF in a chunk extension gets 400", "PUT /a HTTP/1.1|Host: h|TE|1;b\nc|0||", "400"],
    ["a bare CR in a chunk extension gets 400", "PUT /a HTTP/1.1|Host: h|TE|1;\rb|c|0||", "400"],
  ],
  "RFC 9112, 9.3 (persistence)": [
    [
      "two pipelined requests are both parsed",
      "GET /a HTTP/1.1|Host: h||GET /b HTTP/1.1|Host: h||",
      "GET /a GET /b",
    ],
    [
      "Connection: close disables keep-alive",
      "GET /a HTTP/1.1|Host: h|Connection: x, Close||",
      "GET /a close",
    ],
    [
      "Connection: keep-alive keeps an HTTP/1.0 connection open",
      "GET /a HTTP/1.0|Connection: Keep-Alive||",
      "GET /a",
    ],
    [
      "close takes precedence over keep-alive in the Connection header",
      "GET /a HTTP/1.0|Connection: keep-alive, close||",
      "GET /a close",
    ],
  ],
  "RFC 9110, 7.8 (Upgrade)": [
    [
      "a WebSocket upgrade request is recognized",
      "GET /a HTTP/1.1|Host: h|Upgrade: WebSocket|Connection: upgrade||",
      "GET /a websocket",
    ],
    [
      "Upgrade is ignored without Connection: upgrade",
      "GET /a HTTP/1.1|Host: h|Upgrade: websocket||",
      "GET /a",
    ],
    [
      "Upgrade is ignored in an HTTP/1.0 request",
      "GET /a HTTP/1.0|Upgrade: websocket|Connection: upgrade||",
      "GET /a close",
    ],
    [
      "an upgrade to h2c is ignored",
      "GET /a HTTP/1.1|Host: h|Upgrade: h2c|Connection: upgrade||",
      "GET /a",
    ],
  ],
  "RFC 9113, 3.4 (HTTP/2)": [
    [
      "the HTTP/2 preface is recognized at the start of a connection",
      "PRI * HTTP/2.0||",
      " / h2 close",
    ],
    [
      "the HTTP/2 preface after an HTTP/1.1 request gets 400",
      "GET /a HTTP/1.1|Host: h||PRI * HTTP/2.0||",
      "GET /a 400",
    ],
    ["an HTTP/2 preface with headers gets 400", "PRI * HTTP/2.0|Host: h||", "400"],
  ],
};

for (const [section, rules] of Object.entries(RULES)) {
  for (const [name, sent, out] of rules) {
    Deno.test(`${section}: ${name}`, () => {
      const text = sent.replace("|TE|", "|Transfer-Encoding: chunked||").replaceAll("|", "\r\n");
      const { requests, arriving } = parsedOf([text]);
      const awaited = arriving === null ? [] : [`${arriving}…`];
      assertEquals([...requests.map(outOf), ...awaited].join(" "), out);
    });
  }
}

function outOf(request: Http1Request): string {
  const { method, path, query, headers, body, failure, isHead, keepsAlive, protocol } = request;
  if (failure !== null) return `${FAILURES[failure.code].status}`;
  const [x, host] = [headers.get("x"), headers.get("host")];
  return [
    `${isHead ? "HEAD" : method} ${path}${query === "" ? "" : `?${query}`}`,
    ...x === undefined ? [] : [`x=${x}`],
    ...host === undefined || host === "h" ? [] : [`host=${host}`],
    ...body.length === 0 ? [] : [`"${textOf(body)}"`],
    ...protocol === "http/1.1" ? [] : [protocol],
    ...keepsAlive ? [] : ["close"],
  ].join(" ");
}

Deno.test("a body at the size limit is accepted, and one more byte fails with body_too_large", () => {
  const [whole, size] = ["b".repeat(LIMITS.requestBytesMax), LIMITS.requestBytesMax];
  const head = "PUT /a HTTP/1.1\r\nHost: h\r\n";
  const length = (bytes: number) => `${head}Content-Length: ${bytes}\r\n\r\n`;
  const chunked = `${head}Transfer-Encoding: chunked\r\n\r\n${size.toString(16)}\r\n${whole}\r\n`;
  for (const sent of [length(size) + whole, `${chunked}0\r\n\r\n`]) {
    const [request] = parsedOf([sent]).requests;
    assertEquals([request?.failure, request?.body.length], [null, size]);
  }
  for (const sent of [length(size + 1), `${chunked}1\r\n`]) {
    assertEquals(parsedOf([sent]).requests[0]?.failure?.code, "body_too_large");
  }
});

Deno.test("headers at the size limit are accepted, and one more byte fails with headers_too_large", () => {
  const head = (bytes: number) =>
    `GET /a HTTP/1.1\r\nHost: h\r\nX: ${"x".repeat(bytes - 33)}\r\n\r\n`;
  const codes = [2_000, 2_001].map((bytes) => {
    assertEquals(head(bytes).length, bytes);
    return parsedOf([head(bytes)], { headerBytesMax: 2_000 }).requests[0]?.failure?.code;
  });
  assertEquals(codes, [undefined, "headers_too_large"]);
});

Deno.test("oversized chunk extensions or trailers fail with headers_too_large", () => {
  const head = "PUT /a HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n";
  const extended = `1;${"x".repeat(1_000)}\r\nb\r\n`;
  for (const rest of [extended.repeat(20), `0\r\n${"X: 1\r\n".repeat(4_000)}`]) {
    assertEquals(parsedOf([head + rest]).requests[0]?.failure?.code, "headers_too_large");
  }
});

Deno.test("body.slice() returns a copy that parsing the next request does not overwrite", () => {
  const parser = new Http1Parser({ headerBytesMax: 16_384 });
  const copies = ["first", "other"].map((body) => {
    const bytes = bytesOf(`PUT /a HTTP/1.1\r\nHost: h\r\nContent-Length: 5\r\n\r\n${body}`);
    parser.space().set(bytes);
    parser.received(bytes.length);
    return parser.next()!.body.slice();
  });
  assertEquals(copies.map(textOf), ["first", "other"]);
});

/** Returns whether the client is told to go on, and the body of the request. */
function expecting(version: string, [early, late]: readonly [string, string]): [boolean, string] {
  const parser = new Http1Parser({ headerBytesMax: 16_384 });
  const send = (text: string) => {
    parser.space().set(bytesOf(text));
    parser.received(text.length);
    return parser.next();
  };
  const head = `PUT /a ${version}\r\nHost: h\r\nExpect: 100-Continue\r\nContent-Length: 2\r\n\r\n`;
  const whole = send(head + early);
  const isTold = parser.takeExpectation();
  assert(!parser.takeExpectation());
  const { body } = (whole ?? send(late))!;
  return [isTold, textOf(body)];
}

Deno.test("RFC 9110, 10.1.1 (Expect): 100 Continue is due once, and only if an HTTP/1.1 client has sent no body yet", () => {
  assertEquals(expecting("HTTP/1.1", ["", "bc"]), [true, "bc"]);
  assertEquals(expecting("HTTP/1.1", ["b", "c"]), [false, "bc"]);
  assertEquals(expecting("HTTP/1.1", ["bc", ""]), [false, "bc"]);
  assertEquals(expecting("HTTP/1.0", ["", "bc"]), [false, "bc"]);
});

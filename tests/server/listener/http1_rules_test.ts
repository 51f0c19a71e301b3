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
    ["a request may come whole", "GET /a HTTP/1.1|Host: h||", "GET /a"],
    ["empty lines before a request are skipped", "|||GET /a HTTP/1.1|Host: h||", "GET /a"],
    ["empty lines alone are no request", "||||", ""],
    ["a line feed alone ends no line", "GET /a HTTP/1.1\nHost: h\n\n", "400"],
    ["not even one line", "GET /a HTTP/1.1|Host: h\nX: 1||", "400"],
    ["nor an empty one before a request", "\nGET /a HTTP/1.1|Host: h||", "400"],
    ["a carriage return alone is refused", "GET /a HTTP/1.1|Host: h\rX: 1||", "400"],
    ["also before the line feed", "GET /a HTTP/1.1|Host: h\r||", "400"],
    ["a space before the request line", " GET /a HTTP/1.1|Host: h||", "400"],
    ["a space before the first header", "GET /a HTTP/1.1| Host: h||", "400"],
    ["a head goes on until its empty line", "GET /a HTTP/1.1|Host: h|", "head…"],
  ],
  "RFC 9112, 2.3 (version)": [
    ["HTTP/1.0 is served", "GET /a HTTP/1.0||", "GET /a close"],
    ["a later HTTP/1 counts as HTTP/1.1", "GET /a HTTP/1.2|Host: h||", "GET /a"],
    ["no other major version", "GET /a HTTP/2.0|Host: h||", "400"],
    ["nor a longer number", "GET /a HTTP/1.10|Host: h||", "400"],
    ["nor in small letters", "GET /a http/1.1|Host: h||", "400"],
    ["nor none", "GET /a|Host: h||", "400"],
  ],
  "RFC 9112, 3 (request line)": [
    ["one space before the target", "GET  /a HTTP/1.1|Host: h||", "400"],
    ["one space after it", "GET /a  HTTP/1.1|Host: h||", "400"],
    ["no tab", "GET\t/a HTTP/1.1|Host: h||", "400"],
    ["no space at the end", "GET /a HTTP/1.1 |Host: h||", "400"],
    ["no space within the target", "GET /a b HTTP/1.1|Host: h||", "400"],
    ["methods are case-sensitive", "get /a HTTP/1.1|Host: h||", "get /a"],
    ["a method is a token", "G(T /a HTTP/1.1|Host: h||", "400"],
    ["a NUL is refused", "GET /a\0 HTTP/1.1|Host: h||", "400"],
  ],
  "RFC 9112, 3.2 (target)": [
    ["a path and a query", "GET /a%20b?c=d?e HTTP/1.1|Host: h||", "GET /a%20b?c=d?e"],
    ["UTF-8 in a query gets encoded", "GET /a?b=\xc3\xa9 HTTP/1.1|Host: h||", "GET /a?b=%c3%a9"],
    ["no fragment", "GET /a?b#c HTTP/1.1|Host: h||", "400"],
    ["no path without a slash", "GET a HTTP/1.1|Host: h||", "400"],
    ["a URL overrides Host", "GET http://i:1/a?b HTTP/1.1|Host: h||", "GET /a?b host=i:1"],
    ["with any case of its scheme", "GET HTTP://h HTTP/1.1|Host: h||", "GET /"],
    ["but not without Host", "GET http://i/a HTTP/1.1||", "400"],
    ["nor without a host", "GET http:///a HTTP/1.1|Host: h||", "400"],
    ["nor with a port alone", "GET http://:80/a HTTP/1.1|Host: h||", "400"],
    ["nor with a user", "GET http://u@h/a HTTP/1.1|Host: h||", "400"],
    ["nor with another scheme", "GET ftp://h/a HTTP/1.1|Host: h||", "400"],
    ["the asterisk is for OPTIONS", "OPTIONS * HTTP/1.1|Host: h||", "OPTIONS *"],
    ["and for nothing else", "GET * HTTP/1.1|Host: h||", "400"],
    ["a node is no proxy", "CONNECT h:80 HTTP/1.1|Host: h||", "400"],
    ["whatever the target", "CONNECT /a HTTP/1.1|Host: h||", "400"],
  ],
  "RFC 9112, 3.2 and RFC 9110, 7.2 (Host)": [
    ["HTTP/1.1 needs it", "GET /a HTTP/1.1||", "400"],
    ["HTTP/1.0 may have it", "GET /a HTTP/1.0|Host: i||", "GET /a host=i close"],
    ["it may be empty", "GET /a HTTP/1.1|Host:||", "GET /a host="],
    ["it may have a port", "GET /a HTTP/1.1|Host: i:80||", "GET /a host=i:80"],
    ["it may be an IPv6 address", "GET /a HTTP/1.1|Host: [::1]:80||", "GET /a host=[::1]:80"],
    ["it is there once", "GET /a HTTP/1.1|Host: h|Host: h||", "400"],
    ["it has no path", "GET /a HTTP/1.1|Host: h/b||", "400"],
    ["it has no user", "GET /a HTTP/1.1|Host: u@h||", "400"],
    ["it is one host", "GET /a HTTP/1.1|Host: h, i||", "400"],
    ["it has one port", "GET /a HTTP/1.1|Host: h:1:2||", "400"],
  ],
  "RFC 9112, 5 and RFC 9110, 5 (headers)": [
    ["names have no case", "GET /a HTTP/1.1|HOST: h|x: 1||", "GET /a x=1"],
    ["blanks around a value go", "GET /a HTTP/1.1|Host:h|X: \t1 2\t ||", "GET /a x=1 2"],
    ["other characters stay", "GET /a HTTP/1.1|Host: h|X: \xa0\xe9||", "GET /a x=\xa0\xe9"],
    ["a value may be empty", "GET /a HTTP/1.1|Host: h|X:||", "GET /a x="],
    ["repeated headers are a list", "GET /a HTTP/1.1|Host: h|X: 1|x: 2||", "GET /a x=1, 2"],
    ["no space before the colon", "GET /a HTTP/1.1|Host: h|X : 1||", "400"],
    ["no space in a name", "GET /a HTTP/1.1|Host: h|X Y: 1||", "400"],
    ["no empty name", "GET /a HTTP/1.1|Host: h|: 1||", "400"],
    ["no line without a colon", "GET /a HTTP/1.1|Host: h|X||", "400"],
    ["no second line", "GET /a HTTP/1.1|Host: h|X: 1| 2||", "400"],
    ["no NUL", "GET /a HTTP/1.1|Host: h|X: \0||", "400"],
    ["no other control", "GET /a HTTP/1.1|Host: h|X: \x7f||", "400"],
    ["no control in a name", "GET /a HTTP/1.1|Host: h|X\x01: 1||", "400"],
  ],
  "RFC 9112, 6.1 (Transfer-Encoding)": [
    ["a body may come in chunks", "PUT /a HTTP/1.1|Host: h|TE|2|bc|0||", 'PUT /a "bc"'],
    ["whatever the case", "PUT /a HTTP/1.1|Host: h|transfer-encoding:CHUNKED||0||", "PUT /a"],
    ["not with a length", "PUT /a HTTP/1.1|Host: h|Content-Length: 2|TE|2|bc|0||", "400"],
    [
      "nor after another coding",
      "PUT /a HTTP/1.1|Host: h|Transfer-Encoding: gzip, chunked||",
      "415",
    ],
    ["nor before it", "PUT /a HTTP/1.1|Host: h|Transfer-Encoding: chunked, gzip||", "400"],
    ["nor twice", "PUT /a HTTP/1.1|Host: h|Transfer-Encoding: chunked, chunked||", "415"],
    ["nor in two headers", "PUT /a HTTP/1.1|Host: h|Transfer-Encoding: chunked|TE|0||", "400"],
    ["nor under a similar name", "PUT /a HTTP/1.1|Host: h|Transfer-Encoding: xchunked||", "400"],
    ["nor none", "PUT /a HTTP/1.1|Host: h|Transfer-Encoding:||", "400"],
    ["nor identity", "PUT /a HTTP/1.1|Host: h|Transfer-Encoding: identity||", "400"],
    ["HTTP/1.0 has none", "PUT /a HTTP/1.0|TE|0||", "400"],
  ],
  "RFC 9112, 6.2 (Content-Length)": [
    ["it ends the body", "PUT /a HTTP/1.1|Host: h|Content-Length: 2||bcGET", 'PUT /a "bc" head…'],
    ["it may be 0", "PUT /a HTTP/1.1|Host: h|Content-Length: 0||", "PUT /a"],
    ["it may begin with 0", "PUT /a HTTP/1.1|Host: h|Content-Length: 02||bc", 'PUT /a "bc"'],
    ["without it there is no body", "PUT /a HTTP/1.1|Host: h||b", "PUT /a head…"],
    ["a GET may have a body", "GET /a HTTP/1.1|Host: h|Content-Length: 2||bc", 'GET /a "bc"'],
    ["the body is waited for", "PUT /a HTTP/1.1|Host: h|Content-Length: 2||b", "body…"],
    ["not twice", "PUT /a HTTP/1.1|Host: h|Content-Length: 2|Content-Length: 2||bc", "400"],
    ["nor two in one", "PUT /a HTTP/1.1|Host: h|Content-Length: 2, 2||bc", "400"],
    ["no sign", "PUT /a HTTP/1.1|Host: h|Content-Length: +2||bc", "400"],
    ["no negative", "PUT /a HTTP/1.1|Host: h|Content-Length: -2||bc", "400"],
    ["no hexadecimal", "PUT /a HTTP/1.1|Host: h|Content-Length: 0x2||bc", "400"],
    ["no fraction", "PUT /a HTTP/1.1|Host: h|Content-Length: 2.0||bc", "400"],
    ["no space within", "PUT /a HTTP/1.1|Host: h|Content-Length: 1 0||bc", "400"],
    ["none that is empty", "PUT /a HTTP/1.1|Host: h|Content-Length:||", "400"],
    ["none over 64 bits", `PUT /a HTTP/1.1|Host: h|Content-Length: ${2n ** 64n + 2n}||bc`, "413"],
  ],
  "RFC 9112, 7.1 (chunks)": [
    [
      "sizes are hexadecimal",
      "PUT /a HTTP/1.1|Host: h|TE|0A|0123456789|0||",
      'PUT /a "0123456789"',
    ],
    ["extensions are skipped", 'PUT /a HTTP/1.1|Host: h|TE|1;b="c d";e|f|0;g||', 'PUT /a "f"'],
    ["trailers are skipped", "PUT /a HTTP/1.1|Host: h|TE|1|b|0|X: 1|Y: 2||", 'PUT /a "b"'],
    ["but are headers", "PUT /a HTTP/1.1|Host: h|TE|1|b|0|X||", "400"],
    ["without a length", "PUT /a HTTP/1.1|Host: h|TE|1|b|0|Content-Length: 1||", "400"],
    ["the last chunk is not the end", "PUT /a HTTP/1.1|Host: h|TE|1|b|0|", "body…"],
    ["no empty size", "PUT /a HTTP/1.1|Host: h|TE|;b|c|0||", "400"],
    ["no sign", "PUT /a HTTP/1.1|Host: h|TE|+1|b|0||", "400"],
    ["no 0x", "PUT /a HTTP/1.1|Host: h|TE|0x1|b|0||", "400"],
    ["no space before a size", "PUT /a HTTP/1.1|Host: h|TE| 1|b|0||", "400"],
    ["no space after it", "PUT /a HTTP/1.1|Host: h|TE|1 |b|0||", "400"],
    ["none over 32 bits", "PUT /a HTTP/1.1|Host: h|TE|100000001|b|0||", "413"],
    ["none over 64 bits", "PUT /a HTTP/1.1|Host: h|TE|10000000000000001|b|0||", "413"],
    ["no more than the size", "PUT /a HTTP/1.1|Host: h|TE|1|bc|0||", "400"],
    ["no less", "PUT /a HTTP/1.1|Host: h|TE|3|b|0||", "400"],
    ["no line feed alone", "PUT /a HTTP/1.1|Host: h|TE|1\nb|0||", "400"],
    ["not in an extension", "PUT /a HTTP/1.1|Host: h|TE|1;b\nc|0||", "400"],
    ["no carriage return alone", "PUT /a HTTP/1.1|Host: h|TE|1;\rb|c|0||", "400"],
  ],
  "RFC 9112, 9.3 (persistence)": [
    ["requests may follow", "GET /a HTTP/1.1|Host: h||GET /b HTTP/1.1|Host: h||", "GET /a GET /b"],
    ["close ends it", "GET /a HTTP/1.1|Host: h|Connection: x, Close||", "GET /a close"],
    ["HTTP/1.0 may keep it", "GET /a HTTP/1.0|Connection: Keep-Alive||", "GET /a"],
    ["close comes first", "GET /a HTTP/1.0|Connection: keep-alive, close||", "GET /a close"],
  ],
  "RFC 9110, 7.8 (Upgrade)": [
    [
      "to a WebSocket",
      "GET /a HTTP/1.1|Host: h|Upgrade: WebSocket|Connection: upgrade||",
      "GET /a websocket",
    ],
    ["only if Connection names it", "GET /a HTTP/1.1|Host: h|Upgrade: websocket||", "GET /a"],
    ["not by HTTP/1.0", "GET /a HTTP/1.0|Upgrade: websocket|Connection: upgrade||", "GET /a close"],
    ["to nothing else", "GET /a HTTP/1.1|Host: h|Upgrade: h2c|Connection: upgrade||", "GET /a"],
  ],
  "RFC 9113, 3.4 (HTTP/2)": [
    ["its preface may begin a connection", "PRI * HTTP/2.0||", " / h2 close"],
    ["but not follow a request", "GET /a HTTP/1.1|Host: h||PRI * HTTP/2.0||", "GET /a 400"],
    ["nor have headers", "PRI * HTTP/2.0|Host: h||", "400"],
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

Deno.test("a body may have the size of the limit, and no byte more", () => {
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

Deno.test("a head may have the size of the limit, and no byte more", () => {
  const head = (bytes: number) =>
    `GET /a HTTP/1.1\r\nHost: h\r\nX: ${"x".repeat(bytes - 33)}\r\n\r\n`;
  const codes = [2_000, 2_001].map((bytes) => {
    assertEquals(head(bytes).length, bytes);
    return parsedOf([head(bytes)], { headerBytesMax: 2_000 }).requests[0]?.failure?.code;
  });
  assertEquals(codes, [undefined, "headers_too_large"]);
});

Deno.test("extensions and trailers have a limit, too", () => {
  const head = "PUT /a HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n";
  const extended = `1;${"x".repeat(1_000)}\r\nb\r\n`;
  for (const rest of [extended.repeat(20), `0\r\n${"X: 1\r\n".repeat(4_000)}`]) {
    assertEquals(parsedOf([head + rest]).requests[0]?.failure?.code, "headers_too_large");
  }
});

Deno.test("a copy of a body outlasts the next request", () => {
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

Deno.test("RFC 9110, 10.1.1 (Expect): a client that waits is told to go on, once", () => {
  assertEquals(expecting("HTTP/1.1", ["", "bc"]), [true, "bc"]);
  assertEquals(expecting("HTTP/1.1", ["b", "c"]), [false, "bc"]);
  assertEquals(expecting("HTTP/1.1", ["bc", ""]), [false, "bc"]);
  assertEquals(expecting("HTTP/1.0", ["", "bc"]), [false, "bc"]);
});

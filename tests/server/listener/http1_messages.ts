// Random HTTP/1.1 messages, right and wrong.

import * as fc from "fast-check";

type Texts = readonly string[];

/** One of the right texts, and seldom one of the wrong. */
function mostly(right: Texts, wrong: Texts): fc.Arbitrary<string> {
  return fc.oneof(
    { weight: 40, arbitrary: fc.constantFrom(...right) },
    { weight: 1, arbitrary: fc.constantFrom(...wrong) },
  );
}

const joined = (...parts: readonly fc.Arbitrary<string>[]) =>
  fc.tuple(...parts).map((texts) => texts.join(""));

const several = (part: fc.Arbitrary<string>) =>
  fc.array(part, { maxLength: 3 }).map((texts) => texts.join(""));

const lineEnd = mostly(["\r\n"], ["\n", "\r", "\r\r\n", "\n\r\n", "\r\n ", " \r\n"]);

const requestLine = joined(
  mostly(["", "", "\r\n"], ["\n", " ", "\r"]),
  mostly(["GET", "PUT", "POST", "HEAD", "DELETE", "OPTIONS"], [
    "get",
    "BREW",
    "CONNECT",
    "G(T",
    "",
  ]),
  mostly([" "], ["  ", "\t", ""]),
  mostly(
    ["/", "/a", "/a?b=c", "/%2f?", "http://i:1/a?b", "http://i", "/kv/../a", "/a?b=%00&c+d"],
    ["*", "ftp://i/", "http://", "http://u@i/", "i:80", "/?\xe9", "/\xe9", "/#", "/?#", "a", ""],
  ),
  mostly([" "], ["  ", "\t", ""]),
  mostly(
    ["HTTP/1.1", "HTTP/1.1", "HTTP/1.0"],
    ["HTTP/1.2", "HTTP/0.9", "HTTP/2.0", "HTTP/1.10", "http/1.1", "HTTP/1.", ""],
  ),
  lineEnd,
);

const header = joined(
  mostly(
    ["X", "x", "Accept", "Connection", "Expect", "Upgrade", "Cookie", "!#$%&'*+-.^_`|~9"],
    ["Host", "Content-Length", "Transfer-Encoding", "", "X Y", "X\0", "\xe9", " X", "X\t"],
  ),
  mostly([":", ": ", ":\t"], ["", " :", "::", "\xa0:"]),
  mostly(
    [
      "1",
      "",
      "close",
      "keep-alive",
      "100-continue",
      "websocket",
      "upgrade",
      "a, b ,",
      " 1 \t",
      "\xe9\xa0",
    ],
    ["\0", "\x7f", "\x0b", "0", "chunked"],
  ),
  lineEnd,
);

const host = mostly(
  ["Host: h\r\n", "host:h:80\r\n", "HOST: [::1]\r\n", "Host:\r\n"],
  ["", "Host: h/a\r\n", "Host: u@h\r\n", "Host : h\r\n"],
);

const BODIES: Texts = [
  "",
  "b",
  "0123456789abcdef",
  "\r\n",
  "0\r\n\r\n",
  "GET /b HTTP/1.1\r\nHost: h\r\n\r\n",
];

const bodyByLength = fc.constantFrom(...BODIES).chain((body) => {
  const size = body.length;
  return mostly([`${size}`, `0${size}`], [
    ...[`+${size}`, `-${size}`, `0x${size}`, `${size}.0`, `${size}, ${size}`, `${size}\r\n 1`, ""],
    ...[`${size}\r\nContent-Length: ${size}`, `${size + 1}`, `${2n ** 64n + BigInt(size)}`],
  ]).map((length) => `Content-Length: ${length}\r\n\r\n${body}`);
});

const chunk = fc.constantFrom(...BODIES.slice(1)).chain((body) => {
  const size = body.length.toString(16);
  return joined(
    mostly([size, size.toUpperCase(), `0${size}`], [
      ...[`+${size}`, `-${size}`, `0x${size}`, ` ${size}`, `${size} `, `f${size}`, ""],
      `1${"0".repeat(16 - size.length)}${size}`,
    ]),
    mostly(["", "", ";a", ";a=b", ';a="b c"'], [";", " ;a", "; a", ";a b", ";\xe9", ";\0"]),
    lineEnd,
    fc.constant(body),
    lineEnd,
  );
});

const bodyInChunks = joined(
  mostly(["Transfer-Encoding: chunked\r\n", "transfer-encoding:Chunked\r\n"], [
    "Transfer-Encoding: gzip, chunked\r\n",
    "Transfer-Encoding: chunked, identity\r\n",
    "Transfer-Encoding: chunked\r\nTransfer-Encoding: chunked\r\n",
    "Transfer-Encoding: chunked\r\nContent-Length: 3\r\n",
    "Transfer-Encoding : chunked\r\n",
    "Transfer-Encoding:\x0bchunked\r\n",
  ]),
  fc.constant("\r\n"),
  several(chunk),
  mostly(["0", "00", "0;a"], ["", "-0", "0 "]),
  lineEnd,
  mostly(["", "", "X: 1\r\n"], [
    "X\r\n",
    "Content-Length: 1\r\n",
    "Transfer-Encoding: chunked\r\n",
  ]),
  lineEnd,
);

const message = joined(
  requestLine,
  host,
  several(header),
  fc.oneof(fc.constant("\r\n"), bodyByLength, bodyInChunks),
);

/** Puts a text in the place of a few characters. */
const change = fc.record({
  at: fc.double({ min: 0, max: 1, noNaN: true }),
  removed: fc.nat(2),
  text: fc.constantFrom(..." \t\r\n\0:,;01a\x0b\x85\xa0\xff", "\r\n", "\r\n\r\n", ""),
});

/** Some messages of one connection, half of them with changes anywhere, and a request that is right. */
export const someMessages: fc.Arbitrary<string> = fc.tuple(
  fc.array(message, { minLength: 1, maxLength: 3 }),
  fc.oneof(fc.constant([]), fc.array(change, { maxLength: 3 })),
).map(([messages, changes]) => {
  let text = messages.join("");
  for (const { at, removed, text: added } of changes) {
    const place = Math.floor(at * text.length);
    text = text.slice(0, place) + added + text.slice(place + removed);
  }
  return `${text}GET /last HTTP/1.1\r\nHost: h\r\n\r\n`;
});

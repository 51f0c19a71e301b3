// Compares the HTTP/1.1 parser with that of Node. A proxy reads requests as one or the other does: what the
// node takes for a request must be the same request there.

import { assert, assertEquals } from "@std/assert";
import * as fc from "fast-check";
import { fileURLToPath } from "node:url";
import { parseRequestTarget } from "../../../server/listener/request_target.ts";
import type { Http1Request } from "../../../server/listener/http1/parser.ts";
import { runOrThrow } from "../../../tools/run.ts";
import { someMessages } from "./http1_messages.ts";
import { parsedOf, textOf } from "./http1_parsed.ts";

/** Requests that one of the parsers refuses on purpose, where | stands for CR and LF. */
type Difference = readonly [reason: string, ...requests: readonly string[]];

const CHUNKED = "Host: h|Transfer-Encoding: chunked|";

const STRICTER: readonly Difference[] = [
  [
    "RFC 9112, 2.2: CR and LF end a line; Node skips them one by one before a request",
    ...["\nGET / HTTP/1.1|Host: h||", "\r|\nGET / HTTP/1.1|Host: h||"],
  ],
  ["RFC 9112, 3: a single space ends the method and the target", "GET /  HTTP/1.1|Host: h||"],
  ["RFC 9112, 3.2: a target has no fragment", "GET /#a HTTP/1.1|Host: h||"],
  ["RFC 9112, 3.2: only OPTIONS has the target *", "GET * HTTP/1.1|Host: h||"],
  ["RFC 9112, 3.2: HTTP/1.1 needs Host; Node's server checks it later", "GET / HTTP/1.1||"],
  ["RFC 9112, 3.2: Host is there once", "GET / HTTP/1.1|Host: h|Host: i||"],
  ["RFC 9110, 7.2: Host is a host and a port", "GET / HTTP/1.1|Host: u@h/a||"],
  [
    "RFC 9112, 6.1: a length excludes a coding, even an empty one",
    "PUT / HTTP/1.1|Host: h|Transfer-Encoding:|Content-Length: 0||",
  ],
  ["RFC 9112, 6.3: the last coding is chunked", "PUT / HTTP/1.1|Host: h|Transfer-Encoding:||"],
  ["RFC 9112, 6.1: HTTP/1.0 has no chunks", `PUT / HTTP/1.0|${CHUNKED}|0||`],
  [
    "RFC 9112, 6.1: a node knows no coding but chunked",
    `PUT / HTTP/1.1|Host: h|Transfer-Encoding: gzip, chunked||0||`,
    `PUT / HTTP/1.1|Transfer-Encoding: gzip|${CHUNKED}|0||`,
  ],
];

const LAXER: readonly Difference[] = [
  [
    "RFC 9110, 9.1: any token is a method; the router answers with 405",
    "BREW / HTTP/1.1|Host: h||",
  ],
  ["RFC 9112, 5: a tab may follow a value", "PUT / HTTP/1.1|Host: h|Content-Length: 1 \t||b"],
  ["RFC 9110, 2.5: a later HTTP/1 counts as HTTP/1.1", "GET / HTTP/1.2|Host: h||"],
  ["Some clients send UTF-8 in a query as it is", "GET /?\xc3\xa9 HTTP/1.1|Host: h||"],
  [
    "RFC 9112, 7.1.1: blanks may surround the parts of an extension",
    ...[`PUT / HTTP/1.1|${CHUNKED}|1 ;a|b|0||`, `PUT / HTTP/1.1|${CHUNKED}|1; a = b|b|0||`],
  ],
  [
    "RFC 9110, 7.8: an offer of another protocol may be ignored; Node drops what follows it",
    "GET / HTTP/1.1|Host: h|Connection: upgrade|Upgrade: h2c||",
  ],
];

/** The results of tests/server/listener/node_parser.mjs. */
interface NodeParsed {
  readonly requests: readonly NodeRequest[];
  readonly error: string | null;
}

interface NodeRequest {
  readonly method: string;
  readonly url: string;
  readonly rawHeaders: readonly string[];
  readonly body: string;
  readonly keepsAlive: boolean;
}

/** Parses random messages here and there, and fails at the first difference that is not listed. */
export async function compareWithNode(count: number, seed: number): Promise<void> {
  const [stricter, laxer] = [requestsOf(STRICTER), requestsOf(LAXER)];
  const listed = [...stricter, ...laxer];
  const texts = [...listed, ...await fc.sample(someMessages, { numRuns: count, seed })];
  const theirs = await parsedByNode(texts);
  const known = new Set<string>();
  let same = 0;
  for (const [at, text] of texts.entries()) {
    const compared = compare(text, theirs[at]!);
    same += compared.same;
    if (at < listed.length) {
      // Node 24 accepts the tab too, and Node 26 refuses the empty coding too.
      if (compared.difference === null && /1 \t|Transfer-Encoding:\r/.test(text)) continue;
      const isStricter = compared.difference?.startsWith("refused here");
      assertEquals(isStricter, at < stricter.length, `${JSON.stringify(text)} is no difference`);
      known.add(compared.difference!);
    } else if (compared.difference !== null) {
      const place = `${JSON.stringify(text)} (seed ${seed})`;
      assert(known.has(compared.difference), `${compared.difference}: ${place}`);
    }
  }
  assert(same > count / 2, `Only ${same} requests were accepted by both`);
}

/** Returns the requests of a list, each with another that follows it. */
function requestsOf(differences: readonly Difference[]): readonly string[] {
  return differences.flatMap(([, ...requests]) =>
    requests.map((request) => `${request}GET /last HTTP/1.1|Host: h||`.replaceAll("|", "\r\n"))
  );
}

/** Returns how many requests are the same, and the difference in the one after them. */
function compare(text: string, node: NodeParsed): { same: number; difference: string | null } {
  const { requests } = parsedOf([text]);
  for (let same = 0;; same++) {
    const [here, there] = [requests[same], node.requests[same]];
    if (here === undefined || isRefused(here)) {
      const reason = here?.failure?.message.toLowerCase() ?? "it is not complete";
      return { same, difference: there === undefined ? null : `refused here: ${reason}` };
    }
    if (there === undefined) return { same, difference: `refused by Node: ${node.error}` };
    assertEquals(contentOf(here), nodeContentOf(there), JSON.stringify(text));
    if (!here.keepsAlive) return { same: same + 1, difference: null };
  }
}

/** Whether the parser refuses a request; a path without a route is refused later. */
function isRefused({ failure }: Http1Request): boolean {
  return failure !== null && failure.code !== "invalid_key" && failure.code !== "route_not_found";
}

function contentOf(request: Http1Request) {
  const { path, query, body, isHead, keepsAlive } = request;
  const method = isHead ? "HEAD" : request.method;
  return { method, path, query, headers: request.headers, body: textOf(body), keepsAlive };
}

function nodeContentOf({ method, url, rawHeaders, body, keepsAlive }: NodeRequest) {
  const headers = new Map<string, string>();
  for (let at = 0; at < rawHeaders.length; at += 2) {
    const [name, value] = [rawHeaders[at]!.toLowerCase(), rawHeaders[at + 1]!];
    headers.set(name, headers.has(name) ? `${headers.get(name)}, ${value}` : value);
  }
  // Node leaves it to its users that the host of the target is the one that counts.
  if (!url.startsWith("/") && url !== "*") headers.set("host", URL.parse(url)!.host);
  // RFC 9112, 9.3: `close` counts first; for HTTP/1.0 Node reads only `keep-alive`.
  const isClosed = /(^|,)[ \t]*close[ \t]*(,|$)/i.test(headers.get("connection") ?? "");
  return { method, ...parseRequestTarget(url), headers, body, keepsAlive: keepsAlive && !isClosed };
}

async function parsedByNode(texts: readonly string[]): Promise<readonly NodeParsed[]> {
  const script = fileURLToPath(new URL("node_parser.mjs", import.meta.url));
  const stdin = texts.map((text) => `${JSON.stringify(text)}\n`).join("");
  const lines = (await runOrThrow("node", [script], { stdin })).trim().split("\n");
  return lines.map((line) => JSON.parse(line));
}

// Requests to a node and its responses, recorded with one release and repeated with later ones.

import { assertEquals } from "@std/assert";
import { assertHolds, type Exact, isObject, parseExactly } from "./exact_json.ts";

/** A request to a node. */
export interface Question {
  readonly method?: string;
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  /** Number of lines to read from a response that never ends. */
  readonly lines?: number;
}

/** A request and its response. */
export interface Noted {
  readonly question: Question;
  readonly status: number;
  readonly headers: Exact;
  readonly answer: Exact;
}

/** Headers that programs read. */
const HEADERS: readonly string[] = [
  "content-type",
  "etag",
  "idempotent-replayed",
  "raftkv-consistency",
  "raftkv-create-revision",
  "raftkv-leader",
  "raftkv-mod-revision",
  "raftkv-node",
  "raftkv-revision",
  "raftkv-term",
  "raftkv-version",
  "retry-after",
  "server-timing",
];

/**
 * Sends a request; returns it and the response as one line, with the JSON of the response
 * unchanged.
 */
export async function note(url: string, question: Question): Promise<string> {
  const { status, headers, json } = await ask(url, question);
  const fields = { question, status, headers };
  return `${JSON.stringify(fields).slice(0, -1)},"answer":${json}}\n`;
}

/** Reads the lines of {@linkcode note}. */
export function readNoted(lines: string): readonly Noted[] {
  return lines.trimEnd().split("\n").map((line) => {
    const { question, status } = JSON.parse(line);
    const exactly = parseExactly(line);
    const { headers = {}, answer = null } = isObject(exactly) ? exactly : {};
    return { question, status, headers, answer };
  });
}

/**
 * Repeats a request: all recorded fields must be in the new response, which may have more.
 *
 * @param passing Fields whose values are not the same in this place, beside those that never are.
 */
export async function assertAsNoted(
  url: string,
  { question, passing = [], ...noted }: Noted & { readonly passing?: readonly string[] },
): Promise<void> {
  const { status, headers, json } = await ask(url, question);
  const asked = `${url} ${JSON.stringify(question)}`;
  assertEquals(status, noted.status, `${asked}: ${json}`);
  const { headers: notedHeaders, answer } = noted;
  assertHolds({ headers, answer: parseExactly(json) }, {
    noted: { headers: notedHeaders, answer },
    passing,
    asked,
  });
}

/**
 * A response of a node; `json` is the text of the body, or JSON that holds its lines or its text.
 */
interface Answer {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly json: string;
}

/** Sends a request to a node. */
export async function ask(url: string, question: Question): Promise<Answer> {
  const { method = "GET", path, headers, body, lines = Infinity } = question;
  const response = await fetch(`${url}${path}`, {
    method,
    headers: { ...headers },
    ...body === undefined ? {} : { body },
  });
  const text = await readLines(response, lines);
  const type = response.headers.get("content-type") ?? "";
  const kept = HEADERS.flatMap((name) => {
    const value = response.headers.get(name);
    return value === null ? [] : [[name, value] as const];
  });
  return {
    status: response.status,
    headers: Object.fromEntries(kept),
    json: jsonOf(text, type),
  };
}

async function readLines({ body }: Response, count: number): Promise<string> {
  let text = "";
  for await (const part of body?.pipeThrough(new TextDecoderStream()) ?? []) {
    text += part;
    const ends = text.split("\n");
    if (ends.length > count) return ends.slice(0, count).join("\n");
  }
  return text;
}

/** Returns a body as JSON; parts that are JSON stay unchanged. */
function jsonOf(text: string, type: string): string {
  if (type.startsWith("application/json")) return text.trimEnd();
  const lines = text.split("\n").filter((line) => line !== "");
  if (type.startsWith("application/x-ndjson")) return `[${lines.join(",")}]`;
  if (!type.startsWith("text/event-stream")) return JSON.stringify(text);
  const fields = lines.map((line) => line.replace(/^data: (.*)$/, '{"data":$1}'));
  return `[${fields.map((each) => each.startsWith("{") ? each : JSON.stringify(each)).join(",")}]`;
}

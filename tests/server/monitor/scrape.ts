// Requests to a node, and its metrics as numbers.

import { assertEquals } from "@std/assert";

/** A node, wherever it runs. */
export interface Target {
  readonly url: string;
}

/** Sends a request and reads all of its response. */
export async function ask(
  { url }: Target,
  path: string,
  init: RequestInit = {},
): Promise<{ readonly status: number; readonly headers: Headers; readonly text: string }> {
  const response = await fetch(url + path, init);
  return { status: response.status, headers: response.headers, text: await response.text() };
}

/** Writes a key and a value that have the word "private". Returns the revision. */
export async function put(node: Target, headers: Record<string, string> = {}): Promise<number> {
  const body = '{"value":"private-value"}';
  const { status, text } = await ask(node, "/v1/kv/private-key", { method: "PUT", headers, body });
  assertEquals(status, 200, text);
  return JSON.parse(text).revision;
}

/** Returns the value of each series, by its name and labels. */
export async function scrape(
  node: Target,
  init: RequestInit = {},
): Promise<Record<string, number>> {
  const { status, text } = await ask(node, "/metrics", init);
  assertEquals(status, 200, text);
  return Object.fromEntries(
    [...text.matchAll(/^(\w.*) (\S+)$/gm)].map(([, series, value]) => [series, Number(value)]),
  );
}

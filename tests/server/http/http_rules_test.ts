// Rules of HTTP that hold for every route of a running node.

import { assertEquals, assertStringIncludes } from "@std/assert";
import { ROUTES } from "../../../server/operations/routes.ts";
import { IN_MEMORY, InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { until } from "../../support/harness/until.ts";
import { head, rawExchange } from "../../support/harness/protocols/raw_http.ts";
import { heavy } from "../../support/heavy.ts";

/** Gives the URL of a new node with the key `a` and the lease 1. */
async function withNode(run: (url: string) => Promise<void>): Promise<void> {
  await using site = new InProcessCluster(IN_MEMORY);
  const node = await site.start();
  await until("the node to lead", async () => (await fetch(`${node.url}/health`)).ok);
  await send(`${node.url}/v1/leases`, { method: "POST", body: '{"ttl":1000}' });
  await send(`${node.url}/v1/kv/a`, { method: "PUT", body: '{"value":"text"}' });
  await run(node.url);
}

/** Returns status and headers, without those that belong to a connection. */
async function send(url: string, init: RequestInit = {}) {
  const response = await fetch(url, init);
  await response.body?.cancel();
  const { date: _, "transfer-encoding": __, ...headers } = Object.fromEntries(response.headers);
  return { status: response.status, headers };
}

const PATHS = [...new Set(ROUTES.map(({ path }) => targetOf(path)))];
const GET_PATHS = ROUTES.filter(({ method }) => method === "get").map(({ path }) => targetOf(path));

function targetOf(path: string): string {
  const target = path.replace("{key}", "a").replace("{lease}", "1");
  return target === "/v1/key" ? `${target}?key=a` : target;
}

Deno.test(
  "OPTIONS and 405 responses list the path's methods in the Allow header",
  heavy,
  () =>
    withNode(async (url) => {
      const port = Number(new URL(url).port);
      for (const path of PATHS) {
        const { status, headers } = await send(url + path, { method: "OPTIONS" });
        assertEquals(status, 204, path);
        const allowed = headers.allow?.split(", ") ?? [];
        const served = ROUTES.filter((route) => targetOf(route.path) === path);
        const expected = served.map(({ method }) => method.toUpperCase());
        if (expected.includes("GET")) expected.push("HEAD");
        assertEquals(allowed, [...expected, "OPTIONS"].sort(), path);
        for (
          const method of ["GET", "PUT", "POST", "DELETE", "PATCH", "TRACE", "BREW", "get", "M-X"]
        ) {
          if (allowed.includes(method)) continue;
          const answer = await rawExchange(port, head(`${method} ${path}`));
          assertEquals(answer.status, 405, `${method} ${path}`);
          assertStringIncludes(answer.text, `\r\nallow: ${allowed.join(", ")}\r\n`);
          assertStringIncludes(answer.text, '{"error":{"code":"method_not_allowed"');
        }
      }
    }),
);

Deno.test(
  "HEAD has the headers of GET and no body, and ends at once",
  heavy,
  () =>
    withNode(async (url) => {
      const port = Number(new URL(url).port);
      const types = [undefined, "application/octet-stream", "application/x-ndjson", "text/html"];
      const documents = ["/", "/openapi.json", "/reference", "/ui/main.js", "/v1/kv/none", "/none"];
      for (const path of [...GET_PATHS, ...documents]) {
        // The length of these changes with each request, or with the time.
        for (const accept of /^\/(?:metrics|v1\/node|v1\/leases\/1)/.test(path) ? [] : types) {
          const init = accept === undefined ? {} : { headers: { accept } };
          const answer = await send(url + path, { ...init, method: "HEAD" });
          assertEquals(answer, await send(url + path, init), `${path} ${accept}`);
        }
        // The answer ends with its head, or the next one would not be read.
        const { text } = await rawExchange(port, head(`HEAD ${path}`));
        assertEquals(text.indexOf("\r\n\r\n"), text.length - 4, path);
      }
    }),
);

Deno.test("streaming responses set X-Accel-Buffering: no", () =>
  withNode(async (url) => {
    const headers = { accept: "application/x-ndjson" };
    for (const path of ["/v1/watch", "/v1/kv", "/kv", "/v1/snapshot"]) {
      const answer = await send(url + path, { headers });
      assertEquals(answer.headers["x-accel-buffering"], "no", path);
    }
    assertEquals((await send(`${url}/v1/kv`)).headers["x-accel-buffering"], undefined);
  }));

Deno.test("a request with no Host header or with two gets 400 invalid_argument", () =>
  withNode(async (url) => {
    const port = Number(new URL(url).port);
    for (const lines of ["", "Host: a\r\nHost: a\r\n", "Host: a\r\nhost: b\r\n"]) {
      const { status, text } = await rawExchange(port, `GET /health HTTP/1.1\r\n${lines}\r\n`);
      assertEquals(status, 400, lines);
      assertStringIncludes(text, "\r\ncontent-type: application/json\r\n");
      const { error } = JSON.parse(text.slice(text.indexOf("\r\n\r\n")));
      assertEquals([error.code, error.outcome], ["invalid_argument", "not_applied"]);
      assertStringIncludes(error.message.toLowerCase(), "host");
    }
  }));

Deno.test("the response's Content-Type follows the preferences in the Accept header", () =>
  withNode(async (url) => {
    const [json, bytes] = ["application/json", "application/octet-stream"];
    const cases: readonly (readonly [accept: string, type: string])[] = [
      [bytes, bytes],
      ["*/*", json],
      ["application/*", json],
      [`${bytes};q=0`, json],
      [`${bytes};q=0, */*`, json],
      [`${bytes};q=0.000, ${json};q=0.1`, json],
      [`*/*, ${bytes};q=0`, json],
      [`${bytes};q=0.5, ${json}`, json],
      [`${bytes}, ${json};q=0.5`, bytes],
      [`${json};q=0.4, ${bytes};q=0.5`, bytes],
      [`${bytes};q=0.5, */*;q=0.1`, bytes],
      [`${bytes};q=0.5, */*`, json],
      // What names a type counts more than a wildcard, whatever its quality.
      [`*/*;q=0.9, ${json};q=0.1, ${bytes};q=0.5`, bytes],
      [`application/*;q=0.9, ${bytes};q=0.5`, json],
      ["Application/Octet-Stream;Q=1", bytes],
    ];
    for (const [accept, type] of cases) {
      const { headers } = await send(`${url}/v1/kv/a`, { headers: { accept } });
      assertEquals([accept, headers["content-type"]], [accept, type]);
    }
  }));

Deno.test("GET and HEAD return 304 if If-None-Match matches the current ETag", () =>
  withNode(async (url) => {
    const { headers: { etag = "" } } = await send(`${url}/v1/kv/a`);
    const cases: readonly (readonly [condition: string, status: number])[] = [
      ["*", 304],
      [etag, 304],
      [`W/${etag}`, 304],
      [`"99", ${etag}`, 304],
      [`"99",W/${etag},"98"`, 304],
      ['"99"', 200],
      ['"99", W/"98"', 200],
    ];
    for (const method of ["GET", "HEAD"]) {
      for (const [condition, status] of cases) {
        const headers = { "if-none-match": condition };
        const answer = await send(`${url}/v1/kv/a`, { method, headers });
        assertEquals([condition, answer.status, answer.headers.etag], [condition, status, etag]);
        assertEquals(answer.headers["cache-control"], "no-store");
        assertEquals((await send(`${url}/v1/kv/none`, { method, headers })).status, 404);
      }
    }
  }));

Deno.test("a request with a foreign Host gets 403 from an open node, with or without an Origin header", () =>
  withNode(async (url) => {
    const port = Number(new URL(url).port);
    const other = `other.test:${port}`;
    for (const line of ["GET /kv/a", "OPTIONS /kv/a", "DELETE /kv/a", "GET /"]) {
      const page = head(line, [`Host: ${other}`, `Origin: http://${other}`]);
      const { status, text } = await rawExchange(port, page);
      assertEquals(status, 403, line);
      assertStringIncludes(text, "add it to --allow-unauthenticated");
    }
    assertEquals((await rawExchange(port, head("GET /kv/a", [`Host: ${other}`]))).status, 403);
    const own = [`Host: localhost:${port}`, `Origin: http://localhost:${port}`];
    assertEquals((await rawExchange(port, head("DELETE /kv/a", own))).status, 200);
    assertEquals((await rawExchange(port, head("DELETE /kv/a", [`Host: ${other}`]))).status, 403);
  }));

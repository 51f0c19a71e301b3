// The page for people: who gets it, and what it may do.

import { assertEquals } from "@std/assert";
import { gunzipSync } from "node:zlib";
import { appUnderTest, assertFailure } from "../app_under_test.ts";

const BROWSER = "text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8";

Deno.test("GET / returns the dashboard to clients that accept HTML, and 404 to all others", async () => {
  const { request } = appUnderTest();
  const page = await request("/", { headers: { accept: BROWSER } });
  assertEquals([page.status, page.headers.get("content-type")], [200, "text/html; charset=utf-8"]);
  for (const accept of [undefined, "*/*", "application/json", "application/json, */*;q=0.1"]) {
    const answer = await request("/", accept === undefined ? {} : { headers: { accept } });
    await assertFailure(answer, 404, "route_not_found");
  }
  for (const method of ["PUT", "POST", "DELETE", "OPTIONS"]) {
    const answer = await request("/", { method, headers: { accept: BROWSER } });
    await assertFailure(answer, 404, "route_not_found");
  }
});

Deno.test("the dashboard's Content-Security-Policy allows only its own origin, and all its assets are served", async () => {
  const { request } = appUnderTest();
  const page = await request("/", { headers: { accept: BROWSER } });
  const policy = page.headers.get("content-security-policy")?.split("; ") ?? [];
  const sources = policy.filter((rule) => rule.includes("-src"));
  assertEquals(sources.sort(), [
    "connect-src 'self'",
    "default-src 'none'",
    "img-src 'self'",
    "script-src 'self'",
    "style-src 'self'",
  ]);
  const asked = [...(await page.text()).matchAll(/(?:src|href)="([^"]+)"/g)].map(([, to = ""]) =>
    to
  );
  for (const path of asked) assertEquals((await request(path)).status, 200, path);
});

Deno.test("a dashboard asset is compressed only for clients that accept gzip", async () => {
  const { request } = appUnderTest();
  const get = (accepted: string) =>
    request("/ui/main.js", { headers: { "accept-encoding": accepted } });
  const compressed = await get("gzip, deflate, br");
  assertEquals(compressed.headers.get("content-encoding"), "gzip");
  const text = gunzipSync(await compressed.bytes()).toString();
  for (const accepted of ["", "br", "gzip;q=0"]) {
    assertEquals(await (await get(accepted)).text(), text);
  }
});

Deno.test("a dashboard asset returns 304 if If-None-Match has its ETag", async () => {
  const { request } = appUnderTest();
  const headers = { "if-none-match": (await request("/ui/main.js")).headers.get("etag")! };
  assertEquals((await request("/ui/main.js", { headers })).status, 304);
  assertEquals((await request("/ui/style.css", { headers })).status, 200);
});

// The dashboard inside an application's own Hono app.

import { assertEquals } from "@std/assert";
import { RaftKV } from "@raftkv/embed";
import { Hono } from "hono";
import { BrowserPage } from "../../process/browser_page.ts";
import { needs } from "../../support/needs.ts";

Deno.test(
  "[system] a dashboard mounted under a path prefix reads and writes keys, and requests nothing outside the prefix",
  needs("chromium"),
  async () => {
    await using kv = await RaftKV.open({ directory: ":memory:", appProtectsApi: true });
    await kv.put("greeting", "hello");
    const outside: string[] = [];
    const app = new Hono().route("/apps/store", kv.node.app).notFound((c) => {
      outside.push(c.req.path);
      return c.body(null, 404);
    });
    await using server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, app.fetch);
    await using page = await BrowserPage.open(`http://127.0.0.1:${server.addr.port}/apps/store/`);
    await page.shows("#nodes", /leader/);
    for (const name of ["Keys", "greeting", "Edit"]) await page.click(name);
    await page.fill("Value", "goodbye");
    await page.click("Save");
    await page.shows("#key pre", /goodbye/);
    assertEquals((await kv.get("greeting"))?.value, "goodbye");
    assertEquals(outside, []);
  },
);

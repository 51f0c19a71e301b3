// The files of the playground, as a node serves them.

import { assert, assertEquals, assertLess } from "@std/assert";
import { FILES } from "../../../server/page/built/playground.ts";
import { readModule } from "../../../tools/page/page_module.ts";
import { buildPlayground } from "../../../tools/page/playground.ts";
import { appUnderTest } from "../../server/app_under_test.ts";

Deno.test("the playground is built from the present source", async () => {
  const [held, built] = [await readModule("playground"), await buildPlayground()];
  assert(JSON.stringify(held) === JSON.stringify(built), "Run deno task page playground");
});

Deno.test("the playground is below 100 KB over the wire, without the script for seeds", async () => {
  const { request } = appUnderTest();
  let sizeBytes = 0;
  for (const name of Object.keys(FILES).filter((name) => name !== "seed.js")) {
    const path = name === "index.html" ? "/playground" : `/playground/${name}`;
    const response = await request(path, { headers: { "accept-encoding": "gzip" } });
    assertEquals(response.status, 200);
    sizeBytes += (await response.bytes()).length;
  }
  assertLess(sizeBytes, 100_000);
});

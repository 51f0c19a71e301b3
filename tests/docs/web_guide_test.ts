// The module of the guide to web frameworks, bundled twice as Next.js does, in Deno and Node.

import { assertEquals } from "@std/assert";
import { RaftKV } from "@raftkv/embed";
import { runOrThrow } from "../../tools/run.ts";
import { CHECKOUT, readBlocks } from "../support/harness/checkout.ts";
import { installLargePackage } from "../support/harness/large_package.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { needs } from "../support/needs.ts";

const APP = `
  import * as page from "./page.mjs";
  import * as route from "./route.mjs";

  const allowed = await Promise.all(Array.from({ length: 12 }, () => route.isAllowed("ada")));
  console.log(JSON.stringify({
    isShared: page.kv === route.kv && page.storage === route.storage,
    flags: [await page.flag("dark"), await route.flag("dark")],
    users: [await route.userOf(await page.logIn("ada")), await route.userOf("..")],
    cached: [await page.cached("a", async () => "1"), await route.cached("a", async () => "2")],
    other: await page.cached("a?b", async () => "3"),
    allowed: allowed.filter(Boolean).length,
  }));
  await page.kv.close();
`;

Deno.test(
  "[system] the web frameworks guide's module works in Node and Deno when bundled twice, sharing one client",
  needs("node"),
  async () => {
    using project = new TemporaryDirectory();
    installLargePackage("unstorage@1.17.6", project.path);
    const source = project.write(
      "store.ts",
      readBlocks("docs/guides/web-frameworks.md").join("\n"),
    );
    const bundle = ["bundle", "--quiet", "--config=deno.json", "--external=unstorage*", source];
    const copy = await runOrThrow(Deno.execPath(), bundle, { cwd: CHECKOUT });
    project.write("package.json", '{ "dependencies": { "unstorage": "*" } }');
    project.write("page.mjs", copy);
    project.write("route.mjs", copy);
    project.write("app.mjs", APP);

    for (const [program, ...flags] of [["node"], [Deno.execPath(), "run", "-A"]] as const) {
      await using kv = await RaftKV.open({
        directory: ":memory:",
        listen: "127.0.0.1:0",
        timeoutMs: 60_000,
      });
      const options = { cwd: project.path, env: { RAFTKV_ENDPOINTS: kv.node.url } };
      await kv.put("flags/dark", true);
      assertEquals(JSON.parse(await runOrThrow(program, [...flags, "app.mjs"], options)), {
        isShared: true,
        flags: [true, true],
        users: ["ada", null],
        cached: ["1", "1"],
        other: "3",
        allowed: 10,
      });
      const stored = await Array.fromAsync(kv.list({ start: "deno/" }));
      const lasting = stored.filter(({ lease }) => lease === undefined).map(({ key }) => key);
      assertEquals([stored.length, lasting], [5, ["flags/dark"]]);
      await kv.close();
      // A build loads the module without a store.
      await runOrThrow(program, [...flags, "page.mjs"], options);
    }
  },
);

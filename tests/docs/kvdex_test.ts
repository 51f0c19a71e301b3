// The example of the manual that needs kvdex, which is only on JSR. To run it, set `KVDEX` to
// `jsr:@olli/kvdex@4`, or to the `mod.ts` of a copy.

import { assertEquals } from "@std/assert";
import { runOrThrow } from "../../tools/run.ts";
import { blocksOf } from "../support/harness/code_blocks.ts";
import { InProcessCluster } from "../support/harness/in_process_cluster.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { TestOptions } from "../support/test_options.ts";

const ROOT = new URL("../../", import.meta.url);
const GUIDE = "docs/guides/deno-kv.md";
const KVDEX = Deno.env.get("KVDEX");

Deno.test(
  "the example of kvdex finds a document by an index, and refuses a duplicate",
  new TestOptions(KVDEX === undefined ? "needs kvdex from JSR, named by KVDEX" : null),
  async () => {
    await using site = new InProcessCluster();
    const { url } = await site.start({ data: ":memory:" });
    using directory = new TemporaryDirectory();
    const blocks = blocksOf(new Map([[GUIDE, await Deno.readTextFile(new URL(GUIDE, ROOT))]]));
    const program = blocks.find(({ text }) => text.includes("kvdex("))!.text
      .replace('"@olli/kvdex"', JSON.stringify(KVDEX)).replace("http://localhost:8001", url);
    const args = [
      "run",
      "--quiet",
      "--no-check",
      "--no-lock",
      "--allow-all",
      "--config",
      "deno.json",
    ];
    const file = directory.write("example.ts", program);
    const output = await runOrThrow(Deno.execPath(), [...args, file], { cwd: ROOT });
    assertEquals(output.trim().split("\n"), ["false", "1"]);
  },
);

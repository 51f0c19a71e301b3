// How `raftkv lock` and `raftkv elect` stop their programs under Wine.

import { assertEquals, assertStringIncludes } from "@std/assert";
import { InProcessCluster } from "../support/harness/in_process_cluster.ts";
import type { ConsoleProgram, Wine } from "./wine.ts";

/** Works for ever. After Ctrl-C it cleans up until it gets input. */
const JOB = `setInterval(() => {}, 1000);
Deno.addSignalListener("SIGINT", async () => {
  console.log("cleaning up");
  await Deno.stdin.read(new Uint8Array(1));
  Deno.exit(42);
});
console.log("working");`;

const WITHOUT_TASKKILL = "--deny-run=taskkill";

/** Runs the steps against a node on Linux. */
export async function lockSteps(t: Deno.TestContext, wine: Wine): Promise<void> {
  await using site = new InProcessCluster();
  const node = await site.start();
  const kv = site.connect(node);
  const claims = async () => (await kv.listPage({ prefix: "raftkv/" })).items;
  wine.write("job.js", JOB);
  wine.write("job.cmd", "@deno run job.js\r\n");
  const step = (name: string, line: string, work: (holder: ConsoleProgram) => Promise<void>) =>
    t.step(name, async () => {
      await using holder = wine.start(line.split(" "), { env: { RAFTKV_ENDPOINTS: node.url } });
      await holder.shows("working");
      await work(holder);
      assertEquals(await claims(), []);
    });
  const interrupt = async (holder: ConsoleProgram) => {
    holder.pressCtrlC();
    await holder.shows("cleaning up");
    assertEquals((await claims()).length, 1);
  };
  const lose = async (holder: ConsoleProgram) => {
    await kv.deleteRange({ prefix: "raftkv/" });
    await holder.exitCode();
    assertStringIncludes(holder.stderr, "Lost the");
  };

  for (const command of ["lock a", "elect a b"]) {
    const line = `deno task raftkv ${command} --ttl 60 -- .\\job.cmd`;
    await step(`losing the lock kills a program started from a .cmd file: ${command}`, line, lose);
  }
  const lock = "lock a --ttl 60 -- deno run job.js";
  const restricted = `deno run -A ${WITHOUT_TASKKILL} cli/main.ts ${lock}`;
  await step("losing the lock kills the program even without taskkill", restricted, lose);
  const line = `deno task raftkv ${lock}`;
  await step(
    "after the first Ctrl-C the lock is held while the program cleans up",
    line,
    async (holder) => {
      await interrupt(holder);
      await holder.write("\n");
      assertEquals(await holder.exitCode(), 42);
    },
  );
  await step("a second Ctrl-C kills the program during its clean-up", line, async (holder) => {
    await interrupt(holder);
    holder.pressCtrlC();
    assertEquals(await holder.exitCode(), 1);
  });
  await step("losing the lock kills the program during its clean-up", line, async (holder) => {
    await interrupt(holder);
    await lose(holder);
  });
}

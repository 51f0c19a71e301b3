// The README's cluster under Wine: its printed lines, a kill, a restart, a snapshot and a restore.

import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { join } from "node:path";
import { connect } from "@raftkv/client";
import { runOrThrow } from "../../tools/run.ts";
import { Ports } from "../support/harness/ports.ts";
import type { ConsoleProgram, Wine } from "./wine.ts";

const IDS = ["n1", "n2", "n3"];

/** Runs the steps, each of which starts the cluster on the data of the one before. */
export async function clusterSteps(t: Deno.TestContext, wine: Wine): Promise<void> {
  using reserved = new Ports();
  const ports = reserved.numbers.slice(0, IDS.length);
  const urls = ports.map((port) => `http://127.0.0.1:${port}`);
  const raftkv = (line: string) =>
    wine.paste(`set RAFTKV_ENDPOINTS=${urls.join()}`, `deno task raftkv ${line}`);
  const stored = new Map<string, unknown>();
  const env: Record<string, string> = {};
  const step = (name: string, work: (cluster: ConsoleProgram) => Promise<void>) =>
    t.step(name, async () => {
      await using cluster = wine.start(["deno", "task", "cluster", "--ports", ports.join()], {
        env,
      });
      await cluster.shows("Ctrl-C stops");
      for (const url of urls) assertEquals(await contentsAt(url), stored);
      await work(cluster);
    });

  await step("the lines that the cluster prints work in cmd", async (cluster) => {
    const [put, get, status, set] = cluster.stdout.match(/(?<=^ {2})(?:curl|set) .*/gm)!;
    assertStringIncludes(await curl(wine, put), '"revision"');
    assertStringIncludes(await curl(wine, get!), '"value":"RaftKV"');
    assertStringIncludes(await curl(wine, status!), '"n3"');
    await wine.paste(set!, "deno task raftkv put db.host postgres.internal");
    stored.set("name", "RaftKV").set("db.host", "postgres.internal");
    await cluster.kill();
  });
  await step("the data survives a kill", async (cluster) => {
    await raftkv("snapshot take");
    await raftkv("put after snapshot");
    stored.set("after", "snapshot");
    await stop(cluster);
    const files = IDS.flatMap((id) => [...Deno.readDirSync(join(wine.clone, "data", id))]);
    assert(files.some(({ name }) => name.startsWith("snap")));
  });
  await step("the data survives a snapshot and Ctrl-C", async (cluster) => {
    await raftkv("snapshot save saved.backup");
    await raftkv("del name");
    await stop(cluster);
  });
  env.RAFTKV_RESTORE = "saved.backup";
  await step("a restore brings the data back", stop);
}

async function stop(cluster: ConsoleProgram): Promise<void> {
  cluster.pressCtrlC();
  assertEquals(await cluster.exitCode(), 0, cluster.stdout + cluster.stderr);
}

async function contentsAt(url: string): Promise<Map<string, unknown>> {
  await using kv = connect({ endpoints: [url], discover: false });
  const { items } = await kv.listPage({ prefix: "", timeoutMs: 60_000 });
  return new Map(items.map(({ key, value }) => [key, value]));
}

/** Wine has no curl, so that of Linux gets the arguments as cmd has passed them on. */
async function curl(wine: Wine, line: string): Promise<string> {
  wine.write("arguments.js", "console.log(JSON.stringify(Deno.args));");
  const args = JSON.parse(await wine.paste(line.replace("curl", "deno run arguments.js")));
  return await runOrThrow("curl", ["--noproxy", "*", ...args]);
}

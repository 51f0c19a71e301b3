// After all nodes have died, a client causes no unhandled rejection, and once it is closed it does
// not keep the program alive.

import { assertEquals } from "@std/assert";
import { Cluster } from "../../support/harness/processes/cluster.ts";
import { Program } from "../../support/harness/program.ts";
import { until } from "../../support/harness/until.ts";
import { bundle } from "../contract/bundle.ts";
import { needs } from "../../support/needs.ts";
import { heavy } from "../../support/heavy.ts";

async function outlivedBy(runtime: string, args: readonly string[]): Promise<void> {
  await using cluster = await Cluster.start();
  const directory = await Deno.makeTempDir();
  const script = await bundle(new URL("./dying_program.ts", import.meta.url));
  const run = `await globalThis.outlive(${JSON.stringify(cluster.urls)});\n`;
  await Deno.writeTextFile(`${directory}/program.mjs`, `${script}\n${run}`);
  await using program = new Program(runtime, [...args, `${directory}/program.mjs`]);
  await until("it to be ready", () => {
    if (program.hasEnded) throw new Error(program.stderr);
    return program.stdout === "ready\n";
  });
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  await until("it to end", () => program.hasEnded);
  assertEquals([(await program.ended).code, program.stderr], [0, ""]);
  await Deno.remove(directory, { recursive: true });
}

Deno.test(
  "a Deno program survives the death of all nodes, and exits cleanly after closing its client",
  heavy,
  () => outlivedBy(Deno.execPath(), ["run", "--quiet", "--no-prompt", "--allow-net"]),
);

Deno.test(
  "[system] a Node program survives the death of all nodes, and exits cleanly after closing its client",
  needs("node"),
  () => outlivedBy("node", []),
);

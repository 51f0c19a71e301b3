// Deno opens its debugger at SIGUSR1, on a fixed port. So the node runs in a network of its own.

import { assertEquals } from "@std/assert";
import { nodeInvocation } from "../../cli/program.ts";
import { Program } from "../support/harness/program.ts";
import { runOrThrow } from "../../tools/run.ts";
import { MAIN } from "../support/harness/served_node.ts";
import { until } from "../support/harness/until.ts";
import { NETWORK_NAMESPACES } from "../deploy/namespaces.ts";
import { needs } from "../support/needs.ts";

needs(NETWORK_NAMESPACES).test("a node closes the debugger that SIGUSR1 opens", async () => {
  const serve = ["serve", "--listen", "127.0.0.1:8001", "--data", ":memory:"];
  const { executable, args } = nodeInvocation(MAIN, { dataDir: ".", args: serve });
  const line = [executable, ...args.filter((arg) => arg !== "--quiet")];
  const inOwnNetwork = ["--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"];
  await using node = new Program("unshare", [...inOwnNetwork, ...line]);
  await until("it to lead", () => node.stdout.includes("leads in term"));
  // Deno listens for the signal only after half a second.
  await until("the debugger to open", () => {
    if (node.stderr.includes("Debugger listening")) return true;
    node.signal("SIGUSR1");
    return false;
  });
  const inside = (...words: string[]) =>
    runOrThrow("nsenter", ["--net", `--target=${node.pid}`, ...words]);
  await until("it to close", async () => !(await inside("ss", "-Hltn")).includes(":9229"));
  await inside("curl", "--fail", "--noproxy", "*", "http://127.0.0.1:8001/readyz");
  node.signal("SIGTERM");
  assertEquals((await node.ended).code, 0);
});

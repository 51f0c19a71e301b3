// Nodes whose terminal closes: those started with nohup keep running.

import { assertEquals } from "@std/assert";
import { nodeInvocation } from "../../cli/program.ts";
import { Ports } from "../../tools/harness/ports.ts";
import { Program } from "../../tools/harness/program.ts";
import { MAIN } from "../../tools/harness/served_node.ts";
import { until } from "../../tools/harness/until.ts";
import { needs } from "../support/needs.ts";

/** Ways to start a node: the signal trap, and the permissions of the node. */
const STARTS = [
  { name: "by nohup", trap: "trap '' HUP; ", mayAll: true, stays: true },
  { name: "as it is", trap: "", mayAll: true, stays: false },
  // The node cannot read its ignored signals, only that it has no terminal.
  { name: "by nohup, with few permissions", trap: "trap '' HUP; ", mayAll: false, stays: true },
];

for (const { name, trap, mayAll, stays } of STARTS) {
  needs("bash").test(
    `a node started ${name} ${stays ? "outlives" : "ends with"} its terminal`,
    async () => {
      using ports = new Ports();
      const host = `127.0.0.1:${ports.numbers[0]}`;
      const serve = ["serve", "--listen", host, "--data", ":memory:"];
      const { executable, args } = mayAll
        ? { executable: Deno.execPath(), args: ["run", "--quiet", "--allow-all", MAIN, ...serve] }
        : nodeInvocation(MAIN, { dataDir: ".", args: serve });
      const line = [executable, ...args].map((word) => `'${word}'`).join(" ");
      await using node = new Program("bash", ["-c", `${trap}exec ${line}`]);
      await until("it to lead", () => node.stdout.includes("leads in term"));
      node.signal("SIGHUP");
      if (stays) {
        for (let request = 0; request < 20; request++) {
          const response = await fetch(`http://${host}/kv/k`, {
            method: "PUT",
            body: '{"value":1}',
          });
          assertEquals((await response.json()).revision > request, true);
        }
        node.signal("SIGTERM");
      }
      assertEquals([(await node.ended).code, node.stderr], [0, ""]);
    },
  );
}

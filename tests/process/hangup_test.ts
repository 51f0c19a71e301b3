// Nodes whose terminal closes: those started with nohup keep running.

import { assertEquals } from "@std/assert";
import { nodeCommandLine } from "../../cli/program.ts";
import { CHECKOUT } from "../support/harness/checkout.ts";
import { Shell } from "../support/harness/install/shell.ts";
import { Ports } from "../support/harness/ports.ts";
import { Program } from "../support/harness/program.ts";
import { MAIN } from "../support/harness/processes/served_node.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { until } from "../support/harness/until.ts";
import { LINUX, needs } from "../support/needs.ts";

/** On a terminal, nohup also replaces the input. */
const NOHUP = "nohup </dev/null";

/** Ways to start a node: the words before its command, and its permissions. */
const STARTS = [
  { name: "by nohup", lead: NOHUP, mayAll: true, stays: true },
  { name: "without nohup", lead: "", mayAll: true, stays: false },
  // The node cannot read its ignored signals, only that it has no terminal.
  { name: "by nohup with restricted Deno permissions", lead: NOHUP, mayAll: false, stays: true },
];

for (const { name, lead, mayAll, stays } of STARTS) {
  Deno.test(
    `[system] a node started ${name} ${stays ? "outlives" : "ends with"} its terminal`,
    needs("bash"),
    async () => {
      using ports = new Ports();
      const host = `127.0.0.1:${ports.numbers[0]}`;
      const serve = ["serve", "--listen", host, "--data", ":memory:"];
      const { executable, args } = mayAll
        ? { executable: Deno.execPath(), args: ["run", "--quiet", "--allow-all", MAIN, ...serve] }
        : nodeCommandLine(MAIN, { dataDir: ".", args: serve });
      const line = [executable, ...args].map((word) => `'${word}'`).join(" ");
      await using node = new Program("bash", ["-c", `exec ${lead} ${line}`]);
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

Deno.test(
  "[system] deno task cluster started by nohup keeps serving after its terminal closes",
  needs(LINUX, "script"),
  async () => {
    using ports = new Ports();
    using files = new TemporaryDirectory();
    const [port] = ports.numbers;
    const log = files.write("log", "");
    const start = files.write(
      "start",
      `set -m
    nohup deno task cluster --ports ${port} --data ${files.path}/data >${log} 2>&1 &
    until grep -q 'is up' ${log} || ! kill -0 $!; do sleep 0.1; done
    kill -HUP -$!
    echo "job $!"`,
    );
    const [, said] = await new Shell(CHECKOUT).run(`script -qec 'bash ${start}' /dev/null`);
    const group = -Number(/job (\d+)/.exec(said)![1]);
    try {
      for (let request = 0; request < 20; request++) {
        const init = { method: "PUT", body: '{"value":1}' };
        const response = await fetch(`http://127.0.0.1:${port}/kv/k`, init);
        assertEquals(response.status, 200, await response.text());
      }
    } finally {
      Deno.kill(group, "SIGKILL");
    }
  },
);

// A node with few file descriptors, and more clients than that.

import { assertEquals, assertStringIncludes } from "@std/assert";
import { nodeCommandLine } from "../../cli/program.ts";
import { rawConnect } from "../support/harness/protocols/raw_http.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { Program } from "../support/harness/program.ts";
import { MAIN } from "../support/harness/processes/served_node.ts";
import { until } from "../support/harness/until.ts";
import { needs } from "../support/needs.ts";

function serve(dataDir: string, data: string): Program {
  const flags = ["serve", "--listen", "127.0.0.1:0", "--data", data];
  const { executable, args } = nodeCommandLine(MAIN, { dataDir, args: flags });
  return new Program("bash", ["-c", 'ulimit -n 256; exec "$@"', "bash", executable, ...args]);
}

async function portOf(node: Program): Promise<number> {
  return Number(await until("the start", () => /started on \S+:(\d+)/.exec(node.stdout)?.[1]));
}

async function assertServes(port: number): Promise<void> {
  const url = `http://127.0.0.1:${port}/v1`;
  const put = await fetch(`${url}/kv/k`, { method: "PUT", body: '{"value":1}' });
  assertEquals(put.status, 200, await put.text());
  // A snapshot opens files.
  const snapshot = await fetch(`${url}/snapshot`, { method: "POST" });
  assertEquals(snapshot.status, 200, await snapshot.text());
}

Deno.test(
  "[system] a node limited to 256 file descriptors keeps serving during and after 1,000 idle connections",
  needs("bash"),
  async () => {
    using directory = new TemporaryDirectory();
    await using node = serve(directory.path, `${directory.path}/n1`);
    const port = await portOf(node);
    {
      using clients = new DisposableStack();
      for (let count = 0; count < 1_000; count++) clients.use(await rawConnect(port));
      await assertServes(port);
    }
    await assertServes(port);
    assertStringIncludes(node.stdout, "the limit of open files (ulimit -n) allows no more");
  },
);

Deno.test(
  "[system] a node logs an accept failure when it runs out of file descriptors, and serves again afterwards",
  needs("bash"),
  async () => {
    using directory = new TemporaryDirectory();
    // Without a directory, the node keeps no descriptors free.
    await using node = serve(directory.path, ":memory:");
    const port = await portOf(node);
    {
      using clients = new DisposableStack();
      for (let count = 0; count < 300; count++) clients.use(await rawConnect(port));
      const report = "cannot accept all connections: Too many open files";
      await until("the report", () => node.stdout.includes(report));
    }
    await assertServes(port);
  },
);

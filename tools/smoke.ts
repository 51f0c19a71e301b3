// Runs the README's lines against a built program: `deno task stress smoke dist/raftkv`.

import { assertEquals } from "@std/assert";
import { parseArgs } from "@std/cli/parse-args";
import { readBlocks } from "../tests/support/harness/checkout.ts";
import { Ports } from "../tests/support/harness/ports.ts";
import { Program } from "../tests/support/harness/program.ts";
import { runOrThrow } from "./run.ts";
import { TemporaryDirectory } from "../tests/support/harness/temporary_directory.ts";
import { until } from "../tests/support/harness/until.ts";
import { usageError } from "./usage_error.ts";

const TASK = "stress smoke";
const HELP = `deno task stress smoke [--running] COMMAND...

Starts a cluster with COMMAND in place of raftkv, runs the README's lines, and checks
that a write survives a restart. COMMAND is dist/raftkv, or deno -A dist/raftkv.js.

--running   only run the lines, against an empty cluster on ports 8001 to 8003`;

const README_PORTS = [8001, 8002, 8003];

const flags = parseArgs(Deno.args, {
  boolean: ["help", "running"],
  alias: { help: "h" },
  stopEarly: true,
});

if (flags.help) {
  console.log(HELP);
  Deno.exit(0);
}

const [program = "", ...args] = flags._.map(String);
if (program === "") usageError(TASK, "Cannot start: Name the command to test");

if (flags.running) await followReadme(README_PORTS);
else await testOwnCluster();
console.log("The README's lines work");

async function testOwnCluster(): Promise<void> {
  using directory = new TemporaryDirectory();
  using reserved = new Ports();
  const ports = reserved.numbers.slice(0, README_PORTS.length);
  const line = ["cluster", "--data", directory.path, "--ports", ports.join()];
  await whileRunning(line, () => followReadme(ports));
  await whileRunning(line, async () => {
    assertEquals(await shell('"$@" get db.host --raw', ports), "postgres.internal");
  });
}

/** Starts a cluster, does the work, and stops the cluster as Ctrl-C does. */
async function whileRunning(line: readonly string[], work: () => Promise<void>): Promise<void> {
  await using cluster = new Program(program, [...args, ...line]);
  await until(
    "the cluster",
    () => cluster.hasEnded || cluster.stdout.includes("The cluster is up"),
  );
  if (cluster.hasEnded) throw new Error(`Cannot start the cluster: ${cluster.stderr}`);
  await work();
  cluster.signal("SIGINT");
  assertEquals((await cluster.ended).code, 0, cluster.stderr);
}

/** Runs the block with curl, and compares its output with the next block. */
async function followReadme(ports: readonly number[]): Promise<void> {
  // A container is healthy before its cluster has a leader.
  for (const port of ports) {
    await until(`port ${port}`, () => shell(`curl -fsS http://localhost:${port}/readyz`, ports));
  }
  const blocks = readBlocks("README.md");
  const at = blocks.findIndex((block) => /^curl /m.test(block));
  if (at < 0) throw new Error("Cannot find the lines with curl in README.md");
  const outputs: string[] = [];
  for (const line of blocks[at]!.split("\n")) {
    const command = line.replace(/^npx .* task raftkv/, '"$@"')
      .replace(/800[1-3]/, (port) => `${ports[README_PORTS.indexOf(Number(port))]}`);
    outputs.push(await shell(command, ports));
  }
  assertEquals(outputs.join("\n"), blocks[at + 1]);
}

/** Runs a line in which `"$@"` is the program, and returns its output. */
async function shell(line: string, ports: readonly number[]): Promise<string> {
  const env = {
    RAFTKV_ENDPOINTS: ports.map((port) => `http://127.0.0.1:${port}`).join(),
    no_proxy: "localhost,127.0.0.1",
  };
  return (await runOrThrow("sh", ["-c", line, "sh", program, ...args], { env })).trim();
}

// Runs a scenario at one size, and measures the CPU time of its commands.

import { processStat, TICKS_PER_SECOND } from "../../cli/process_table.ts";
import { Network } from "../../tests/support/harness/processes/network.ts";
import { ServedNode } from "../../tests/support/harness/processes/served_node.ts";
import { TemporaryDirectory } from "../../tests/support/harness/temporary_directory.ts";
import { runOrThrow } from "../../tools/run.ts";
import { watchCpu } from "../compare/cpu_time.ts";
import { interruption } from "../fleet/interruption.ts";
import type { Times } from "./growth.ts";
import type { Scenario, Stage } from "./scenarios.ts";

/** The path of the bundle, and the number of keys. */
interface Plan {
  readonly program: string;
  readonly count: number;
}

/**
 * Runs a scenario against a new node. No other child of this process may end meanwhile, since its
 * time would count.
 *
 * @throws {Error} if a command fails, or leaves out some of its work
 */
export async function measure(scenario: Scenario, { program, count }: Plan): Promise<Times> {
  using directory = new TemporaryDirectory();
  using network = new Network({ size: 0 });
  await using owned = new AsyncDisposableStack();
  const nodes: ServedNode[] = [];
  const flags = ["--history-revisions-max", `${10 * count}`];
  const startNode = async () => {
    const own = { id: "n1", url: network.reserveUrl(), dataDir: ":memory:", main: program };
    const node = owned.use(new ServedNode({ ...own, origin: [], flags }));
    node.start();
    await node.client.count();
    nodes.push(node);
    return node;
  };
  const node = await startNode();
  const times = new Map<string, number>();
  const time: Stage["time"] = async (name, line, expected) => {
    const [nodesMs, beforeMs] = [watchCpu({ nodes }), endedChildrenMs()];
    const args = ["run", "-qA", "--no-config", program, ...line.split(" ")];
    const stdout = await runOrThrow(Deno.execPath(), args, {
      cwd: directory.path,
      env: { RAFTKV_ENDPOINTS: node.url, DENO_KV_ACCESS_TOKEN: "unchecked" },
      signal: interruption,
    });
    times.set(name, nodesMs() + endedChildrenMs() - beforeMs);
    requireOutput(line, { stdout, expected });
  };
  await scenario.run({ count, directory, node, startNode, time });
  return times;
}

function requireOutput(
  line: string,
  { stdout, expected }: { readonly stdout: string; readonly expected: number | string },
): void {
  const isFound = typeof expected === "number"
    ? stdout.split("\n").length > expected
    : stdout.replaceAll(/(?<=\d),(?=\d)/g, "").includes(expected);
  if (isFound) return;
  const wanted = typeof expected === "number" ? `line ${expected}` : `"${expected}"`;
  throw new Error(`Cannot find ${wanted} in the output of ${line}: ${stdout.slice(-500)}`);
}

function endedChildrenMs(): number {
  return 1_000 * (processStat("self")?.endedChildrenCpuTicks ?? NaN) / TICKS_PER_SECOND;
}

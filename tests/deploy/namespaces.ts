// Scenarios with a network, mounts and processes of their own, all of which end with them.

import { fileURLToPath } from "node:url";
import { assert } from "@std/assert";
import { succeeds } from "../storage/real_disk/facilities.ts";
import { isInstalled } from "../support/harness/installed.ts";
import { type Need, probe } from "../support/needs.ts";
import { run } from "../../tools/run.ts";

const NAMESPACES = ["--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"];

/** The need of a test that runs scenarios. */
export const NETWORK_NAMESPACES: Need = await probe(async () => {
  const missing = ["ip", "curl"].find((program) => !isInstalled(program));
  if (missing !== undefined) return `${missing} is not installed`;
  const works = await succeeds("unshare", [
    ...[...NAMESPACES, "sh", "-ec"],
    `ip link add engine type bridge
  for program in nsenter chroot setpriv flock useradd curl; do command -v $program; done`,
  ]);
  return works ? null : "needs root, iproute2, util-linux, useradd, curl and network namespaces";
});

/** Runs a module as the first process of new namespaces, with JSON as its first argument. */
export async function runScenario(module: URL, input: unknown): Promise<void> {
  const deno = [Deno.execPath(), "run", "-A", "--quiet", fileURLToPath(module)];
  const { success, stderr } = await new Deno.Command("unshare", {
    args: [...NAMESPACES, ...deno, JSON.stringify(input)],
    // The machine's proxy is not in that network.
    env: { NO_PROXY: "*", no_proxy: "*" },
    stdout: "inherit",
  }).output();
  assert(success, new TextDecoder().decode(stderr));
}

/** Makes the network of a scenario, in which it has `address`, and gives it an empty `/run`. */
export async function openNetwork(address: string): Promise<void> {
  assert(Deno.pid === 1, "Cannot make a network: Only runScenario may start a scenario");
  await shell(`
    mount -t tmpfs none /run
    ip link set lo up
    ip link add engine address 02:00:00:00:00:01 type bridge
    ip addr add ${address}/24 dev engine
    ip link set engine up`);
}

/** Adds a network namespace with a name and an address to the network. */
export async function addToNetwork(name: string, address: string): Promise<void> {
  await shell(`
    ip netns add ${name}
    ip link add to${address} type veth peer name eth0 netns ${name}
    ip link set to${address} master engine up
    ip -n ${name} link set lo up
    ip -n ${name} addr add ${address}/24 dev eth0
    ip -n ${name} link set eth0 up`);
}

/**
 * Runs lines in bash and returns their output.
 *
 * @throws {Error} if one fails, or they take two minutes
 */
export async function shell(script: string, cwd = "/"): Promise<string> {
  const args = ["-e", "-o", "pipefail", "-c", script];
  const signal = AbortSignal.timeout(120_000);
  const { code, stdout, stderr } = await run("bash", args, { cwd, signal });
  const output = stdout + stderr;
  if (code !== 0) throw new Error(`Cannot run these lines:\n${script}\n${output}`);
  return output;
}

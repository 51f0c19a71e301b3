// Deno opens its debugger at SIGUSR1, on a fixed port. So the program runs in a network of its own.

import { assertEquals } from "@std/assert";
import { nodeCommandLine } from "../../cli/program.ts";
import { Program } from "../support/harness/program.ts";
import { runOrThrow } from "../../tools/run.ts";
import { MAIN } from "../support/harness/processes/served_node.ts";
import { until } from "../support/harness/until.ts";
import { NETWORK_NAMESPACES } from "../deploy/namespaces.ts";
import { needs } from "../support/needs.ts";

const NEEDS = needs(NETWORK_NAMESPACES);

const IN_OWN_NETWORK = ["--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"];
const RAFTKV = [Deno.execPath(), "run", "--allow-all", MAIN];

Deno.test(
  "[system] serve without FFI, watch, run and lock close the Deno inspector port that SIGUSR1 opens",
  NEEDS,
  async () => {
    const serve = ["serve", "--listen", "127.0.0.1:8001", "--data", ":memory:"];
    const { executable, args } = nodeCommandLine(MAIN, { dataDir: ".", args: serve });
    const line = [executable, ...args.filter((arg) => arg !== "--quiet" && arg !== "--allow-ffi")];
    await using node = new Program("unshare", [...IN_OWN_NETWORK, ...line]);
    await until("it to lead", () => node.stdout.includes("leads in term"));
    await assertClosesDebugger(node);
    const curl = ["curl", "--fail", "--noproxy", "*", "http://127.0.0.1:8001/readyz"];
    await runOrThrow("nsenter", [...networkOf(node), ...curl]);

    const watch = [...RAFTKV, "watch", "--initial", "--node", "http://127.0.0.1:8001"];
    const env = { NO_PROXY: "*" };
    await using watcher = new Program("nsenter", [...networkOf(node), ...watch], { env });
    await until("it to watch", () => watcher.stdout.includes("all keys"));
    await assertClosesDebugger(watcher);
    await assertStops(watcher);

    const script = `trap 'echo USR1' USR1; trap 'exit 0' TERM
    echo ready; while read -t 0.05 || [ $? -gt 128 ]; do :; done`;
    for (const name of ["run", "lock"]) {
      const wrap = [
        ...RAFTKV,
        name,
        "a",
        ...name === "run" ? ["--allow-empty"] : [],
        "--node",
        "http://127.0.0.1:8001",
        "--",
        "bash",
        "-c",
        script,
      ];
      await using wrapper = new Program("nsenter", [...networkOf(node), ...wrap], { env });
      await until("the program", () => wrapper.stdout.includes("ready"));
      await assertClosesDebugger(wrapper);
      await until("the program to get the signal", () => wrapper.stdout.includes("USR1"));
      await assertStops(wrapper);
    }
    await assertStops(node);
  },
);

Deno.test(
  "[system] raftkv proxy closes the Deno inspector port that SIGUSR1 opens",
  NEEDS,
  async () => {
    await using proxy = new Program("unshare", [...IN_OWN_NETWORK, ...RAFTKV, "proxy"]);
    await until("it to listen", () => proxy.stdout.includes("forwarding"));
    await assertClosesDebugger(proxy);
    await assertStops(proxy);
  },
);

Deno.test(
  "[system] serve ignores SIGUSR1, also with the permissions of a node of raftkv cluster",
  NEEDS,
  async () => {
    const serve = ["serve", "--listen", "127.0.0.1:8001", "--data", ":memory:"];
    const { executable, args } = nodeCommandLine(MAIN, { dataDir: ".", args: serve });
    for (
      const line of [[...RAFTKV, ...serve], [
        executable,
        ...args.filter((arg) => arg !== "--quiet"),
      ]]
    ) {
      await using node = new Program("unshare", [...IN_OWN_NETWORK, ...line]);
      await until("it to lead", () => node.stdout.includes("leads in term"));
      assertEquals(await ignoresSigusr1(node), true);
      node.signal("SIGUSR1");
      await assertStops(node);
      assertEquals(node.stderr.includes("Debugger"), false);
    }
  },
);

async function ignoresSigusr1({ pid }: Program): Promise<boolean> {
  const [, mask] = /^SigIgn:\s*(\w+)/m.exec(await Deno.readTextFile(`/proc/${pid}/status`))!;
  return (BigInt(`0x${mask}`) & 1n << 9n) !== 0n;
}

async function assertClosesDebugger(program: Program): Promise<void> {
  // Deno listens for the signal only after half a second.
  await until("the debugger to open", () => {
    if (program.stderr.includes("Debugger listening")) return true;
    program.signal("SIGUSR1");
    return false;
  });
  const listening = () => runOrThrow("nsenter", [...networkOf(program), "ss", "-Hltn"]);
  await until("it to close", async () => !(await listening()).includes(":9229"));
}

async function assertStops(program: Program): Promise<void> {
  program.signal("SIGTERM");
  assertEquals((await program.ended).code, 0, program.stderr);
}

function networkOf({ pid }: Program): string[] {
  return ["--net", `--target=${pid}`];
}

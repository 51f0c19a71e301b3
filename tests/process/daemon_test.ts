// What a node learns from its process: whether it is a daemon, and why it cannot listen.

import { assertEquals, assertStringIncludes } from "@std/assert";
import { Program } from "../support/harness/program.ts";
import { run } from "../../tools/run.ts";
import { MAIN } from "../support/harness/processes/served_node.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { until } from "../support/harness/until.ts";
import { NETWORK_NAMESPACES } from "../deploy/namespaces.ts";
import { LINUX, needs } from "../support/needs.ts";

const SERVE =
  `exec env --default-signal=HUP '${Deno.execPath()}' run -qA '${MAIN}' serve --data :memory:`;

Deno.test(
  "[system] a node without a terminal survives SIGHUP and still reloads its secret file",
  needs(LINUX),
  async () => {
    using directory = new TemporaryDirectory();
    const secret = directory.write("secret", "the secret at the start");
    const line = `${SERVE} --listen 0 --secret-file '${secret}' < /dev/null`;
    await using node = new Program("setsid", ["sh", "-c", line]);
    await until("it to lead", () => node.stdout.includes("leads in term"));
    node.signal("SIGHUP");
    directory.write("secret", "the secret after the signal");
    await until("the reload", () => node.hasEnded || node.stdout.includes("uses the new secret"));
    assertEquals(node.hasEnded, false);
  },
);

Deno.test(
  "[system] SIGHUP stops a node that has a controlling terminal, even if stdin is /dev/null",
  needs(LINUX, "script"),
  async () => {
    const line = `${SERVE} --listen 0 < /dev/null`;
    await using terminal = new Program("script", ["-qec", line, "/dev/null"]);
    const [, pid] = await until("the start", () => /as process (\d+)\D/.exec(terminal.stdout));
    Deno.kill(Number(pid), "SIGHUP");
    try {
      await until("its end", () => terminal.hasEnded);
    } finally {
      if (!terminal.hasEnded) Deno.kill(Number(pid), "SIGKILL");
    }
    assertEquals((await terminal.ended).code, 0);
  },
);

Deno.test(
  "[system] serve exits with 1 and names the --listen address if the machine does not have that address",
  needs(NETWORK_NAMESPACES),
  async () => {
    // The loopback interface of a new namespace is down.
    const { code, stderr } = await run("unshare", [
      "-n",
      "sh",
      "-c",
      `${SERVE} --listen '[::1]:8001'`,
    ]);
    assertEquals(code, 1);
    assertStringIncludes(stderr, "Cannot listen on [::1]:8001: ");
    assertStringIncludes(stderr, '--listen is "[::1]:8001"');
  },
);

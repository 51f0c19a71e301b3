// docs/deployment.md and the unit that it installs, with network namespaces in place of hosts.

import { assertEquals } from "@std/assert";
import { EXIT, NO_RESTART_EXIT_CODES } from "../../cli/exit_code.ts";
import { CHECKOUT, read, readBlocks } from "../support/harness/checkout.ts";
import { prepareInstallation } from "../deploy/installation.ts";
import type { Manual } from "../deploy/manual_scenario.ts";
import { NETWORK_NAMESPACES, runScenario, shell } from "../deploy/namespaces.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { needs } from "../support/needs.ts";

const UNIT = read("deploy/raftkv.service");

Deno.test("the systemd unit's RestartPreventExitStatus lists the exit codes that a restart cannot fix", () => {
  const [, codes = ""] = /^RestartPreventExitStatus=(.*)$/m.exec(UNIT) ?? [];
  assertEquals(codes.split(" ").map(Number), [EXIT.usage, ...NO_RESTART_EXIT_CODES]);
});

Deno.test(
  "[system] systemd-analyze verify reports no problem with raftkv.service",
  needs("systemd-analyze"),
  async () => {
    using directory = new TemporaryDirectory();
    // The program must exist.
    const unit = UNIT.replace("/usr/local/bin/raftkv", `"${CHECKOUT}deploy/raftkv"`);
    const output = await shell(
      `systemd-analyze verify "${directory.write("raftkv.service", unit)}"`,
    );
    // It only warns of an unknown setting, and also of faults in the machine's own units.
    assertEquals(output.split("\n").filter((line) => line.includes("raftkv")), []);
  },
);

Deno.test(
  "[system] the cluster of docs/deployment.md starts with TLS and authentication, and rotates all credentials under load",
  needs(NETWORK_NAMESPACES),
  async () => {
    using directory = new TemporaryDirectory();
    const manual: Manual = {
      ...await prepareInstallation(directory.path),
      denoKvGuide: readBlocks("docs/guides/deno-kv.md", "Move a program and its data").join("\n"),
    };
    await runScenario(new URL("../deploy/manual_scenario.ts", import.meta.url), manual);
  },
);

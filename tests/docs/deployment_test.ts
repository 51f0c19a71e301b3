// docs/deployment.md and the unit that it installs, with network namespaces in place of hosts.

import { cpSync } from "node:fs";
import { dirname } from "node:path";
import { assertEquals } from "@std/assert";
import { BEYOND_RESTART, EXIT } from "../../cli/exit_code.ts";
import { CHECKOUT, read, readBlocks } from "../../tools/harness/checkout.ts";
import { copyContext } from "../deploy/image.ts";
import type { Manual } from "../deploy/manual_scenario.ts";
import { NETWORK_NAMESPACES, runScenario, shell } from "../deploy/namespaces.ts";
import { TemporaryDirectory } from "../../tools/harness/temporary_directory.ts";
import { needs } from "../support/needs.ts";

const UNIT = read("deploy/raftkv.service");

Deno.test("the unit restarts a node after those exit codes after which that helps", () => {
  const [, codes = ""] = /^RestartPreventExitStatus=(.*)$/m.exec(UNIT) ?? [];
  assertEquals(codes.split(" ").map(Number), [EXIT.usage, ...BEYOND_RESTART]);
});

needs("systemd-analyze").test("systemd finds no fault in the unit", async () => {
  using directory = new TemporaryDirectory();
  // The program must exist.
  const unit = UNIT.replace("/usr/local/bin/raftkv", `"${CHECKOUT}deploy/raftkv"`);
  const output = await shell(
    `systemd-analyze verify "${directory.write("raftkv.service", unit)}"`,
  );
  // It only warns of an unknown setting, and also of faults in the machine's own units.
  assertEquals(output.split("\n").filter((line) => line.includes("raftkv")), []);
});

needs(NETWORK_NAMESPACES).test(
  "the manual's cluster starts closed, and changes all credentials under load",
  async () => {
    using directory = new TemporaryDirectory();
    const checkout = `${directory.path}/raftkv`;
    copyContext(CHECKOUT, checkout);
    cpSync(`${CHECKOUT}deploy`, `${checkout}/deploy`, { recursive: true });
    const [bundle, ...blocks] = readBlocks("docs/deployment.md");
    // It may need the registry, which a scenario cannot reach.
    await shell(`PATH="${dirname(Deno.execPath())}:$PATH"\n${bundle}`, checkout);
    const manual: Manual = {
      checkout,
      blocks,
      denoKvGuide: readBlocks("docs/guides/deno-kv.md").join("\n"),
    };
    await runScenario(new URL("../deploy/manual_scenario.ts", import.meta.url), manual);
  },
);

// What an observer of the network sees of a cluster that has only a secret, a root token and its URLs.

import { NODE_MAIN } from "../support/harness/processes/served_node.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { BEFORE_RELEASE, needs } from "../support/needs.ts";
import type { Recording } from "./capture_scenario.ts";
import { NETWORK_NAMESPACES, runScenario } from "./namespaces.ts";

for (const way of ["serve", "startMember"] as const) {
  Deno.test(
    `[system] a capture of a join, writes, a backup and a healing shows no value and no token, with ${way}`,
    needs(NETWORK_NAMESPACES, "python3"),
    () => record({ way, isPlain: false }),
  );

  Deno.test(
    `[system] the same capture shows the values and the tokens under --tls-mode off, with ${way}`,
    needs(NETWORK_NAMESPACES, "python3", BEFORE_RELEASE),
    () => record({ way, isPlain: true }),
  );
}

async function record(options: Pick<Recording, "way" | "isPlain">): Promise<void> {
  using directory = new TemporaryDirectory();
  const recording: Recording = { ...options, main: NODE_MAIN, directory: directory.path };
  await runScenario(new URL("./capture_scenario.ts", import.meta.url), recording);
}

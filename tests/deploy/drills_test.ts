// The manual's drills on the manual's cluster. DRILL=name runs one of them.

import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { needs } from "../support/needs.ts";
import { prepareInstallation } from "./installation.ts";
import { NETWORK_NAMESPACES, runScenario } from "./namespaces.ts";

needs(NETWORK_NAMESPACES).test(
  "each drill succeeds by the manual's lines, under load",
  async () => {
    using directory = new TemporaryDirectory();
    const installation = await prepareInstallation(directory.path);
    await runScenario(new URL("./drills_scenario.ts", import.meta.url), installation);
  },
);

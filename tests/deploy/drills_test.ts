// The manual's drills on the manual's cluster. DRILL=name,name limits the second test to those.

import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { BEFORE_RELEASE, needs } from "../support/needs.ts";
import { prepareInstallation } from "./installation.ts";
import { NETWORK_NAMESPACES, runScenario } from "./namespaces.ts";

// The gate has time for one drill. A run of all of them includes it.
if (BEFORE_RELEASE.whyMissing !== null) {
  Deno.test(
    "[system] the manual's commands restore a cluster that has lost all its volumes",
    needs(NETWORK_NAMESPACES),
    () => runDrills("allVolumes"),
  );
}

Deno.test(
  "[system] each disaster recovery drill succeeds under load using the manual's commands",
  needs(NETWORK_NAMESPACES, BEFORE_RELEASE),
  () => runDrills(Deno.env.get("DRILL")),
);

async function runDrills(only: string | undefined): Promise<void> {
  using directory = new TemporaryDirectory();
  const installation = await prepareInstallation(directory.path);
  await runScenario(new URL("./drills_scenario.ts", import.meta.url), { ...installation, only });
}

// The manual's drills on the manual's cluster. DRILL=name,name limits the release tests to those.

import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { BEFORE_RELEASE, needs } from "../support/needs.ts";
import type { Drills } from "./drills_scenario.ts";
import { prepareInstallation } from "./installation.ts";
import { NETWORK_NAMESPACES, runScenario } from "./namespaces.ts";

// The gate has time for one drill. A run of all of them includes it.
if (BEFORE_RELEASE.whyMissing !== null) {
  Deno.test(
    "[system] the manual's commands restore a cluster that has lost all its volumes",
    needs(NETWORK_NAMESPACES),
    () => runDrills("secret", "allVolumes"),
  );
}

Deno.test(
  "[system] each disaster recovery drill succeeds under load using the manual's commands",
  needs(NETWORK_NAMESPACES, BEFORE_RELEASE),
  () => runDrills("secret", Deno.env.get("DRILL")),
);

Deno.test(
  "[system] each drill with certificate files succeeds under load using the manual's commands",
  needs(NETWORK_NAMESPACES, BEFORE_RELEASE),
  () => runDrills("files", Deno.env.get("DRILL")),
);

async function runDrills(certificates: Drills["certificates"], only?: string): Promise<void> {
  using directory = new TemporaryDirectory();
  const drills: Drills = { ...await prepareInstallation(directory.path), certificates, only };
  await runScenario(new URL("./drills_scenario.ts", import.meta.url), drills);
}

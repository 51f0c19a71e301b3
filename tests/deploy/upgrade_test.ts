// Upgrades from the last release beyond loopback, with each kind of TLS.

import { pathToFileURL } from "node:url";
import { bundleModule, historyOf, LAST_RELEASE } from "../compat/release.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { BEFORE_RELEASE, needs } from "../support/needs.ts";
import { buildImage } from "./image.ts";
import { prepareInstallation, prepareLastRelease } from "./installation.ts";
import { NETWORK_NAMESPACES, runScenario } from "./namespaces.ts";
import type { ComposeUpgrade } from "./upgrade_compose_scenario.ts";
import type { Upgrade } from "./upgrade_scenario.ts";

const NEEDS = [NETWORK_NAMESPACES, historyOf(LAST_RELEASE), BEFORE_RELEASE];

Deno.test(
  "[system] a cluster that the last release's guide has installed upgrades and goes back, and no write fails or is lost",
  needs(...NEEDS),
  () => tell("asInstalled"),
);

Deno.test(
  "[system] a plain cluster of the last release upgrades to TLS and goes back, and no write fails or is lost",
  needs(...NEEDS),
  () => tell("toTlsAndBack"),
);

Deno.test(
  "[system] no write fails or is lost through an upgrade with off, TLS, a new secret, certificate files and a downgrade",
  needs(...NEEDS),
  () => tell("throughEveryMode"),
);

Deno.test(
  "[system] an upgraded node refuses to start without its certificate files, and keeps its clients with them",
  needs(...NEEDS),
  () => tell("withFiles"),
);

Deno.test(
  "[system] an upgraded lone node on 0.0.0.0 refuses to start without --tls-mode, and keeps its clients with off",
  needs(...NEEDS),
  () => tell("aloneInPlainText"),
);

Deno.test(
  "[system] deploy/compose.yaml keeps the secrets, the CA and the data of the last release's volumes",
  needs(...NEEDS),
  async () => {
    using directory = new TemporaryDirectory();
    // Other users must be able to enter it.
    Deno.chmodSync(directory.path, 0o755);
    const upgrade: ComposeUpgrade = {
      image: await buildImage(directory.path),
      release: (await prepareLastRelease(directory.path)).checkout,
      volumes: Deno.makeTempDirSync({ dir: directory.path }),
    };
    await runScenario(new URL("./upgrade_compose_scenario.ts", import.meta.url), upgrade);
  },
);

async function tell(story: Upgrade["story"]): Promise<void> {
  using directory = new TemporaryDirectory();
  const last = await prepareLastRelease(directory.path);
  const today = await prepareInstallation(directory.path);
  const main = pathToFileURL(`${last.checkout}/cli/main.ts`).href;
  const oldClient = await bundleModule(main, "client/mod.ts");
  const upgrade: Upgrade = { story, last, today, oldClient };
  await runScenario(new URL("./upgrade_scenario.ts", import.meta.url), upgrade);
}

// The image and the systemd unit prepare Deno's cache, without which a node keeps much more memory.

import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { needs } from "../support/needs.ts";
import type { CacheStage } from "./deno_cache_scenario.ts";
import { buildImage } from "./image.ts";
import { NETWORK_NAMESPACES, runScenario } from "./namespaces.ts";

const SCENARIO = new URL("./deno_cache_scenario.ts", import.meta.url);

Deno.test(
  "[system] a node needs less memory with the prepared Deno cache, and also starts without it",
  needs(NETWORK_NAMESPACES),
  async (t) => {
    using directory = new TemporaryDirectory();
    // Other users must be able to enter it.
    Deno.chmodSync(directory.path, 0o755);
    const image = await buildImage(directory.path);
    const check = (way: CacheStage["way"]) => {
      const volumes = Deno.makeTempDirSync({ dir: directory.path });
      return runScenario(SCENARIO, { way, image, volumes } satisfies CacheStage);
    };
    await t.step("in a container, also with a read-only root", () => check("image"));
    await t.step("under the systemd unit, also with a new bundle", () => check("unit"));
  },
);

// The containers of deploy/kubernetes.yaml, in namespaces. tests/deploy/kubectl_test.ts has its objects.

import { buildImage } from "../deploy/image.ts";
import { NETWORK_NAMESPACES, runScenario } from "../deploy/namespaces.ts";
import { readStatefulSet } from "../deploy/stateful_set.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { needs } from "../support/needs.ts";

Deno.test(
  "[system] the pods of deploy/kubernetes.yaml start secured, become ready, and recover from lost volumes",
  needs(NETWORK_NAMESPACES),
  async () => {
    using directory = new TemporaryDirectory();
    // Other users must be able to enter it.
    Deno.chmodSync(directory.path, 0o755);
    const image = await buildImage(directory.path);
    const volumes = Deno.makeTempDirSync({ dir: directory.path });
    const scenario = new URL("../deploy/kubernetes_scenario.ts", import.meta.url);
    await runScenario(scenario, { image, volumes, ...readStatefulSet() });
  },
);

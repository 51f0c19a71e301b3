// deploy/kubernetes.yaml, as far as it can be tried without Kubernetes.

import { parseAllDocuments } from "yaml";
import { read } from "../../tools/harness/checkout.ts";
import { buildImage } from "../deploy/image.ts";
import { NETWORK_NAMESPACES, runScenario, shell } from "../deploy/namespaces.ts";
import { readStatefulSet } from "../deploy/stateful_set.ts";
import { TemporaryDirectory } from "../../tools/harness/temporary_directory.ts";
import { needs } from "../support/needs.ts";

/** Not among the imports of the workspace: with its dependencies it has 32 MB. */
const MODELS = "npm:kubernetes-models@5.1.0";

Deno.test("all objects fit the types and schemas of Kubernetes", async () => {
  using directory = new TemporaryDirectory();
  // The schemas allow unknown fields, but the types do not.
  const lines = parseAllDocuments(read("deploy/kubernetes.yaml")).map((document, index) => {
    const { apiVersion, kind, ...fields } = document.toJS();
    return `import { ${kind} as Model${index} } from "${MODELS}/${apiVersion}/${kind}";
      new Model${index}(${JSON.stringify(fields, null, 2)}).validate();`;
  });
  directory.write("objects.ts", lines.join("\n"));
  await shell(`"${Deno.execPath()}" run --quiet --check --allow-read objects.ts`, directory.path);
});

needs(NETWORK_NAMESPACES).test(
  "the pods start closed, get ready, and come back after lost volumes",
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

import { NETWORK_NAMESPACES, runScenario } from "../../deploy/namespaces.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { needs } from "../../support/needs.ts";
import { bundle } from "../contract/bundle.ts";

Deno.test(
  "[system] clients in Deno and Node wait for a slow DNS lookup, and do not pile up unanswered lookups",
  needs(NETWORK_NAMESPACES, "node"),
  async () => {
    using directory = new TemporaryDirectory();
    const script = directory.write(
      "program.mjs",
      await bundle(new URL("./dns_program.ts", import.meta.url)),
    );
    await runScenario(new URL("./dns_scenario.ts", import.meta.url), script);
  },
);

import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { needs } from "../support/needs.ts";
import { NETWORK_NAMESPACES, runScenario } from "./namespaces.ts";

Deno.test(
  "[system] a cluster bootstraps, and a wiped node rejoins, while each DNS lookup takes 5 s",
  needs(NETWORK_NAMESPACES),
  async () => {
    using directory = new TemporaryDirectory();
    await runScenario(new URL("./slow_dns_scenario.ts", import.meta.url), directory.path);
  },
);

// Clients in Deno programs that have few permissions.

import { assertEquals } from "@std/assert";
import { Cluster } from "../support/harness/processes/cluster.ts";
import { CHECKOUT } from "../support/harness/checkout.ts";
import { runOrThrow } from "../../tools/run.ts";
import { InProcessCluster } from "../support/harness/in_process_cluster.ts";
import { heavy } from "../support/heavy.ts";

/** Runs a script with a command of Deno, and returns its output. */
function runScript(
  site: InProcessCluster,
  args: readonly string[],
  script: string,
): Promise<string> {
  Deno.writeTextFileSync(site.path("script.ts"), script);
  const flags = ["--quiet", "--no-check", "--config", `${CHECKOUT}deno.json`];
  return runOrThrow(Deno.execPath(), [...args, ...flags, site.path("script.ts")]);
}

Deno.test(
  "a client's endpoint discovery adds only the members that --allow-net permits",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    await using cluster = await Cluster.start();
    const [given, permitted] = cluster.urls.map((url) => new URL(url));
    const printed = await runScript(
      site,
      ["run", `--allow-net=${given!.host},${permitted!.host}`],
      `import { connect } from "@raftkv/client";
    await using kv = connect({ endpoints: ["${given!.origin}"], timeoutMs: 60_000 });
    while (kv.endpoints.length === 1) await kv.get("a");
    console.log(JSON.stringify(kv.endpoints));`,
    );
    assertEquals(JSON.parse(printed), [given!.origin, permitted!.origin]);
  },
);

Deno.test(
  "a client shared between Deno tests passes the resource sanitizer without --allow-env",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    const { url } = await site.start();
    await runScript(
      site,
      ["test", "--allow-net"],
      `import { openKv } from "@raftkv/denokv";
    const kv = await openKv({ endpoints: ["${url}"], discover: false, timeoutMs: 60_000 });
    Deno.test("a write", { sanitizeResources: true }, async () => void await kv.set(["a"], 1));`,
    );
  },
);

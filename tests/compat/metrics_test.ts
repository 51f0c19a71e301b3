// Every metric that the manual of an earlier release lists is still served. Today's reference is generated
// from the metrics of running nodes.

import { assertEquals, assertGreater } from "@std/assert";
import { CHECKOUT } from "../support/harness/checkout.ts";
import { runOrThrow } from "../../tools/run.ts";
import { needs } from "../support/needs.ts";
import { historyOf, RELEASES } from "./release.ts";

const PAGES = ["docs/monitoring.md", "docs/reference.md"];

// The first release has no metrics.
for (const release of RELEASES.slice(1)) {
  Deno.test(
    `[system] every metric documented in release ${release} is still in the metrics reference`,
    needs(historyOf(release)),
    async () => {
      const args = ["-C", CHECKOUT, "grep", "-h", "_", release, "--", ...PAGES];
      const promised = metricsListedIn(await runOrThrow("git", args));
      assertGreater(promised.size, 20);
      const served = metricsListedIn(Deno.readTextFileSync(`${CHECKOUT}docs/reference.md`));
      assertEquals([...promised.difference(served)], []);
    },
  );
}

/** Returns the metrics with which the rows of a table or the items of a list begin. */
function metricsListedIn(text: string): Set<string> {
  const found = text.matchAll(/^[|-] `((?:raftkv|process)_\w+)`/gm);
  return new Set(Array.from(found, ([, name]) => name!));
}

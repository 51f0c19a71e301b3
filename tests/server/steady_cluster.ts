// Three nodes in this process whose leader changes only when it stops.

import {
  electionTimeout,
  IDS,
  type InProcessCluster,
  type InProcessOptions,
} from "../support/harness/in_process_cluster.ts";
import { until } from "../support/harness/until.ts";

/** No election timeout expires during a test. */
export const STEADY: InProcessOptions = {
  security: "none",
  flags: electionTimeout(20_000, 40_000),
};

/** Founds a cluster in which n1 follows. */
export async function startSteady(site: InProcessCluster): Promise<void> {
  // n1 wins the first election with a short timeout, and hands over when it stops.
  await Promise.all([
    site.startMember("n1", electionTimeout(300, 600)),
    site.startMembers(["n2", "n3"]),
  ]);
  await untilReady(site, IDS);
  await site.stop("n1");
  await site.startMember("n1");
  await untilReady(site, IDS);
}

/** Waits until these nodes serve linearizable reads. */
export async function untilReady(site: InProcessCluster, ids: readonly string[]): Promise<void> {
  for (const id of ids) {
    await until(`${id} to be ready`, async () => (await site.fetch(id, "/readyz")).ok);
  }
}

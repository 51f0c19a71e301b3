// Deno's own client against three processes: more kills and more random operations.

import { compareDatabases } from "../server/kv_connect/differential.ts";
import { failOver } from "../server/kv_connect/failovers.ts";
import { openRemote } from "../support/harness/protocols/open_deno_kv.ts";
import { Cluster } from "../support/harness/processes/cluster.ts";

Deno.test("Deno KV transfers and increments are applied exactly once across 45 leader kills and stops", () =>
  failOver({ rounds: 15 }));

Deno.test("60,000 random Deno KV operations, spread over all nodes, give the same results as Deno's local database", async () => {
  await using cluster = await Cluster.start();
  for (let first = 100; first < 220; first += 3) {
    await Promise.all(cluster.urls.map(async (url, at) => {
      const seed = first + at;
      using reference = await Deno.openKv(":memory:");
      using subject = await openRemote(`${url}/deno/seed${seed}`);
      await compareDatabases({ reference, subject }, { seed, steps: 500 });
    }));
  }
});

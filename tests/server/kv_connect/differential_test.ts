// The cluster answers as Deno's local database does.

import { assert } from "@std/assert";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { compareDatabases } from "./differential.ts";
import { openRemote } from "../../support/harness/protocols/open_deno_kv.ts";
import { heavy } from "../../support/heavy.ts";

Deno.test(
  "random operations over KV Connect give the same results as Deno's local KV database",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    const { url } = await site.start({ data: ":memory:" });
    for (let seed = 1; seed <= 4; seed++) {
      using reference = await Deno.openKv(":memory:");
      using subject = await openRemote(`${url}/deno/seed${seed}`);
      const seen = await compareDatabases({ reference, subject }, { seed, steps: 400 });
      assert(Object.values(seen).every((count) => count > 10), JSON.stringify(seen));
    }
  },
);

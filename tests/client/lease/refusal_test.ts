// Locks and elections that a token may not use.

import { assertEquals, assertRejects } from "@std/assert";
import { type Client, KvError } from "@raftkv/client";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";

Deno.test("permission_denied for a lock or an election names the key prefix that the token needs", async () => {
  await using site = new InProcessCluster();
  const { node, root, token } = await site.withTenant();
  const kv = site.connect(node, { token }) as Client;
  const attempts = {
    "raftkv/locks/a%2Fb/": () => kv.lock("a/b"),
    "raftkv/locks/c/": () => kv.tryLock("c"),
    "raftkv/elections/d/": () => kv.elect("d"),
  };
  for (const [prefix, attempt] of Object.entries(attempts)) {
    for (const write of [[], ["own/"]]) {
      await root.auth.putRole("own", { write });
      const { code } = await assertRejects(attempt, KvError, `needs --readwrite ${prefix}`);
      assertEquals(code, "permission_denied");
    }
    await root.auth.putRole("own", { read: [prefix], write: [prefix] });
    await (await attempt())!.release();
  }
});

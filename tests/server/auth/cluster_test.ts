// Tokens on several nodes, and across restarts.

import { assert, assertEquals, assertRejects } from "@std/assert";
import { JoinRefusedError } from "@raftkv/server";
import { until } from "../../support/harness/until.ts";
import { IDS, InProcessCluster, outcomeOf } from "../../support/harness/in_process_cluster.ts";
import { heavy } from "../../support/heavy.ts";

Deno.test(
  "creating or revoking a token takes effect on every node as soon as it is acknowledged",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    // The root token of one member closes all.
    const nodes = await Promise.all(
      IDS.map((id) => site.startMember(id, id === "n1" ? site.closed : {})),
    );
    const root = site.connect(nodes[0]!, { token: site.root });
    const stranger = site.connect(nodes[2]!);
    await until(
      "the cluster to close",
      async () => await outcomeOf(stranger.get("a")) === "unauthenticated",
    );
    for (let round = 0; round < 10; round++) {
      const { token } = await root.auth.createToken("t", { roles: ["root"] });
      const headers = { authorization: `Bearer ${token}` };
      const statuses = () =>
        Promise.all(
          nodes.flatMap((node) =>
            ["GET", "DELETE"].map(async (method) =>
              (await node.fetch(new Request(`${node.url}/kv?prefix=a`, { method, headers }))).status
            )
          ),
        );
      assertEquals(await statuses(), Array(6).fill(200));
      await root.auth.revokeToken("t");
      assertEquals(await statuses(), Array(6).fill(401));
    }
  },
);

Deno.test(
  "a node restarted without a leader refuses stale reads from a snapshot taken before auth was enabled",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    const nodes = await site.startMembers();
    const first = nodes[0]!;
    const kv = site.connect(first);
    await kv.put("a", "secret");
    await kv.get("a");
    assert((await first.fetch(new Request(`${first.url}/v1/snapshot`, { method: "POST" }))).ok);
    const { token } = await kv.auth.createToken("t", { roles: ["root"] });
    const root = site.connect(first, { token });
    await root.auth.configure({ enabled: true });
    await root.get("a");
    for (const node of nodes) await node.close();
    const alone = await site.startMember("n1");
    const stale = async () =>
      (await alone.fetch(new Request(`${alone.url}/kv/a?consistency=stale&timeout=100`))).status;
    assertEquals(await stale(), 503);
    assertEquals((await root.status()).leaderId, null);
    await site.startMember("n2");
    assertEquals((await root.get("a"))?.value, "secret");
    assertEquals(await stale(), 401);
  },
);

Deno.test(
  "a node joins a cluster with auth enabled only if it has the cluster's shared secret",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    const tls = { ...site.tls, "tls-mode": "mutual" };
    const first = await site.start({ ...tls, ...site.closed });
    const options = { tls: site.certificates("client"), token: site.root };
    const { token } = await site.connect(first, options).auth.createToken("t", { roles: ["root"] });
    const joining = { ...tls, join: first.url, data: site.path("new") };
    const other = site.files.write("other", "the secret of another cluster");
    await assertRejects(
      () => site.start({ ...joining, "secret-file": other }),
      JoinRefusedError,
      "secret",
    );
    const second = await site.start(joining);
    assertEquals(await outcomeOf(site.connect(second, { ...options, token }).put("a", 1)), "ok");
  },
);

// Commands and members that still have the `http` URL of a node that requires TLS.

import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { EtcdClient } from "@raftkv/server/etcd-client";
import { FLAG_NAMES } from "../../server/config/setting_names.ts";
import { systemHost } from "../../server/host/system_host.ts";
import { sendMembersRequest } from "../../server/membership/members_client.ts";
import { InProcessCluster } from "../support/harness/in_process_cluster.ts";
import { Wiretap } from "../support/harness/protocols/wiretap.ts";
import { heavy } from "../support/heavy.ts";
import { raftkv } from "./fake_surroundings.ts";

Deno.test(
  "commands, imports and members keep their tokens from a node that requires TLS",
  heavy,
  async () => {
    await using site = new InProcessCluster({ flags: { data: ":memory:" } });
    using tap = new Wiretap(await site.start({ ...site.tls, ...site.closed }));
    const token = site.root;
    const env = { RAFTKV_ENDPOINTS: tap.url, RAFTKV_TOKEN: token, DENO_KV_ACCESS_TOKEN: token };
    for (const line of ["put a 1", "watch a", "status", `import ${tap.url}/deno/default`]) {
      const { stdout, stderr } = await raftkv([...line.split(" "), "--timeout=60s"], { env });
      assertMatch(stdout + stderr, /requires TLS/, line);
    }
    const limits = { timeoutMs: 60_000, signal: new AbortController().signal };
    const request = { host: systemHost, config: { names: FLAG_NAMES }, ...limits };
    assertMatch(JSON.stringify(await sendMembersRequest(tap.url, request)), /requires TLS/);
    // Headers of HTTP/2 are compressed, but a password is in the body.
    using etcd = new EtcdClient(tap.url, limits);
    await assertRejects(() => etcd.authenticate("root", token), Error, "requires TLS");
    assertEquals([tap.text.includes(token), tap.text.includes("Bearer")], [false, false]);
  },
);

Deno.test("the client of etcd sends its token to a node that serves plain text", async () => {
  await using site = new InProcessCluster({ flags: { data: ":memory:" } });
  using tap = new Wiretap(await site.start(site.closed));
  const options = { token: site.root, timeoutMs: 60_000, signal: new AbortController().signal };
  using etcd = new EtcdClient(tap.url, options);
  assertEquals((await etcd.page({ limit: 1 })).count, 0);
});

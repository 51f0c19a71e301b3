// `etcdctl`, unchanged, against a cluster.

import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { InProcessCluster } from "../../../support/harness/in_process_cluster.ts";
import { TemporaryDirectory } from "../../../support/harness/temporary_directory.ts";
import { raftkv } from "../../../cli/fake_surroundings.ts";
import { until } from "../../../support/harness/until.ts";
import { ETCDCTL, Servers } from "../../../support/etcd/servers.ts";
import { needs } from "../../../support/needs.ts";
import { Etcdctl, printed } from "./etcdctl.ts";
import { outputOf } from "./output.ts";

const STEPS: Record<string, (etcdctl: Etcdctl, servers: Servers) => Promise<void>> = {
  async "put, get, txn, del, watch and compaction"(etcdctl) {
    assertEquals(await etcdctl.run("put db/host pg"), "OK");
    await using watch = etcdctl.start("watch db/ --prefix --rev 2");
    const txn = 'value("db/host") = "pg"\n\nput db/port 5432\n\nget db/host\n\n';
    assertEquals(await etcdctl.run("txn", txn), "SUCCESS\n\nOK");
    assertEquals(await etcdctl.run("get db/ --prefix"), "db/host\npg\ndb/port\n5432");
    assertEquals(await etcdctl.run("del db/host --prev-kv"), "1\ndb/host\npg");
    await printed(watch, "PUT\ndb/host\npg\nPUT\ndb/port\n5432\nDELETE\ndb/host\n");
    assertEquals(await etcdctl.run("get db/host --rev 2"), "db/host\npg");
    assertEquals(await etcdctl.run("compaction 3"), "compacted revision 3");
    assertStringIncludes(await etcdctl.fail("get db/host --rev 2"), "has been compacted");
  },

  async "lease"(etcdctl) {
    const [, id = ""] = (await etcdctl.run("lease grant 600")).split(" ");
    await etcdctl.run(`put session up --lease ${id}`);
    assertStringIncludes(await etcdctl.run(`lease keep-alive --once ${id}`), "TTL(600)");
    assertStringIncludes(await etcdctl.run(`lease timetolive --keys ${id}`), "keys([session])");
    assertStringIncludes(await etcdctl.run("lease list"), id);
    await etcdctl.run(`lease revoke ${id}`);
    assertEquals(await etcdctl.run("get session"), "");
  },

  async "lock"(etcdctl) {
    await using holder = etcdctl.start("lock --ttl 600 job");
    await printed(holder, "job/");
    await using next = etcdctl.start("lock --ttl 600 job echo ran");
    await until("two claims", async () => {
      return JSON.parse(await etcdctl.run("get job/ --prefix -w json")).count === 2;
    });
    assertEquals(next.stdout, "");
    holder.signal("SIGINT");
    assertEquals(await outputOf(next), "ran");
  },

  async "elect"(etcdctl) {
    await using first = etcdctl.start("elect primary ada");
    await printed(first, "ada");
    await using observer = etcdctl.start("elect --listen primary");
    await using second = etcdctl.start("elect primary grace");
    await printed(observer, "ada");
    first.signal("SIGINT");
    await printed(second, "grace");
    await printed(observer, "grace");
  },

  async "member list, endpoint status and health, alarm list"(etcdctl, { urls }) {
    const members = (await etcdctl.run("member list")).split("\n").map((row) => row.split(", "));
    assertEquals(
      members.map(([, state, name, , url]) => [state, name, url]).toSorted(),
      urls.map((url, index) => ["started", `n${index + 1}`, url]),
    );
    const status = await etcdctl.run("endpoint status --cluster");
    for (const [id] of members) assertStringIncludes(status, `, ${id}, 3.5.`);
    const health = JSON.parse(await etcdctl.run("endpoint health -w json"));
    assertEquals(health.map((each: { health: boolean }) => each.health), [true, true, true]);
    assertEquals(await etcdctl.run("alarm list"), "");
  },

  async "snapshot save and defrag"(etcdctl) {
    using folder = new TemporaryDirectory();
    const file = `${folder.path}/etcd.db`;
    await etcdctl.run("put saved yes");
    await etcdctl.atFirst().run(`snapshot save ${file}`);
    assertMatch((await raftkv(["snapshot", "inspect", file])).stdout, /sound[^]*^\d+ keys?, /m);
    assertStringIncludes(await etcdctl.run("defrag"), "Finished defragmenting");
  },

  async "move-leader"(etcdctl, servers) {
    const leader = await servers.leader();
    const rows = (await etcdctl.run("endpoint status")).split("\n").map((row) => row.split(", "));
    const [url, id] = rows.find(([each]) => each !== leader.url) ?? [];
    assertMatch(await etcdctl.run(`move-leader ${id}`), /^Leadership transferred/);
    assertEquals((await servers.leader()).url, url);
  },

  async "a watch misses no event while each node restarts in turn"(etcdctl, servers) {
    await using watch = etcdctl.start("watch tick --rev 3");
    for (const [index, node] of servers.nodes.entries()) {
      await etcdctl.run(`put tick ${index}`);
      await printed(watch, `tick\n${index}\n`);
      await node.stop();
      node.start();
      await servers.leader();
    }
    await etcdctl.run("put tick last");
    await printed(watch, "last");
    assertEquals(watch.stdout.replaceAll("PUT\ntick\n", ""), "0\n1\n2\nlast\n");
  },
};

Deno.test("[system] etcdctl works over mutual TLS", needs(ETCDCTL), async (t) => {
  await using servers = await Servers.start({ hasTls: true, isSteady: true });
  const etcdctl = new Etcdctl(servers.urls, [
    `--cacert=${servers.path("ca.crt")}`,
    `--cert=${servers.path("client.crt")}`,
    `--key=${servers.path("client.key")}`,
  ]);
  for (const [name, step] of Object.entries(STEPS)) {
    await t.step(name, () => step(etcdctl, servers));
  }
});

Deno.test(
  "[system] etcdctl authenticates with a token as its password, and role add fails with a pointer to raftkv role",
  needs(ETCDCTL),
  async () => {
    await using site = new InProcessCluster();
    const { node, token } = await site.withTenant();
    const as = (user: string) => new Etcdctl([node.url], [`--user=${user}`]);
    const [tenant, root] = [as(`tenant:${token}`), as(`root:${site.root}`)];
    assertEquals(await tenant.run("put own/key value"), "OK");
    assertEquals(await tenant.run("lock own/job echo ran"), "ran");
    assertStringIncludes(await tenant.fail("put other value"), "permission denied");
    assertStringIncludes(await as("tenant:wrong").fail("get own/key"), "authentication failed");
    assertStringIncludes(await new Etcdctl([node.url]).fail("get own/key"), "user name is empty");
    assertEquals(await root.run("get own/key --print-value-only"), "value");
    assertStringIncludes(await root.fail("role add shop"), "use raftkv role");
    assertStringIncludes(
      await tenant.fail(`snapshot save ${site.path("db")}`),
      "permission denied",
    );
    await root.run(`snapshot save ${site.path("db")}`);
  },
);

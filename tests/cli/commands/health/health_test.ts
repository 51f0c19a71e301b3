import {
  assert,
  assertEquals,
  assertMatch,
  assertRejects,
  assertStringIncludes,
} from "@std/assert";
import { RaftKV } from "@raftkv/embed";
import { IDS, InProcessCluster } from "../../../support/harness/in_process_cluster.ts";
import { until } from "../../../support/harness/until.ts";
import { clientOf, foundStore, withTls } from "../../../server/membership/volumes.ts";
import { raftkv } from "../../fake_surroundings.ts";
import { heavy } from "../../../support/heavy.ts";

Deno.test("health reports a full memory quota instead of ok, and exits 1 only with --fail-on", async () => {
  await using kv = await RaftKV.open({
    directory: ":memory:",
    listen: "127.0.0.1:0",
    settings: { "quota-bytes": 2 ** 20 },
  });
  const health = (...flags: string[]) => raftkv(["health", "--node", kv.node.url, ...flags]);
  const codeOn = async (level: string) => (await health("--fail-on", level)).code;
  await kv.put("large", "v".repeat(1_030_000));
  await assertRejects(() => kv.put("more", 1), Error, "quota");
  const { code, stdout } = await health();
  assertEquals([code, stdout.split("  ")[1]], [0, "refuses writes (memory quota full)"]);
  assertEquals(JSON.parse((await health("--json")).stdout)[0].refusesWrites, "quota_exceeded");
  assertEquals([await codeOn("critical"), await codeOn("warning")], [1, 1]);
  await kv.delete("large");
  await kv.put("smaller", "v".repeat(900_000));
  assertMatch((await health()).stdout, / {2}ok {2}.*\nwarning: The store/);
  assertStringIncludes(
    (await health()).stdout,
    "raise --quota-bytes (RAFTKV_QUOTA_BYTES, or the option quotaBytes)",
  );
  assertEquals([await codeOn("critical"), await codeOn("warning"), await codeOn("x")], [0, 1, 2]);
});

Deno.test(
  "health needs a token to list problems, and exits 1 for them only with --strict or --fail-on",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    const { url } = await site.start({ ...site.tls, ...site.closed });
    const health = (...flags: string[]) =>
      raftkv(["health", "--node", url, "--cacert", site.path("ca.crt"), ...flags]);
    const token = ["--token-file", site.path("root.token")];
    await until("a leader", async () => (await health()).code === 0);
    assertStringIncludes((await health()).stderr, "cannot look for findings: ");
    assertStringIncludes((await health()).stdout, "  ok (writes not checked)  ");
    assertEquals((await health("--strict")).code, 1);
    assertEquals((await health("--fail-on", "critical")).code, 1);

    const { code, stdout } = await health(...token);
    assertEquals(code, 0);
    assertMatch(stdout, /^critical: The certificate "CN=n1" .* expires in 23 h\.\n {2}Renew it/m);
    assertEquals((await health(...token, "--strict")).code, 1);
    const [{ findings }] = JSON.parse((await health(...token, "--json")).stdout);
    assertEquals(findings[0].kind, "certificate");
  },
);

Deno.test("health says that a node which waits to join has no id yet", async () => {
  await using site = new InProcessCluster({ security: "none" });
  const stop = new AbortController();
  const starting = site.startAt("b", { join: site.url("vacant") }, { signal: stop.signal });
  await until("it to try", () => site.events.some(({ kind }) => kind === "joining"));
  const { stdout } = await raftkv(["health", "--node", site.url("b")]);
  stop.abort(new Error("enough"));
  await assertRejects(() => starting, Error, "enough");
  assertStringIncludes(stdout, "unavailable (joining)  no id yet, learner\n");
});

Deno.test("health reports no leader for a leader that has not yet noticed that it lost its majority", async () => {
  const leader = { nodeId: "n1", clusterId: "c1", leaderId: "n1" };
  const nodes = IDS.map((id) => ({ id, url: "", reachable: id === "n1" }));
  const error = { code: "timeout", message: "Too late", retryable: false, outcome: "not_applied" };
  const responses: Readonly<Record<string, object>> = {
    "/health": { ...leader, status: "ok", role: "leader" },
    "/cluster/status": { ...leader, term: 1, nodes },
  };
  await using node = Deno.serve({ port: 0, hostname: "127.0.0.1", onListen() {} }, ({ url }) => {
    const response = responses[new URL(url).pathname];
    return Response.json(response ?? { error }, { status: response === undefined ? 503 : 200 });
  });
  const args = ["health", "--node", `http://127.0.0.1:${node.addr.port}`, "--fail-on", "critical"];
  const { code, stdout } = await raftkv(args);
  assertEquals([code, stdout.split("  ")[1]], [1, "refuses writes (no leader)"]);
});

Deno.test(
  "one node's status includes the disk usage and certificate of every node",
  heavy,
  async () => {
    await using site = new InProcessCluster(withTls());
    await foundStore(site, "key", IDS);
    const client = clientOf(site, "n1");
    const { nodes } = await until("all reports", async () => {
      const status = await client.status();
      return status.nodes.every(({ host }) => host?.disk !== undefined) && status;
    });
    for (const { host } of nodes) {
      assertEquals([host?.lacks, host?.certificate?.subject], [[], "CN=n1"]);
      assert(host!.disk!.usedBytes > 0 && host!.disk!.freeBytes! > 0);
    }
  },
);

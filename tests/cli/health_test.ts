import {
  assert,
  assertEquals,
  assertMatch,
  assertRejects,
  assertStringIncludes,
} from "@std/assert";
import { RaftKV } from "@raftkv/embed";
import { Site } from "../../tools/harness/site.ts";
import { until } from "../../tools/harness/until.ts";
import { Hosts, IDS } from "../server/membership/hosts.ts";
import { raftkv } from "./fake_surroundings.ts";

Deno.test("health warns for as long as the memory quota is full", async () => {
  await using kv = await RaftKV.open({
    listen: "127.0.0.1:0",
    settings: { "quota-bytes": 2 ** 20 },
  });
  const health = () => raftkv(["health", "--node", kv.node.url]);
  await kv.put("large", "v".repeat(1_030_000));
  await assertRejects(() => kv.put("more", 1), Error, "quota");
  const { code, stdout } = await health();
  assertEquals([code, stdout.split("  ")[1]], [0, "ok (memory quota full)"]);
  await kv.delete("large");
  assertStringIncludes((await health()).stdout, "  ok  ");
});

Deno.test("health lists a node's findings, which need a token and fail only --strict", async () => {
  await using site = new Site();
  const { url } = await site.start({ ...site.tls, ...site.closed });
  const health = (...flags: string[]) =>
    raftkv(["health", "--node", url, "--cacert", site.path("ca.crt"), ...flags]);
  const token = ["--token-file", site.path("root.token")];
  await until("a leader", async () => (await health()).code === 0);
  assertStringIncludes((await health()).stderr, "cannot look for findings: ");
  assertEquals((await health("--strict")).code, 1);

  const { code, stdout } = await health(...token);
  assertEquals(code, 0);
  assertMatch(stdout, /^critical: The certificate "CN=n1" .* expires in 23 h\.\n {2}Renew it/m);
  assertEquals((await health(...token, "--strict")).code, 1);
  const [{ findings }] = JSON.parse((await health(...token, "--json")).stdout);
  assertEquals(findings[0].kind, "certificate");
});

Deno.test("any node knows the disks and certificates of all", async () => {
  await using hosts = new Hosts();
  await hosts.found("key", IDS);
  const client = hosts.client("n1");
  const { nodes } = await until("all reports", async () => {
    const status = await client.status();
    return status.nodes.every(({ host }) => host?.disk !== undefined) && status;
  });
  for (const { host } of nodes) {
    assertEquals([host?.lacks, host?.certificate?.subject], [[], "CN=n1"]);
    assert(host!.disk!.usedBytes > 0 && host!.disk!.freeBytes! > 0);
  }
});

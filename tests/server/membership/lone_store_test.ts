// A node that has begun its store alone, and starts with `--join` or without its data.

import { assertEquals, assertRejects } from "@std/assert";
import { ConfigError, NotAMemberError } from "@raftkv/server";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { heavy } from "../../support/heavy.ts";
import { clientOf, keysAt, recoverAlone, untilVoters, withTls } from "./volumes.ts";

function start(site: InProcessCluster, id: string, flags = {}) {
  return site.startAt(id, { advertise: site.url(id), ...flags });
}

async function startAlone(site: InProcessCluster): Promise<void> {
  await start(site, "n1");
  await clientOf(site, "n1").put("old", 1);
}

async function grow(site: InProcessCluster): Promise<string> {
  const { nodeId } = await start(site, "n2", { join: site.url("n1") });
  await untilVoters(site, "n1", 2);
  return nodeId;
}

/** Stops n1 once its log no longer has its earlier configurations. */
async function compactAndStop(site: InProcessCluster): Promise<void> {
  const client = clientOf(site, "n1");
  for (let round = 0; round < 3; round++) {
    await client.put("old", "x".repeat(100_000));
    const headers = { authorization: `Bearer ${site.root}` };
    const response = await site.fetch("n1", "/v1/snapshot", { method: "POST", headers });
    assertEquals(response.status, 200, await response.text());
  }
  await site.stop("n1");
}

Deno.test("a node that has only run alone refuses --join, and keeps its store", heavy, async () => {
  await using site = new InProcessCluster(withTls());
  await startAlone(site);
  await compactAndStop(site);
  await assertRejects(() => start(site, "n1", { join: site.url("n2") }), ConfigError, "only copy");
  await start(site, "n1");
  assertEquals(await keysAt(site, "n1"), ["old"]);
});

Deno.test("the survivor of a shrink starts with --join, also after snapshots", heavy, async () => {
  await using site = new InProcessCluster(withTls({ "snapshot-log-bytes-min": "1000" }));
  await startAlone(site);
  await clientOf(site, "n1").changeMembers({ remove: [await grow(site)] });
  await site.node("n2").finished.catch(() => {});
  await compactAndStop(site);
  await start(site, "n1", { join: site.url("n2") });
  assertEquals(await keysAt(site, "n1"), ["old"]);
});

Deno.test("the survivor of a recovery starts with --join", heavy, async () => {
  await using site = new InProcessCluster(withTls());
  await startAlone(site);
  await site.stop("n1");
  await recoverAlone(site, "n1");
  await site.stop("n1");
  await start(site, "n1", { join: site.url("n2") });
  assertEquals(await keysAt(site, "n1"), ["old"]);
});

Deno.test("an emptied first node exits when a former peer dials it", heavy, async () => {
  await using site = new InProcessCluster(withTls());
  await startAlone(site);
  await grow(site);
  await site.stop("n1");
  await site.wipe("n1");
  await assertRejects(() => start(site, "n1"), NotAMemberError, "--heal on");
  await assertRejects(() => Deno.stat(site.path("n1")), Deno.errors.NotFound);
});

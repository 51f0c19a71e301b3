// What a node answers from its own state after a start, without a quorum.

import { assert, assertEquals, assertRejects } from "@std/assert";
import { ApiError } from "@raftkv/core/api";
import { defineStateMachine, RaftKV } from "@raftkv/embed";
import { APPLIED_RECORD_FILE_NAME } from "../../../storage/directory/applied_record.ts";
import {
  electionTimeout,
  IDS,
  InProcessCluster,
} from "../../support/harness/in_process_cluster.ts";
import { startSteady, STEADY, untilReady } from "../steady_cluster.ts";
import { GrpcClient } from "../../support/harness/protocols/grpc_client.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { accountOf, Places } from "../machine/releases.ts";
import { heavy } from "../../support/heavy.ts";

/** Writes keys through n1, some before a snapshot and some after it, and stops all nodes. */
async function writeAndStop(site: InProcessCluster): Promise<number> {
  const put = (key: string) =>
    site.fetch("n1", `/v1/kv/${key}`, { method: "PUT", body: '{"value":1}' });
  await put("a");
  assert((await site.fetch("n1", "/v1/snapshot", { method: "POST" })).ok);
  await put("b");
  const { revision } = await (await put("c")).json();
  await untilReady(site, ["n1"]);
  // The leader stops last, so that it hands over to nobody.
  const { leaderId } = await (await site.fetch("n1", "/health")).json();
  await site.stop(...IDS.filter((id) => id !== leaderId));
  await site.stop(leaderId);
  return revision;
}

//
Deno.test(
  "after a clean stop, a node restarted without a quorum serves stale reads and watches of all its data",
  heavy,
  async () => {
    await using site = new InProcessCluster(STEADY);
    await startSteady(site);
    const revision = await writeAndStop(site);
    for (let starts = 0; starts < 2; starts++) {
      await site.startMember("n1");
      const counted = await site.fetch("n1", "/v1/kv?countOnly=true&consistency=stale");
      assertEquals(await counted.json(), { count: 3, revision });
      await using grpc = new GrpcClient(site.url("n1"));
      const watch = grpc.open("watch").send({ createRequest: { key: "c" } });
      assertEquals((await watch.next())!.header!.revision, revision);
      watch.stream.close(8);
      await site.stop("n1");
    }
  },
);

//
Deno.test(
  "a node without its applied-index file refuses stale reads until caught up, but serves members and status",
  heavy,
  async () => {
    await using site = new InProcessCluster(STEADY);
    await startSteady(site);
    await writeAndStop(site);
    await Deno.remove(`${site.path("n1")}/${APPLIED_RECORD_FILE_NAME}`);
    await site.startMember("n1");
    const stale = "consistency=stale";
    for (const path of [`/v1/kv/a?${stale}`, `/v1/leases?${stale}`, "/v1/watch?key=a&revision=1"]) {
      const { error } = await (await site.fetch("n1", `${path}&timeout=20ms`)).json();
      assertEquals([error.code, error.retryable], ["no_leader", true], path);
      assert(error.message.includes("has not caught up"), error.message);
    }
    for (const path of [`/cluster/members?${stale}`, "/cluster/status?timeout=1ms", "/metrics"]) {
      assert((await site.fetch("n1", path)).ok, path);
    }
    await site.stop("n1");
    await site.startMember("n1");
    const waiting = site.fetch("n1", `/v1/kv/c?${stale}&timeout=60s`);
    await site.startMember("n2", electionTimeout(300, 600));
    await site.startMember("n3", electionTimeout(300, 600));
    assertEquals((await waiting).status, 200);
  },
);

Deno.test("a stale query fails on a new custom-machine member that has no leader yet", async () => {
  await using places = new Places();
  await using group = await RaftKV.openMachine(accountOf([1]), places.member(0));
  const query = () => group.query(undefined, { consistency: "stale", timeoutMs: 20 });
  assertEquals((await assertRejects(query, ApiError, "has not caught up")).code, "no_leader");
});

Deno.test("a stale query right after the start of a custom machine waits for its state", async () => {
  using files = new TemporaryDirectory();
  const counter = defineStateMachine({
    initial: () => 0,
    apply: (count, by: number) => ({ state: count + by, result: count + by }),
    query: (count) => count,
  });
  for (const expected of [0, 5]) {
    await using group = await RaftKV.openMachine(counter, { directory: files.path });
    assertEquals(await group.query(undefined, { consistency: "stale" }), expected);
    await group.propose(5);
  }
});

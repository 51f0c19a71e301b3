// Real nodes, one of which has a flipped bit in a stored value.

import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import { keyFromText, type KvStateMachine } from "@raftkv/core/kv";
import {
  NotAMemberError,
  type RunningNode,
  StateDivergedError,
  type StoreNode,
} from "@raftkv/server";
import { HISTORY } from "../../../core/kv/mvcc/event_history.ts";
import { InProcessCluster, outcomeOf } from "../../support/harness/in_process_cluster.ts";
import { until } from "../../support/harness/until.ts";
import { raftkv } from "../../cli/fake_surroundings.ts";
import { heavy } from "../../support/heavy.ts";

/** Starts three members with one key, and waits until they agree. */
async function startCluster(site: InProcessCluster) {
  await site.startMembers();
  const [n1, n2, n3] = [site.node("n1"), site.node("n2"), site.node("n3")];
  await site.connect(n1).put("balance", 100);
  const equal = /^contents equal at log index \d+: n1, n2, n3$/m;
  await until("an agreement", async () => equal.test((await health(n1, "--compare")).stdout));
  return { n1, n2, n3, startThird: () => site.startMember("n3") };
}

function health({ url }: RunningNode, ...flags: string[]) {
  return raftkv(["health", "--node", url, ...flags]);
}

/** Turns 100 into 900. */
async function flipBit(node: RunningNode): Promise<void> {
  const machine = await (node as StoreNode).service.readable({
    timeoutMs: 30_000,
  }) as KvStateMachine;
  machine[HISTORY].state.records.get(keyFromText("balance")!)!.value[0]! ^= 8;
}

Deno.test(
  "a node whose contents differ from the majority's shuts down, and recover can still restore its data",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    const { n1, n3, startThird } = await startCluster(site);
    assertEquals((await health(n1, "--compare")).code, 0);
    await flipBit(n3);
    await health(n1, "--compare");
    await assertRejects(() => n3.finished, StateDivergedError, "A majority has other contents");
    await assertRejects(startThird, NotAMemberError, "may hold the last good copy");

    const { code, stdout } = await health(n1, "--compare");
    assertEquals(code, 1);
    assertMatch(stdout, /not compared: n3\n/);
    assertMatch(stdout, /critical: .* differ: n1, n2 against n3. They last agreed at revision 2\./);
    assert(site.events.some(({ kind }) => kind === "contents_differ"));
    const metrics = async () => await (await fetch(`${n1.url}/metrics`)).text();
    assertMatch(await metrics(), /^raftkv_server_contents_differ 1$/m);

    await site.connect(n1).changeMembers({ remove: ["n3"] });
    await until("no finding", async () => (await health(n1, "--compare")).code === 0);
    assertMatch(await metrics(), /^raftkv_server_contents_differ 0$/m);
    const where = ["--data", site.path("n3"), "--id", "n3", "--advertise", n3.url];
    const recovery = await raftkv(["recover", "--force-new-cluster", "--yes", ...where]);
    assertEquals(recovery.code, 0);
    assertMatch(recovery.stdout, /^keep the other old members stopped .* different_clusters$/m);
    const recovered = await site.start({ data: site.path("n3") });
    assertEquals((await site.connect(recovered).get("balance"))?.value, 100);
  },
);

Deno.test(
  "two members with different contents keep serving until the third returns and outvotes the corrupt one",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    const { n1, n2, n3, startThird } = await startCluster(site);
    await n3.close();
    await flipBit(n2);
    const isReported = async () =>
      (await health(n2, "--compare")).stdout.includes("No side has a majority");
    await until("the finding", isReported);
    await site.connect(n2).put("other", 1);
    await startThird();
    await health(n1, "--compare");
    await assertRejects(() => n2.finished, StateDivergedError);
    assertEquals((await site.connect(n1).get("balance"))?.value, 100);
  },
);

Deno.test(
  "following the advice of health --compare keeps the correct data when the leader is the corrupt member",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    const { n1, n2, n3, startThird } = await startCluster(site);
    await until("n1 to lead", () => site.connect(n1).moveLeader("n1"));
    await n3.close();
    await flipBit(n1);
    const advice = "Do not start a missing voter yet";
    await until("the advice", async () => (await health(n2, "--compare")).stdout.includes(advice));
    const exported = async ({ url }: RunningNode) =>
      JSON.parse((await raftkv(["export", "--stale", "--node", url])).stdout).value;
    assertEquals([await exported(n1), await exported(n2)], [900, 100]);
    await n1.close();
    const third = await startThird();
    for (const node of [n2, third]) {
      assertEquals((await site.connect(node).get("balance"))?.value, 100);
    }
  },
);

Deno.test("comparing members' contents is denied to a tenant token and allowed for root", async () => {
  await using site = new InProcessCluster();
  const { node, root, token } = await site.withTenant();
  const tenant = site.connect(node, { token });
  assertEquals(await outcomeOf(tenant.status({ compare: true })), "permission_denied");
  assertEquals((await root.status({ compare: true })).comparison?.sides, [{ members: ["n1"] }]);
});

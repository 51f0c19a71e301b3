// `raftkv member`, when the only node that it was given stops before it has responded.

import { assertEquals, assertMatch } from "@std/assert";
import type { RunningNode } from "@raftkv/server";
import { InProcessCluster } from "../../../support/harness/in_process_cluster.ts";
import { until } from "../../../support/harness/until.ts";
import { HASTY, inRole, JOINING, members } from "../../../server/membership/joining_nodes.ts";
import { raftkv, type Ran } from "../../fake_surroundings.ts";
import { heavy } from "../../../support/heavy.ts";

interface Gateway {
  /** Whether the first change reaches the node. */
  readonly isPassed?: boolean;
  /** The node that answers reads at the gateway's URL after that change. */
  readonly successor?: RunningNode;
}

/** Runs a command through a gateway that is gone from the first change on, which it may pass on. */
async function runThrough(
  node: RunningNode,
  line: string,
  { isPassed = true, successor }: Gateway = {},
): Promise<Ran> {
  let isGone = false;
  const options = { port: 0, hostname: "127.0.0.1", onListen: () => {} };
  await using gateway = Deno.serve(options, async (request) => {
    if (request.headers.has("upgrade")) return new Response(null, { status: 400 });
    const reader = isGone ? successor : node;
    if (reader !== undefined && request.method === "GET") return await reader.fetch(request);
    if (!isGone && isPassed) {
      const response = await node.fetch(request);
      // A refusal for now, as of a learner that has not caught up, is not the end of the request.
      if ((await response.clone().json()).error?.retryable) return response;
    }
    isGone = true;
    return new Response(null, { status: 504 });
  });
  const url = `http://127.0.0.1:${gateway.addr.port}`;
  return await raftkv(["member", ...line.split(" "), "--node", url, "--timeout", "60s"]);
}

Deno.test(
  "member commands confirm their change through another member if the response is lost",
  heavy,
  async () => {
    await using site = new InProcessCluster(JOINING);
    const first = await site.startAt("a");
    const said = async (line: string) => {
      const { code, stdout, stderr } = await runThrough(first, line);
      assertEquals(code, 0, `${line}: ${stderr}`);
      return stdout;
    };
    const learnerId = async () => (await members(first)).members.find(({ id }) => id !== "n1")!.id;
    assertMatch(
      await said(`add ${site.url("vacant")} --learner`),
      /^added n-\w+ at \S+ as a learner\n/,
    );
    const replaced = await learnerId();
    assertMatch(
      await said(`replace ${replaced} ${site.url("vacant")} --wait`),
      /^added .* as a learner, in place of/,
    );
    const id = await learnerId();
    assertMatch(await said(`move ${id} http://127.0.0.1:1`), /is now at/);
    assertEquals(await said(`remove ${id}`), `removed ${id}; 1 voter is left\n`);

    const listen = site.address("vacant");
    await said(`add ${site.url("vacant")} --learner`);
    const second = await site.startAt("b", { join: first.url, listen });
    await inRole(first, second, "learner");
    assertEquals(
      await said(`promote ${second.nodeId}`),
      `${second.nodeId} votes; 2 voters in all\n`,
    );
  },
);

Deno.test("member add --wait continues through the other members after its endpoint goes away", async () => {
  await using site = new InProcessCluster(JOINING);
  const first = await site.startAt("a");
  const adding = runThrough(first, `add ${site.url("vacant")} --wait`);
  await until("the new member", async () => (await members(first)).members.length === 2);
  const second = await site.startAt("b", { join: first.url, listen: site.address("vacant") });
  assertEquals((await adding).stdout, `${second.nodeId} votes; 2 voters in all\n`);
});

Deno.test("member commands exit 3 after a lost response if the member list does not show the requested change", async () => {
  await using site = new InProcessCluster(JOINING);
  const first = await site.startAt("a");
  const lost = await runThrough(first, `add ${site.url("vacant")}`, { isPassed: false });
  assertEquals(lost.code, 3);
  assertEquals((await runThrough(first, "remove n9")).code, 3);
  assertEquals((await runThrough(first, "promote n1")).code, 3);
});

Deno.test("the member list of a different store does not confirm a change whose response was lost", async () => {
  await using site = new InProcessCluster(JOINING);
  const [first, other] = await Promise.all([site.startAt("a"), site.startAt("b")]);
  await runThrough(first, `add ${site.url("vacant")} --learner`);
  const learner = (await members(first)).members.find(({ id }) => id !== "n1")!;
  const gateway = { isPassed: false, successor: other };
  const { code, stdout } = await runThrough(first, `remove ${learner.id}`, gateway);
  assertEquals([code, stdout], [3, ""]);
});

Deno.test("member remove succeeds when sent to the member being removed", heavy, async () => {
  await using site = new InProcessCluster(JOINING);
  const first = await site.startAt("a");
  for (const name of ["b", "c"]) {
    const node = await site.startAt(name, { join: first.url, ...HASTY });
    await inRole(first, node, "voter");
    const args = ["member", "remove", node.nodeId, "--node", node.url, "--timeout", "60s"];
    const { stdout, stderr } = await raftkv(args);
    assertEquals(stdout, `removed ${node.nodeId}; 1 voter is left\n`, stderr);
  }
});

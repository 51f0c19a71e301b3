// A node that is upgraded and gets a new address in the same restart.

import { assertEquals } from "@std/assert";
import { Cluster } from "../support/harness/processes/cluster.ts";
import { Ports } from "../support/harness/ports.ts";
import { MAIN } from "../support/harness/processes/served_node.ts";
import { until } from "../support/harness/until.ts";
import { FIRST_RELEASE, historyOf, withRelease } from "./release.ts";
import { needs } from "../support/needs.ts";

Deno.test(
  "[system] first-release peers reconnect to the highest-id node after it upgrades and changes its address",
  needs(historyOf(FIRST_RELEASE)),
  () => withRelease(FIRST_RELEASE, ({ main }) => move(main)),
);

async function move(main: string): Promise<void> {
  await using cluster = await Cluster.start([], { main });
  using ports = new Ports();
  const [first, , last] = cluster.nodes;
  if (first === undefined || last === undefined) throw new Error("Three nodes were expected");
  const membersAt = async (id: string) =>
    (await first.client.members()).members.find((member) => member.id === id);
  await until("all to have met", async () => (await membersAt(last.id))?.incarnation !== undefined);
  assertEquals(await last.stop(), { code: 0, signal: null });
  const host = `127.0.0.1:${ports.numbers[0]}`;
  const list = cluster.nodes.map(({ id, url }) =>
    `${id}=${id === last.id ? `http://${host}` : url}`
  );
  last.main = MAIN;
  last.start(["--listen", host, "--advertise", `http://${host}`, "--cluster", list.join(",")]);
  await last.report("a leader", ({ event }) => event === "leader_elected");
  assertEquals((await membersAt(last.id))?.url, `http://${host}`);
}

// The faults that a round injects.

import { setTimeout as delay } from "node:timers/promises";
import type { ServedNode } from "../support/harness/processes/served_node.ts";
import type { RandomDataSource } from "../../sim/nodes/workloads/draw.ts";
import type { EnduranceCluster } from "./site/endurance_cluster.ts";

/** Harms nodes for a while, and ends the harm. */
export type Fault = (
  victims: readonly ServedNode[],
  context: { readonly site: EnduranceCluster; readonly draw: RandomDataSource },
) => Promise<void>;

/** All faults by name. Their lengths lie on both sides of the election timeout. */
export const FAULTS: Readonly<Record<string, Fault>> = {
  async kill(victims, { draw }) {
    await Promise.all(victims.map((node) => node.kill()));
    await delay(draw.between(0, 3_000));
    for (const node of victims) node.start();
  },
  async pause(victims, { draw }) {
    for (const node of victims) node.pause();
    await delay(draw.between(500, 4_000));
    for (const node of victims) node.resume();
  },
  async "slow links"(victims, { site, draw }) {
    // A link passes the relay of only one of its ends, so that two relays include a link for sure.
    const nodes = [...victims, draw.pick(site.members.filter((node) => node !== victims[0]))];
    const slowness = { delayMs: 20 * draw.size(40), bytesPerMs: 200 * draw.size(50) };
    for (const node of nodes) site.throttle(node, slowness);
    await delay(draw.between(2_000, 5_000));
    for (const node of nodes) site.throttle(node, null);
  },
  async "lost disk"(victims, { site, draw }) {
    // The members that the empty node asks know their configuration only from a snapshot.
    await site.installation.operate(["snapshot", "take"], site.urls);
    const victim = draw.pick(victims);
    for (const node of site.members.filter((each) => each !== victim)) {
      await node.kill();
      node.start();
      await site.leader();
    }
    await site.heal(victim);
  },
};

/** Chooses the leader most often, else a follower, a majority or all. */
export async function drawVictims(
  site: EnduranceCluster,
  draw: RandomDataSource,
): Promise<readonly ServedNode[]> {
  const { node: leader } = await site.leader();
  const follower = draw.pick(site.members.filter((node) => node !== leader));
  return draw.pick([[leader], [leader], [leader], [follower], [leader, follower], site.members]);
}

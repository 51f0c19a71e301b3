// Ends the fault phase of a run, for `run.ts`. `endFaultsAndRestartNodes` stops the faults.
// `drawSurvivingMajority` then picks the "core": a random set of nodes that stay connected and must
// make progress on their own. The core includes a majority with intact disks of every configuration
// that may be in use. The run crashes or cuts off all other nodes, which tests that a majority is
// enough.

import type { Random } from "@raftkv/core";
import type { Configuration, NodeId } from "@raftkv/core/raft";
import { CALM_NETWORK } from "../cluster/network.ts";
import { FileStorage } from "../storage/file_storage.ts";
import type { World } from "../faults/fault.ts";
import { isQuorum } from "../invariants/configurations.ts";

/**
 * Picks at random the running nodes that stay connected after the faults and must make progress
 * (the "core"). A node with unrepaired corruption does not count towards their majority, because
 * the only intact copy of an entry might be on a node outside the core.
 */
export function drawSurvivingMajority(world: World, random: Random): ReadonlySet<NodeId> {
  const core = new Set<NodeId>();
  const whole = new Set<NodeId>();
  const candidates = world.nodes.filter(({ isUp }) => isUp)
    .map(({ id }) => ({ id, at: random() }))
    .sort((a, b) => a.at - b.at);
  const inUse = configurationsSinceLastCommitted(world);
  for (const { id } of candidates) {
    const isEnough = inUse.every((configuration) => isQuorum(configuration, whole));
    // Sometimes the core is larger than it must be.
    if (isEnough && random() >= 0.3) continue;
    core.add(id);
    if (world.node(id).disk.isWhole) whole.add(id);
  }
  return core;
}

/**
 * Returns the newest configuration that is known to be committed, and every later one that a
 * running node uses. A node could still win an election with any of them.
 */
function configurationsSinceLastCommitted(world: World): readonly Configuration[] {
  const known = world.nodes.flatMap((node) => {
    const { configuration, configurationIndex } = node;
    if (configuration === null || configurationIndex === null) return [];
    const { commitIndex } = node.status()!;
    return [{
      configuration,
      index: configurationIndex,
      isCommitted: configurationIndex <= commitIndex,
    }];
  });
  const committed = Math.max(
    0,
    ...known.filter((each) => each.isCommitted).map(({ index }) => index),
  );
  return known.filter(({ index }) => index >= committed).map(({ configuration }) => configuration);
}

/**
 * Ends the faults of the network, processes, disks and system clocks, and restarts the nodes that
 * are down or stopping, unless their disk is lost. Corrupt data and the rates of monotonic clocks
 * stay as they are.
 */
export function endFaultsAndRestartNodes(world: World): void {
  world.trace.note("* all faults end");
  world.network.heal();
  world.network.options = CALM_NETWORK;
  world.syncMsMax = 1;
  for (const node of world.nodes) {
    node.resume();
    node.turnMs = 0;
    node.clock.setSystem(0);
    node.storage.mend();
    if (node.storage instanceof FileStorage) node.storage.repair();
    if (node.isStopping) world.crash(node.id);
    if (!node.isUp && world.hasStarted(node.id)) world.start(node.id);
  }
}

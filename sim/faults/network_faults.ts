// The fault classes of the network: lost, duplicated, delayed, corrupt and replayed messages, slow
// and broken links, and partitions of several shapes. A run enables those that its plan names. A
// path is one direction of the link between two nodes.

import type { NodeId } from "@raftkv/core/raft";
import type { NetworkOptions, Path } from "../cluster/network.ts";
import type { FaultClass, FaultPhase } from "./fault.ts";

/** Returns a fault class that sets options of the whole network once, for the whole fault phase. */
function lastingNetworkOptionsFault(
  name: string,
  what: string,
  draw: (phase: FaultPhase) => Partial<NetworkOptions>,
): FaultClass {
  return {
    name,
    what,
    begin(phase) {
      const { network } = phase.world;
      network.options = { ...network.options, ...draw(phase) };
    },
  };
}

/**
 * Returns a fault class that repeatedly cuts the paths that `pathsOf` picks, each time for a while.
 */
function partitionFault(
  name: string,
  what: string,
  pathsOf: (phase: FaultPhase, ids: readonly NodeId[]) => readonly Path[],
): FaultClass {
  return {
    name,
    what,
    begin(phase) {
      const lastsMs = phase.between(200, 20_000);
      phase.every(phase.between(3_000, 60_000), () => {
        const ids = phase.world.nodes.map(({ id }) => id);
        const paths = pathsOf(phase, ids);
        if (paths.length === 0) return;
        phase.note(`${name}: cut ${paths.map(({ from, to }) => `${from}>${to}`).join(" ")}`);
        const end = phase.world.network.cutAll(paths);
        phase.after(lastsMs * phase.random() * 2, () => {
          phase.note(`${name}: mended`);
          end();
        });
      });
    },
  };
}

/** Returns the paths between every node of one group and every node of the other, both ways. */
export function pathsBetween(left: readonly NodeId[], right: readonly NodeId[]): Path[] {
  return left.flatMap((a) => right.flatMap((b) => [{ from: a, to: b }, { from: b, to: a }]));
}

function shuffled(phase: FaultPhase, ids: readonly NodeId[]): NodeId[] {
  return ids.map((id) => ({ id, at: phase.random() }))
    .sort((a, b) => a.at - b.at)
    .map(({ id }) => id);
}

/** Returns the paths between a node and all others, both ways. */
export function pathsIsolatingNode(id: NodeId, ids: readonly NodeId[]): Path[] {
  return pathsBetween([id], ids.filter((other) => other !== id));
}

const PARTITION_FAULTS: readonly FaultClass[] = [
  partitionFault(
    "isolate",
    "one node is cut off",
    (phase, ids) => pathsIsolatingNode(phase.oneOf(ids), ids),
  ),
  partitionFault("leader_only", "the leader is cut off", (phase, ids) => {
    const leader = phase.world.leaders()[0];
    return leader === undefined ? [] : pathsIsolatingNode(leader.id, ids);
  }),
  partitionFault("split", "two groups that hear nothing of each other", (phase, ids) => {
    const left = ids.filter(() => phase.random() < 0.5);
    return pathsBetween(left, ids.filter((id) => !left.includes(id)));
  }),
  partitionFault(
    "one_way",
    "nodes that are heard and hear nothing, or the reverse",
    (phase, ids) => {
      const [one, ...others] = shuffled(phase, ids);
      const some = others.filter(() => phase.random() < 0.7);
      const hears = phase.random() < 0.5;
      return some.map((other) => hears ? { from: one!, to: other } : { from: other, to: one! });
    },
  ),
  partitionFault("bridge", "two groups that only one node can reach", (phase, ids) => {
    const [, ...others] = shuffled(phase, ids);
    const left = others.filter((_, at) => at % 2 === 0);
    return pathsBetween(left, others.filter((id) => !left.includes(id)));
  }),
  partitionFault("ring", "each node reaches its two neighbours alone", (phase, ids) => {
    const order = shuffled(phase, ids);
    return order.flatMap((from, at) =>
      order.flatMap((to, other) => {
        const distance = Math.abs(at - other);
        return distance > 1 && distance < order.length - 1 ? [{ from, to }] : [];
      })
    );
  }),
];

/** The fault classes of the network. */
export const NETWORK_FAULTS: readonly FaultClass[] = [
  lastingNetworkOptionsFault(
    "drop",
    "messages vanish",
    (phase) => ({ dropRate: phase.between(0.001, 0.3) }),
  ),
  lastingNetworkOptionsFault("duplicate", "messages arrive twice", (phase) => ({
    duplicateRate: phase.between(0.01, 0.5),
  })),
  lastingNetworkOptionsFault(
    "delay",
    "messages take their time, some of them seconds",
    (phase) => ({
      delayMsMax: phase.between(2, 200),
      tailRate: phase.between(0.001, 0.1),
      tailMsMean: phase.between(20, 1_500),
    }),
  ),
  lastingNetworkOptionsFault("corrupt", "frames arrive with a bit turned over", (phase) => ({
    corruptRate: phase.between(0.0005, 0.02),
  })),
  lastingNetworkOptionsFault("replay", "messages come again, up to minutes later", (phase) => ({
    replayRate: phase.between(0.002, 0.1),
    replayMsMax: phase.between(1_000, 180_000),
  })),
  {
    name: "slow_link",
    what: "everything to one node takes longer",
    begin(phase) {
      const { network, nodes } = phase.world;
      phase.every(phase.between(5_000, 60_000), () => {
        const to = phase.anyNode().id;
        const byMs = phase.between(5, 1_000);
        phase.note(`slow_link: ${byMs.toFixed(0)} ms to ${to}`);
        for (const { id } of nodes) network.slow({ from: id, to }, byMs);
        phase.after(phase.between(1_000, 20_000), () => {
          for (const { id } of nodes) network.slow({ from: id, to }, 0);
        });
      });
    },
  },
  {
    name: "clog",
    what: "a link holds everything back, then lets it go at once",
    begin(phase) {
      phase.every(phase.between(500, 20_000), () => {
        const path = { from: phase.anyNode().id, to: phase.anyNode().id };
        const forMs = phase.between(50, 10_000);
        phase.note(`clog: ${path.from}>${path.to} for ${forMs.toFixed(0)} ms`);
        phase.world.network.clog(path, forMs);
      });
    },
  },
  {
    name: "flapping",
    what: "a link breaks and comes back, and both ends are told, again and again",
    begin(phase) {
      phase.every(phase.between(5_000, 60_000), () => {
        const a = phase.anyNode().id;
        const b = phase.anyNode().id;
        phase.note(`flapping: ${a} and ${b}`);
        for (let count = 0; count < 20; count++) {
          phase.after(count * phase.between(20, 400), () => phase.world.breakLink(a, b));
        }
      });
    },
  },
  {
    name: "false_hint",
    what: "a node is told that a link broke which did not",
    begin(phase) {
      phase.every(phase.between(1_000, 30_000), () => {
        const a = phase.anyNode().id;
        const b = phase.anyNode().id;
        phase.note(`false_hint: ${a} of ${b}`);
        phase.world.breakLink(a, b);
      });
    },
  },
  ...PARTITION_FAULTS,
];

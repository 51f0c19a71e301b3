// Formats a path through the explored states, so that a person can follow it.

import { describeMessage } from "../observe/describe_message.ts";
import { type Event, unpackEvent } from "./event.ts";
import { EXPLORED_NODE_IDS } from "./fingerprint.ts";
import { RuleBroken } from "./rule_broken.ts";
import type { ExploredNodeView } from "./view.ts";
import type { ClusterModel, ExploredClusterState } from "./cluster_model.ts";

/** Describes the events of a path, and the nodes at its end. */
export function formatTrace(
  world: ClusterModel,
  start: ExploredClusterState,
  path: readonly number[],
): string[] {
  const lines = ["at the start:", ...describeNodes(world, start)];
  let state = start;
  for (const [at, packed] of path.entries()) {
    const event = unpackEvent(packed);
    lines.push(
      `${String(at + 1).padStart(3)}  ${EXPLORED_NODE_IDS[event.node]}: ${
        describeEventWithDiskLag(world, event)
      }`,
    );
    try {
      const change = world.changeBy(state, event);
      if (change === null) continue;
      state = world.apply(state, change);
      for (const id of change.added) {
        lines.push(`       sends ${describeMessageWithPeer(world, id, "to")}`);
      }
    } catch (error) {
      if (!(error instanceof RuleBroken)) throw error;
      lines.push(`     breaks a rule: ${error.message}`);
    }
  }
  return [...lines, "at the end:", ...describeNodes(world, state)];
}

function describeEventWithDiskLag(world: ClusterModel, event: Event): string {
  const disk = event.keepsUp ? "" : " (its disk lags)";
  return `${describeEvent(world, event)}${disk}`;
}

function describeEvent(world: ClusterModel, { argument, kind }: Event): string {
  switch (kind) {
    case "message":
      return `receives ${describeMessageWithPeer(world, argument, "from")}`;
    case "timer":
      return "its timer runs out";
    case "silence":
      return "hears nothing for longer than any timeout";
    case "propose":
      return `a client proposes command ${argument}`;
    case "read":
      return `a client asks for a read; ${argument} entries are known to be committed`;
    case "persisted":
      return "its batch is durable";
    case "crash":
      return `crashes and restarts; its batch was ${argument === 1 ? "kept" : "lost"}`;
  }
}

function describeMessageWithPeer(world: ClusterModel, id: number, end: "from" | "to"): string {
  const { from, message, to } = world.messages.at(id);
  return `${describeMessage(message)} ${end} ${end === "from" ? from : EXPLORED_NODE_IDS[to]}`;
}

function describeNodes(world: ClusterModel, state: ExploredClusterState): string[] {
  return EXPLORED_NODE_IDS.map((_, node) =>
    `     ${describeNodeView(world.localOf(state, node).view)}`
  );
}

function describeNodeView(
  { commitIndex, durable, hardState, id, log, role, term }: ExploredNodeView,
): string {
  const terms = (entries: ExploredNodeView["log"]) => entries.map((entry) => entry.term).join(",");
  const disk = `term ${hardState.term} vote ${hardState.votedFor ?? "none"} [${terms(durable)}]`;
  return `${id} ${role} term ${term} [${terms(log)}] commit ${commitIndex}; disk: ${disk}`;
}

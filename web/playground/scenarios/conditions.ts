// The conditions and setups of which scripts are made.

import {
  type ClientRequest,
  leaderOf,
  nodeIdsWithEntryOnDisk,
  nodeOf,
  type NodeView,
} from "../record/frame.ts";
import { isIdleClusterMessage } from "../record/wording.ts";
import type { Condition, ScenarioClusterSetup } from "../run/scenario.ts";

/** Waits until the node `id` exists and `test` returns true for it. */
export function untilNodeMatches(id: string, test: (node: NodeView) => boolean): Condition {
  return (frame) => {
    const found = nodeOf(frame, id);
    return found !== undefined && test(found);
  };
}

/** Waits until a node has a role. */
export function untilNodeHasRole(id: string, role: NodeView["role"]): Condition {
  return untilNodeMatches(id, (found) => found.role === role);
}

/** Waits until the disk of a node holds the write of a value. */
export function untilWriteOnDisk(id: string, value: number): Condition {
  return (frame) => nodeIdsWithEntryOnDisk(frame, `x=${value}`).includes(id);
}

/** Waits until a client request of this kind and value has the given outcome, by default `ok`. */
export function untilRequestHasOutcome(
  kind: ClientRequest["kind"],
  value: number,
  { outcome }: Pick<ClientRequest, "outcome"> = { outcome: "ok" },
): Condition {
  return ({ requests }) =>
    requests.some((each) => each.kind === kind && each.value === value && each.outcome === outcome);
}

/** Waits until the latest client request has ended, with any outcome. */
export const untilLastRequestEnded: Condition = ({ requests }) =>
  requests.at(-1)?.outcome !== "waiting";

/** Waits until no disk syncs and only routine messages, such as heartbeats, are in flight. */
export const untilClusterIdle: Condition = ({ nodes, flights }) =>
  nodes.every(({ disk }) => disk !== "syncing") &&
  flights.every(({ message }) => isIdleClusterMessage(message));

/** Waits until the only messages in flight are heartbeat requests, or only heartbeat responses. */
export function untilOnlyHeartbeatsInFlight(direction: "request" | "response"): Condition {
  return ({ flights }) =>
    flights.length > 0 && flights.every(({ message }) => message.type === `heartbeat_${direction}`);
}

/** Waits until the latest leader has committed its whole log. */
export const untilLeaderLogCommitted: Condition = (frame) => {
  const leader = leaderOf(frame);
  return leader !== undefined && leader.commitIndex === leader.lastIndex;
};

/** Waits until every running member has applied the whole log of the leader. */
export const untilRunningMembersApplied: Condition = (frame) =>
  untilLeaderLogCommitted(frame) &&
  frame.nodes.every(({ role, appliedIndex }) =>
    role === "down" || role === "outside" || appliedIndex === leaderOf(frame)?.lastIndex
  );

/** Returns the setup of a new cluster with the voters n1, n2, …, and no leader yet. */
export function newCluster(size: number): ScenarioClusterSetup {
  return { voters: Array.from({ length: size }, (_, at) => `n${at + 1}`), prelude: [] };
}

/** Returns the setup of a cluster that n1 leads, with x=1 as entry 3 on every node. */
export function clusterWithLeaderAndOneWrite(size: number): ScenarioClusterSetup {
  return {
    ...newCluster(size),
    prelude: [
      "timeout n1",
      untilRunningMembersApplied,
      "write n1",
      untilLastRequestEnded,
      untilRunningMembersApplied,
    ],
  };
}

// Finds what keeps a learner from becoming a voter, as far as one node can tell.

import type { MemberJson } from "@raftkv/core/api";
import type { Configuration, NodeId } from "@raftkv/core/raft";
import type { ClusterService } from "../kv_service.ts";

/** Returns what a learner lacks; undefined for a voter, and for a learner that is meant to stay one. */
export function waitOf(
  node: Pick<ClusterService, "lacksMemory" | "reports">,
  { id, configuration }: { readonly id: NodeId; readonly configuration: Configuration },
): MemberJson["waitsFor"] {
  if (node.lacksMemory(id)) return "quota";
  if (!configuration.candidates.some((candidate) => candidate.id === id)) return undefined;
  // The leader records the incarnation of a node when it has reached it.
  const isMet = configuration.members.find((member) => member.id === id)?.incarnation !== undefined;
  return isMet && node.reports.has(id) ? "log" : "connection";
}

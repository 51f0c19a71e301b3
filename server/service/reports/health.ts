// The health of a node: whether it can serve, and the reason if it cannot.

import type { HealthAnswer, MemoryJson } from "@raftkv/core/api";
import type { NodeStatus } from "@raftkv/core/raft";

/** The properties of a node that decide about its health. */
export interface HealthSource {
  readonly nodeId: string;
  readonly clusterId: string;
  readonly storeId: string | null;
  readonly isRemoved: boolean;
  readonly isStopping: boolean;
  readonly isStateLost: boolean;
  readonly isShortOfRoom: boolean;
  /** Absent for a state machine without a quota. */
  readonly memory?: MemoryJson;
  status(): Pick<NodeStatus, "role" | "leaderId">;
}

/** Returns the health of a node. Without `needsLeader`, it is enough that it can serve stale reads. */
export function healthOf(node: HealthSource, { needsLeader = true } = {}): HealthAnswer {
  const { nodeId, clusterId, storeId, isShortOfRoom } = node;
  const { role, leaderId } = node.status();
  const fields = {
    nodeId,
    clusterId,
    role,
    leaderId,
    ...(storeId === null ? {} : { storeId }),
    ...(isShortOfRoom ? { shortOfRoom: true } : {}),
    ...(node.memory?.level === "full" ? { quotaFull: true } : {}),
  };
  const reason = reasonOf(node) ?? (needsLeader && leaderId === null ? "no_leader" : null);
  return reason === null
    ? { status: "ok", ...fields, health: "true" }
    : { status: "unavailable", ...fields, reason, health: "false" };
}

/** Returns the first reason that lies with the node itself; null if none does. */
function reasonOf(
  { isRemoved, isStopping, isStateLost }: HealthSource,
): string | null {
  if (isRemoved) return "removed";
  if (isStopping) return "stopping";
  return isStateLost ? "state_lost" : null;
}

// `raftkv health --compare`: has the members compare their contents.

import { KvError } from "@raftkv/client";
import type { ClusterStatusAnswer } from "@raftkv/core/api";
import type { Invocation } from "../../command.ts";
import { connectFor } from "../../connect/connection.ts";

/** Returns the status after a comparison, or the failure of the request. */
export async function compareContents(
  invocation: Invocation,
): Promise<ClusterStatusAnswer | KvError> {
  await using client = connectFor(invocation, { isBulk: true });
  try {
    return await client.status({ compare: true });
  } catch (error) {
    if (error instanceof KvError) return error;
    throw error;
  }
}

/** Whether members differ, now or since an earlier comparison. */
export function hasDifference({ nodes }: ClusterStatusAnswer): boolean {
  return nodes.some(({ host }) => host?.difference !== undefined);
}

/** Says which members have equal contents, and which did not take part. */
export function describeComparison({ comparison, nodes }: ClusterStatusAnswer): string {
  const { index = 0, sides = [] } = comparison ?? {};
  const compared = sides.flatMap(({ members }) => members);
  if (compared.length < 2) return "contents not compared: fewer than two members took part";
  const silent = nodes.map(({ id }) => id).filter((id) => !compared.includes(id));
  const groups = sides.map(({ members }) => members.join(", ")).join(" against ");
  return `contents ${sides.length > 1 ? "differ" : "equal"} at log index ${index}: ${groups}` +
    (silent.length === 0 ? "" : `; not compared: ${silent.join(", ")}`);
}

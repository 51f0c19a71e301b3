// `raftkv health --compare`: has the members compare their contents.

import { type Client, KvError } from "@raftkv/client";
import { VERSIONS } from "@raftkv/core/internal";
import type { Invocation } from "../../command.ts";
import { openCommandClient, timeoutMsOf } from "../../connect/connection.ts";
import { CommandFailure } from "../../failures.ts";

type ClusterStatus = Awaited<ReturnType<Client["status"]>>;

/**
 * Makes the members compare their contents. Returns the cluster status with the result, or the
 * error if they cannot.
 */
export async function compareContents(
  invocation: Invocation,
): Promise<ClusterStatus | CommandFailure> {
  const failure = (reason: string, code: string) =>
    new CommandFailure(`Cannot compare the contents: ${reason}`, { code });
  await using client = openCommandClient(invocation);
  try {
    // These two requests use the short timeout, so that a missing majority or an old cluster
    // version is reported soon. Only the comparison needs the long one.
    await client.members();
    const { clusterVersion = 0 } = await client.status();
    const { state: needed } = VERSIONS.contentHashes;
    if (clusterVersion < needed) {
      return failure(`Upgrade all members to cluster version ${needed}`, "members_outdated");
    }
    const timeoutMs = timeoutMsOf(invocation, { isBulk: true });
    return await client.status({ compare: true, timeoutMs });
  } catch (error) {
    if (error instanceof KvError) return failure(error.message, error.code);
    throw error;
  }
}

/** Whether the members' contents differ, according to this comparison or an earlier one. */
export function hasDifference({ comparison, nodes }: ClusterStatus): boolean {
  return (comparison?.sides.length ?? 0) > 1 ||
    nodes.some(({ host }) => host?.difference !== undefined);
}

/** Says which members have equal contents, and which did not take part. */
export function describeComparison({ comparison, nodes }: ClusterStatus): string {
  const { index = 0, sides = [] } = comparison ?? {};
  const compared = sides.flatMap(({ members }) => members);
  if (compared.length < 2) return "contents not compared: fewer than two members took part";
  const silent = nodes.map(({ id }) => id).filter((id) => !compared.includes(id));
  const groups = sides.map(({ members }) => members.join(", ")).join(" against ");
  return `contents ${sides.length > 1 ? "differ" : "equal"} at log index ${index}: ${groups}` +
    (silent.length === 0 ? "" : `; not compared: ${silent.join(", ")}`);
}

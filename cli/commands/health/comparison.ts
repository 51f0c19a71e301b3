// `raftkv health --compare`: has the members compare their contents.

import { type Client, KvError } from "@raftkv/client";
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
  await using client = openCommandClient(invocation);
  try {
    // This request uses the short timeout, so that a missing majority is reported soon. Only the
    // comparison needs the long one.
    await client.members();
    const timeoutMs = timeoutMsOf(invocation, { isBulk: true });
    return await client.status({ compare: true, timeoutMs });
  } catch (error) {
    if (!(error instanceof KvError)) throw error;
    return new CommandFailure(`Cannot compare the contents: ${error.message}`, {
      code: error.code,
    });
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

// `raftkv health --compare`: has the members compare their contents.

import { type Client, KvError } from "@raftkv/client";
import type { Invocation } from "../../command.ts";
import { connectFor } from "../../connect/connection.ts";

type Status = Awaited<ReturnType<Client["status"]>>;

/** Returns the status after a comparison, or the failure of the request. */
export async function compareContents(
  invocation: Invocation,
): Promise<Status | KvError> {
  await using client = connectFor(invocation, { isBulk: true });
  try {
    return await client.status({ compare: true });
  } catch (error) {
    if (error instanceof KvError) return error;
    throw error;
  }
}

/** Whether members differ, now or since an earlier comparison. */
export function hasDifference({ comparison, nodes }: Status): boolean {
  return (comparison?.sides.length ?? 0) > 1 ||
    nodes.some(({ host }) => host?.difference !== undefined);
}

/** Says which members have equal contents, and which did not take part. */
export function describeComparison({ comparison, nodes }: Status): string {
  const { index = 0, sides = [] } = comparison ?? {};
  const compared = sides.flatMap(({ members }) => members);
  if (compared.length < 2) return "contents not compared: fewer than two members took part";
  const silent = nodes.map(({ id }) => id).filter((id) => !compared.includes(id));
  const groups = sides.map(({ members }) => members.join(", ")).join(" against ");
  return `contents ${sides.length > 1 ? "differ" : "equal"} at log index ${index}: ${groups}` +
    (silent.length === 0 ? "" : `; not compared: ${silent.join(", ")}`);
}

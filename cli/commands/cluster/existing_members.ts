// Compares the plan of a local cluster with the data of an earlier start.

import { decodeConfiguration } from "@raftkv/core/codec";
import { type Configuration, nameOf } from "@raftkv/core/raft";
import { dumpDirectory } from "@raftkv/storage/inspect";
import { UsageError } from "../../failures.ts";
import { listNodeDirectories } from "./node_directories.ts";
import type { Invocation } from "../../command.ts";
import type { ClusterPlan } from "./plan.ts";

/**
 * Drops from the plan each node that has no data directory and is in none of the configurations
 * that the first existing node has stored, as after a recovery or long after a removal. Such nodes
 * would form a second cluster. It also prints a note about nodes that have data but are not in the
 * plan, without failing, since they may be running separately.
 *
 * @throws {UsageError} if `--nodes` asks for such new nodes
 */
export async function dropNonMembersFromPlan(
  plan: ClusterPlan,
  { flags, output }: Invocation<never, "nodes">,
): Promise<ClusterPlan> {
  const { nodes, dataDir } = plan;
  const existing = listNodeDirectories(dataDir);
  const planned = nodes.map(({ id }) => id);
  const omitted = existing.filter((id) => !planned.includes(id));
  if (omitted.length > 0) {
    await output.note(
      `not starting ${omitted.join(", ")} of ${dataDir}: a leader needs a majority; see --nodes`,
    );
  }
  const added = planned.filter((id) => !existing.includes(id));
  const existingNode = nodes.find(({ id }) => existing.includes(id));
  if (added.length === 0 || existingNode === undefined) return plan;
  const configurations = await Array.fromAsync(readStoredConfigurations(existingNode.dataDir));
  const known = new Set<string>(
    configurations.flatMap(({ members }) => members.map(({ id }) => nameOf(id))),
  );
  const nonMembers = added.filter((id) => !known.has(id));
  if (known.size === 0 || nonMembers.length === 0) return plan;
  if (flags.get("nodes") === undefined) {
    await output.note(
      `not starting ${nonMembers.join(", ")}: the cluster in ${dataDir} has no such member; ` +
        "add nodes with raftkv serve --join",
    );
    return { ...plan, nodes: nodes.filter(({ id }) => !nonMembers.includes(id)) };
  }
  throw new UsageError(
    `Cannot start ${nonMembers.join(", ")}: ${dataDir} holds a cluster of ${
      existing.join(", ")
    }; ` +
      "choose another --data, or start that cluster and add nodes with raftkv serve --join",
  );
}

async function* readStoredConfigurations(path: string): AsyncGenerator<Configuration> {
  for await (const item of dumpDirectory(path)) {
    if (item.kind === "snapshot" && item.report.meta !== null) yield item.report.meta.configuration;
    if (item.kind !== "record" || item.record.kind !== "entry") continue;
    const { kind, payload } = item.record.entry;
    if (kind === "configuration") yield decodeConfiguration(payload);
  }
}

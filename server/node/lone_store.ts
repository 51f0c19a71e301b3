// Keeps a node that has only ever run alone from ignoring `--join`. It would serve its own store to
// the clients of the cluster that the operator meant.

import { decodeConfiguration } from "@raftkv/core/codec";
import { type DurableState, recoveredConfigurations } from "@raftkv/core/raft";
import type { Replica } from "@raftkv/core/replica";
import { readHadPeers, writeHadPeers } from "@raftkv/storage";
import { ConfigError } from "../config/config_sources.ts";
import type { NodePart } from "./node_parts.ts";
import type { NodeResources } from "./replicated_machine.ts";

/**
 * Checks the start of a node that has founded its cluster. The survivor of a shrink or a recovery may
 * keep `--join` in its settings.
 *
 * @throws {ConfigError} if the node has `--join`, and its store has never had another member
 */
export async function refuseJoinOnLoneStore(
  { config: { join, dataDirectory, names }, host: { disk: { vfs } } }: NodeResources,
  recovered: DurableState,
): Promise<void> {
  if (join.length === 0 || dataDirectory === null) return;
  if (showsPeers(recovered)) return await writeHadPeers(dataDirectory, { vfs });
  if (await readHadPeers(dataDirectory, { vfs })) return;
  throw new ConfigError(
    names.sourceOf("join"),
    `The store in "${dataDirectory}" has no other member, and this may be its only copy. To run it, ` +
      `remove this setting. To join another store, set ${names.of("data")} to a new directory`,
  );
}

function showsPeers(recovered: DurableState): boolean {
  return (recovered.snapshot?.configuration.members.length ?? 0) > 1 ||
    recoveredConfigurations(recovered)
      .some(({ payload }) => decodeConfiguration(payload).members.length > 1);
}

/** Returns the part that marks the data directory once the log has another member. */
export function peerMarkerPart(
  replica: Pick<Replica<unknown>, "members" | "configurationIndex">,
  { config: { dataDirectory }, host: { disk: { vfs } }, onEvent }: NodeResources,
): NodePart {
  let written: Promise<void> | undefined;
  return {
    review: () => {
      if (dataDirectory === null || replica.configurationIndex === 0) return;
      if (replica.members.length === 1) return;
      // The next start tries again. Without the marker, a start is at worst refused with a remedy.
      written ??= writeHadPeers(dataDirectory, { vfs })
        .catch((error) => onEvent({ kind: "internal_error", error }));
    },
    close: () => written,
  };
}

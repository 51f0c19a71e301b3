// Keeps an empty node from founding a store beside the backups of another. Its clients would otherwise
// take an empty store for their data.

import { listTarget, storeNamesIn } from "../../backups/catalog.ts";
import { openTargets } from "../../backups/open_targets.ts";
import { describeTargetFailure } from "../../backups/target.ts";
import { ConfigError } from "../../config/config_sources.ts";
import { askLocalMemberList } from "../../membership/members_client.ts";
import type { StartContext } from "../start_mode.ts";

/** The revision of a store to which nothing was written. */
const EMPTY_STORE_REVISION = 1;
const MEMBER_PROBE_TIMEOUT_MS = 1_000;

/**
 * Checks a node that is about to found a store.
 *
 * @throws {ConfigError} if a target has a store with data, or the node was told to restore one
 * @throws {Error} if a target cannot be read
 */
export async function checkMayFoundStore(start: StartContext): Promise<void> {
  const { config } = start;
  if (config.restore !== undefined) {
    throw new Error(
      "Cannot start: The members of the restored store have lost their data meanwhile",
    );
  }
  const refusal = await findRefusal(start);
  if (refusal === null) return;
  // Beside a member with data, the node founds nothing. The running node finds out what it is.
  const request = { ...start, timeoutMs: MEMBER_PROBE_TIMEOUT_MS };
  const others = config.members.filter(({ url }) => url !== config.url);
  const answers = await Promise.all(others.map(({ url }) => askLocalMemberList(url, request)));
  if (!answers.some((answer) => answer !== null && answer.index > 0)) throw refusal;
}

async function findRefusal(start: StartContext): Promise<Error | null> {
  for (const target of openTargets(start.config.backups, start)) {
    const flag = target.isRemote ? "--backup-url" : "--backup-dir";
    let listing;
    try {
      listing = await listTarget(target);
    } catch (cause) {
      start.signal.throwIfAborted();
      return new Error(
        `Cannot begin an empty store, since "${target.location}" may hold the backups of another: ` +
          `${describeTargetFailure(cause)}. Correct ${flag}, or remove it to begin without it`,
        { cause },
      );
    }
    const hasData = ({ revision }: { revision: number }) => revision > EMPTY_STORE_REVISION;
    const [backups, pieces] = [listing.backups.filter(hasData), listing.pieces.filter(hasData)];
    const stores = storeNamesIn({ backups, pieces });
    if (stores.length === 0) continue;
    const [which, store] = stores.length === 1
      ? [`the store ${stores[0]}`, stores[0]]
      : [`the stores ${stores.join(", ")} (see raftkv snapshot list)`, "STORE"];
    return new ConfigError(
      flag,
      `This node has no data, but "${target.location}" has backups of ${which}. If a volume is ` +
        `missing, mount it. To restore, start all members with --restore set to ${store}. To begin ` +
        `empty on purpose, set ${flag} to another place`,
    );
  }
  return null;
}

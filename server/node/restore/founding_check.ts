// Keeps an empty node from founding a store beside the backups of another. Its clients would otherwise
// take an empty store for their data.

import { KvStateMachine } from "@raftkv/core/kv";
import { listTarget, storeNamesIn, type TargetListing } from "../../backups/catalog.ts";
import { openTargets } from "../../backups/open_targets.ts";
import { restoreState } from "../../backups/replay.ts";
import { findHistory, planRestore } from "../../backups/restore_plan.ts";
import { describeTargetFailure } from "../../backups/target.ts";
import { ConfigError } from "../../config/config_sources.ts";
import { sleep } from "../../host/clock.ts";
import { askLocalMemberList } from "../../membership/members_client.ts";
import type { StartContext } from "../start_mode.ts";

/** The revision of a store to which nothing was written. Enabling authentication adds one. */
const EMPTY_STORE_REVISION = 1;
const MEMBER_PROBE_TIMEOUT_MS = 1_000;
/** The time in which members that heal ask this node again. */
const HEAL_POLL_MS_MAX = 3_000;

/**
 * Checks a node that is about to found a store.
 *
 * @throws {ConfigError} if a target has a store with data
 * @throws {Error} if a target cannot be read, or the node was told to restore
 */
export async function checkMayFoundStore(start: StartContext): Promise<void> {
  const { config, host: { clock }, signal } = start;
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
  if (answers.some((answer) => answer !== null && answer.index > 0)) return;
  // The others get the time to see that this node is empty, so that all stop with the reason.
  if (config.heals === true && others.length > 0) await sleep(clock, HEAL_POLL_MS_MAX, signal);
  throw refusal;
}

async function findRefusal(start: StartContext): Promise<Error | null> {
  const { backups, names } = start.config;
  for (const target of openTargets(backups, start)) {
    const setting = target.isRemote ? "backup-url" : "backup-dir";
    let stores;
    try {
      stores = await storesWithDataIn(await listTarget(target));
    } catch (cause) {
      start.signal.throwIfAborted();
      return new Error(
        `Cannot begin an empty store, since "${target.location}" may hold the backups of another: ` +
          `${describeTargetFailure(cause, names)}. Correct ${
            names.of(setting)
          }, or remove it to begin without it`,
        { cause },
      );
    }
    if (stores.length === 0) continue;
    const [which, store] = stores.length === 1
      ? [`the store ${stores[0]}`, stores[0]]
      : [`the stores ${stores.join(", ")} (see raftkv snapshot list)`, "STORE"];
    return new ConfigError(
      names.sourceOf(setting),
      `This node has no data, but "${target.location}" has backups of ${which}. If a volume is ` +
        `missing, mount it. To restore, start all members with ${
          names.of("restore")
        } set to ${store}. ` +
        `To begin empty on purpose, set ${names.of(setting)} to another place`,
    );
  }
  return null;
}

async function storesWithDataIn(listing: TargetListing): Promise<string[]> {
  const storesAbove = (least: number) => {
    const isAbove = ({ revision }: { readonly revision: number }) => revision > least;
    return storeNamesIn({
      backups: listing.backups.filter(isAbove),
      pieces: listing.pieces.filter(isAbove),
    });
  };
  const written = storesAbove(EMPTY_STORE_REVISION + 1);
  for (const store of storesAbove(EMPTY_STORE_REVISION)) {
    // A store that cannot be read counts as one with data.
    if (!written.includes(store) && await hasKeys(listing, store).catch(() => true)) {
      written.push(store);
    }
  }
  return written;
}

async function hasKeys(listing: TargetListing, store: string): Promise<boolean> {
  const plan = planRestore((await findHistory(listing, store))!, null);
  const options = { createMachine: () => new KvStateMachine(), onProgress() {} };
  using machine = (await restoreState(plan, options)).machine;
  return machine.size > 0 || !machine.auth.isUsed;
}

// The heaviest load of the memory benchmark: everything that costs memory, at the same time.

import { setTimeout } from "node:timers/promises";
import type { Site } from "./site.ts";
import { burst, overHttp1 } from "./burst.ts";
import { type KeyKind, Keys } from "./keys.ts";
import type { Member } from "./member.ts";

const STORM_MS_MAX = 60_000;
/** Longer than an election timeout, so that the leader stops keeping the log for the follower. */
const FROZEN_MS = 6_000;
/** Beside the storm, a snapshot of 512 MiB takes about half a minute on two cores. */
const SNAPSHOT_MS_MAX = 180_000;
/** A smaller store is overwritten as often as one with this many keys. */
const KEYS_MIN = 20_000;

/**
 * Fills the store, and overwrites it twice at full speed. A backup is downloaded slowly for three quarters of
 * that. A follower misses the first seconds, and installs a snapshot while 64 clients write and read 1 MB.
 * Throws if an overwrite fails, if the term changes, or if the follower needs no snapshot.
 */
export async function storm(site: Site, kind: KeyKind): Promise<void> {
  const leader = await site.leader();
  const follower = site.nodes.find((node) => node !== leader)!;
  const { term } = await leader.status();
  const keys = await Keys.fill(leader.client, kind);
  const startMs = Date.now();
  const [filled, endMs] = [keys.written, performance.now() + STORM_MS_MAX];
  const forTurns = (turns: number) => () =>
    keys.written < filled + turns * Math.max(keys.count, KEYS_MIN) && performance.now() < endMs;
  const fallBehind = async () => {
    follower.pause();
    await setTimeout(FROZEN_MS);
    // A node keeps the log behind its last snapshot but one.
    for (let count = 0; count < 2; count++) await takeSnapshot(leader);
    follower.resume();
  };
  await Promise.all([
    keys.overwriteWhile(forTurns(2)),
    downloadSlowlyWhile(leader, forTurns(1.5)),
    fallBehind(),
    setTimeout(FROZEN_MS).then(() =>
      burst(leader.url, overHttp1, { clients: 64, writes: 6, reads: 4 })
    ),
  ]);
  await site.settled();
  await site.backedUpSince(startMs);
  const elections = (await leader.status()).term! - term!;
  if (elections > 0) throw new Error(`The storm has caused ${elections} elections`);
  if (!follower.hasInstalledSnapshot) throw new Error("The follower has needed no snapshot");
}

/** Fills the store, and starts three slow downloads of a backup. It overwrites all keys after each. */
export async function slowBackups(site: Site, kind: KeyKind): Promise<void> {
  const leader = await site.leader();
  const keys = await Keys.fill(leader.client, kind);
  const downloads: Promise<void>[] = [];
  for (let turn = 2; turn <= 5; turn++) {
    if (turn > 2) downloads.push(downloadSlowlyWhile(leader, () => keys.written < 5 * keys.count));
    await keys.overwriteWhile(() => keys.written < turn * keys.count);
  }
  await Promise.all(downloads);
}

/**
 * Waits for a snapshot of all that the node has applied. That follows the one in progress, and the two
 * can outlast a request, which a node ends after a minute.
 */
async function takeSnapshot(node: Member): Promise<void> {
  const { appliedIndex } = await node.status();
  const endMs = performance.now() + SNAPSHOT_MS_MAX;
  while ((await node.status()).snapshotIndex! < appliedIndex!) {
    if (performance.now() > endMs) throw new Error("The leader has not finished a snapshot");
    await node.client.takeSnapshot().catch((error) => {
      if (error.code !== "timeout") throw error;
    });
  }
}

/** Reads ten chunks of a backup a second while `isSlow` holds, and then the rest at once. */
async function downloadSlowlyWhile(node: Member, isSlow: () => boolean): Promise<void> {
  const { body } = await fetch(`${node.url}/v1/snapshot`);
  try {
    for await (const _ of body!) if (isSlow()) await setTimeout(100);
  } catch {
    const reasons = node.heard.flatMap(({ report }) =>
      report.event === "slow_read_ended" ? report.reason : []
    );
    console.log(`The node has ended a slow download: ${[...new Set(reasons)].join("; ")}`);
  }
}

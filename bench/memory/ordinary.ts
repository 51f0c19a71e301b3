// The load of the memory benchmark that most stores meet at worst: a few hundred writes a second, a scheduled
// backup, and a follower that catches up.

import { setTimeout } from "node:timers/promises";
import { DOCUMENTS, Keys } from "./keys.ts";
import { AppMember } from "./member.ts";
import type { Site } from "./site.ts";

const WRITES_PER_SECOND = 300;
/** The store ages this much faster. That only adds to the memory. */
const AGEING_TIMES = 10;
const FROZEN_MS = 10_000;

/**
 * Fills the store with documents, and overwrites three quarters of them, after which a node holds as many
 * replaced values as it ever does. It then writes 300 documents a second, until a follower has installed a
 * snapshot beside its full store, and each node has saved a backup.
 */
export async function ordinary(site: Site): Promise<void> {
  const leader = await site.leader();
  const follower = site.nodes.find((node) => node !== leader)!;
  const keys = await Keys.fill(leader.client, DOCUMENTS);
  const writesPerSecond = WRITES_PER_SECOND;
  await keys.overwriteSteadily(() => keys.written < 1.75 * keys.count, {
    writesPerSecond,
    keysPerWrite: AGEING_TIMES,
  });
  const catchUp = async () => {
    const startMs = Date.now();
    follower.pause();
    await setTimeout(FROZEN_MS);
    for (let count = 0; count < 2; count++) {
      await leader.client.takeSnapshot({ timeoutMs: 600_000 });
    }
    follower.resume();
    await site.settled();
    if (!follower.hasInstalledSnapshot) throw new Error("The follower has needed no snapshot");
    await site.backedUpSince(startMs);
  };
  let isOver = false;
  await Promise.all([
    catchUp().finally(() => isOver = true),
    keys.overwriteSteadily(() => !isOver, { writesPerSecond, keysPerWrite: 1 }),
    ...site.nodes.map((node) => node instanceof AppMember && visitWhile(node, () => !isOver)),
  ]);
}

/** Loads the page of a copy of the app up to fifty times a second. */
async function visitWhile({ appUrl }: AppMember, goesOn: () => boolean): Promise<void> {
  while (goesOn()) {
    await (await fetch(appUrl)).arrayBuffer();
    await setTimeout(20);
  }
}

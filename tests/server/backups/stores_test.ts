// A node tells the backups of its store from those of others, and deletes only its own.

import { assertEquals } from "@std/assert";
import { ApiError } from "@raftkv/core/api";
import { RESTORED_INDEX_MIN } from "@raftkv/core/raft";
import { listScheduled } from "@raftkv/server/backup-files";
import type { ScheduledBackups } from "../../../server/backups/schedule.ts";
import { BackupSite, FIRST, MINUTE_MS, SECOND, Store } from "./backup_site.ts";

function othersOf({ directory }: ScheduledBackups): string[] | undefined {
  return directory?.others.map(({ kind, store, count }) => `${kind} ${store} ${count}`);
}

/** Starts a schedule, and lets the time pass for which a store without an id waits for one. */
function startWithoutId(site: BackupSite, nodeId?: string): ScheduledBackups {
  const backups = site.start(nodeId);
  site.clock.advance(MINUTE_MS);
  return backups;
}

Deno.test("a new empty store does not rotate out the previous store's backups, even after passing their revision", async () => {
  using site = new BackupSite();
  await site.runHours(site.start(), 3);
  site.store = new Store(SECOND);
  const backups = site.start();
  await site.runHours(backups, 8);
  assertEquals([await site.revisions(FIRST), await site.revisions(SECOND)], [[2, 3, 4], [7, 8, 9]]);
  assertEquals(othersOf(backups), [`lost ${FIRST} 3`]);
});

Deno.test("another store counts as lost only if it had data and writes no more backups, and the current store is no restore", async () => {
  using site = new BackupSite();
  const neighbour = site.start("n1", "abc");
  await neighbour.maybeSave();
  const first = site.store;
  site.store = new Store(SECOND);
  const backups = site.start();
  await site.runHours(backups, 1);
  assertEquals(othersOf(backups), [`other ${FIRST} 1`]);
  first.put();
  await neighbour.maybeSave();
  await backups.maybeSave();
  assertEquals(othersOf(backups), [`other ${FIRST} 2`]);

  site.clock.advance(MINUTE_MS);
  for (const [index, kind] of [[RESTORED_INDEX_MIN, "other"], [1, "lost"]] as const) {
    site.store = new Store(`${index}`.padStart(16, "0"));
    site.store.index = index;
    const later = site.start("n2", "def");
    await later.maybeSave();
    assertEquals(othersOf(later), [`${kind} ${FIRST} 2`, `${kind} ${SECOND} 2`]);
  }
});

Deno.test("a node neither classifies nor deletes backups before it has reached a quorum", async () => {
  using site = new BackupSite();
  await site.runHours(site.start(), 2);
  site.store = new Store(null);
  site.store.failure = new ApiError("no_leader");
  const backups = startWithoutId(site);
  await backups.maybeSave();
  assertEquals([backups.directory, await site.revisions()], [null, [2, 3]]);
});

Deno.test("a new store waits up to a minute for its store ID before writing its first backup", async () => {
  using site = new BackupSite();
  site.store = new Store(null);
  const backups = site.start();
  site.clock.advance(MINUTE_MS - 1);
  assertEquals(await backups.maybeSave(), false);
  site.clock.advance(1);
  assertEquals(await backups.maybeSave(), true);
});

Deno.test("a node rotates backups without a store ID only if the current process wrote them", async () => {
  using site = new BackupSite();
  site.store = new Store(null);
  await site.runHours(startWithoutId(site), 4);
  assertEquals(await site.revisions(null), [3, 4, 5]);
  const [restarted, peer] = [startWithoutId(site), site.start("n2")];
  await site.runHours(restarted, 4);
  assertEquals(await site.revisions(null), [3, 4, 5, 7, 8, 9]);
  assertEquals(othersOf(restarted), ["uncertain unknown-c0ffee 3"]);
  site.clock.advance(-MINUTE_MS * 30);
  await peer.maybeSave();
  assertEquals([othersOf(peer), peer.state.last?.revision], [["uncertain unknown-c0ffee 3"], 9]);

  site.clock.advance(MINUTE_MS * 30);
  site.store.identify(FIRST);
  await site.runHours(restarted, 3);
  assertEquals([await site.revisions(null), await site.revisions()], [[3, 4, 5], [10, 11, 12]]);

  site.store = new Store(SECOND);
  const anew = site.start();
  await anew.maybeSave();
  assertEquals(othersOf(anew), ["lost unknown-c0ffee 3", `lost ${FIRST} 3`]);
});

for (const id of [SECOND, null]) {
  Deno.test(`backups without a store ID stay marked as lost after the next store ${id ?? "without one"} passes their revision`, async () => {
    using site = new BackupSite();
    site.store = new Store(null);
    await site.runHours(startWithoutId(site), 3);
    site.store = new Store(id);
    await site.runHours(startWithoutId(site), 8);
    const restarted = startWithoutId(site);
    await site.runHours(restarted, 1);
    assertEquals(othersOf(restarted)?.at(-1), "lost unknown-c0ffee 3");
    const last = (await listScheduled(site.directory)).at(-1);
    assertEquals([last?.storeId, last?.revision], [null, 4]);
  });
}

Deno.test("a rolled-back store keeps the backups whose revision is ahead of its own", async () => {
  using site = new BackupSite();
  for (let left = 10; left > 0; left--) site.store.put();
  await site.runHours(site.start(), 2);
  site.store = new Store(FIRST);
  await site.runHours(site.start(), 4);
  assertEquals(await site.revisions(), [3, 4, 5, 12, 13]);
});

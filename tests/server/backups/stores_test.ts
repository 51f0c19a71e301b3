// A node tells the backups of its store from those of others, and deletes only its own.

import { assertEquals } from "@std/assert";
import { ApiError } from "@raftkv/core/api";
import { listScheduled } from "@raftkv/server/backup-files";
import type { ScheduledBackups } from "../../../server/backups/schedule.ts";
import { BackupSite, FIRST, HOUR_MS, SECOND, Store } from "./backup_site.ts";

function othersOf({ summary }: ScheduledBackups): string[] | undefined {
  return summary?.others.map(({ kind, store, count }) => `${kind} ${store} ${count}`);
}

Deno.test("a new store does not rotate out the previous store's backups, even after passing their revision", async () => {
  using site = new BackupSite();
  await site.runHours(site.start(), 3);
  site.store = new Store(SECOND);
  const backups = site.start();
  await site.runHours(backups, 8);
  assertEquals([await site.revisions(FIRST), await site.revisions(SECOND)], [[2, 3, 4], [7, 8, 9]]);
  assertEquals(othersOf(backups), [`other ${FIRST} 3`]);
});

Deno.test("a node neither classifies nor deletes backups before it has reached a quorum", async () => {
  using site = new BackupSite();
  await site.runHours(site.start(), 2);
  site.store = new Store(SECOND);
  site.store.failure = new ApiError("no_leader");
  const backups = site.start();
  await backups.maybeSave();
  assertEquals([backups.summary, await site.revisions()], [null, [2, 3]]);
});

Deno.test("a store writes no backup until it has an ID", async () => {
  using site = new BackupSite();
  site.store = new Store(null);
  const backups = site.start();
  site.clock.advance(HOUR_MS);
  assertEquals(await backups.maybeSave(), false);
  site.store.identify(FIRST);
  assertEquals(await backups.maybeSave(), true);
});

Deno.test("a node keeps and reports the backups without a store ID that an older release wrote", async () => {
  using site = new BackupSite();
  await site.runHours(site.start(), 2);
  for (const { path } of await listScheduled(site.directory)) {
    Deno.renameSync(path, path.replace(`-${FIRST}`, ""));
  }
  const backups = site.start();
  await site.runHours(backups, 5);
  assertEquals([await site.revisions(null), await site.revisions()], [[2, 3], [6, 7, 8]]);
  assertEquals(othersOf(backups), ["other unknown-c0ffee 2"]);
});

Deno.test("a rolled-back store keeps the backups whose revision is ahead of its own", async () => {
  using site = new BackupSite();
  for (let left = 10; left > 0; left--) site.store.put();
  await site.runHours(site.start(), 2);
  site.store = new Store(FIRST);
  await site.runHours(site.start(), 4);
  assertEquals(await site.revisions(), [3, 4, 5, 12, 13]);
});

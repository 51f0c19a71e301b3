// Backups on a small disk. Each takes a little more than one unit of space.

import { assertEquals, assertMatch } from "@std/assert";
import { ApiError } from "@raftkv/core/api";
import { listScheduled } from "@raftkv/server/backup-files";
import { NoSpaceError } from "@raftkv/storage";
import { directorySizeBytes } from "../../../server/monitor/disk_gauge.ts";
import { BackupSite, FIRST, SECOND, Store } from "./backup_site.ts";

const UNIT = 100_000;
const LOG_BYTES = 100 * UNIT;

/** A site whose disk has room for the log, and for so many units beside it. */
class SmallSite extends BackupSite {
  readonly data = `${this.path}/data`;
  units = 10;

  constructor() {
    super();
    Deno.mkdirSync(this.data);
    this.dataNeeds = { directory: this.data, boundBytes: LOG_BYTES, isFull: false };
    this.disk.freeBytes = async () =>
      LOG_BYTES + this.units * UNIT - await directorySizeBytes(this.disk, this.directory);
  }
}

Deno.test("on a small disk, the oldest backups are deleted to fit a new one and shortOfRoom is reported", async () => {
  using site = new SmallSite();
  site.units = 2.5;
  const backups = site.start();
  await site.runHours(backups, 5, UNIT);
  assertEquals([await site.revisions(), backups.summary?.shortOfRoom], [[5, 6], true]);
  site.units = 10;
  await site.runHours(backups, 1, UNIT);
  assertEquals([await site.revisions(), backups.summary?.shortOfRoom], [[5, 6, 7], false]);
});

Deno.test("a backup that cannot fit on the disk is skipped without deleting older backups", async () => {
  using site = new SmallSite();
  site.units = 3.5;
  const backups = site.start();
  await site.runHours(backups, 3, UNIT);
  site.store.put(3 * UNIT);
  assertEquals([await backups.maybeSave(), await site.revisions()], [false, [2, 3, 4]]);
  assertMatch(backups.state.failure ?? "", /^Skipped: .* the log needs, in "/);
});

Deno.test("old backups are deleted to free space for the log even without a quorum, but the last one is kept", async () => {
  using site = new SmallSite();
  site.store = new Store(SECOND);
  await site.runHours(site.start(), 2, UNIT);
  site.store = new Store(FIRST);
  await site.runHours(site.start(), 3, UNIT);
  site.store.failure = new ApiError("no_leader");
  const restarted = site.start();
  for (const [units, revisions] of [[5.5, [2, 3, 4]], [4.5, [3, 4]], [-50, [4]]] as const) {
    site.units = units;
    await restarted.maybeSave();
    assertEquals(await site.revisions(), [...revisions]);
  }
  assertEquals(await site.revisions(SECOND), [2, 3]);
});

Deno.test("when backups are deleted to free space, the latest undamaged one is kept", async () => {
  using site = new SmallSite();
  const backups = site.start();
  await site.runHours(backups, 3, UNIT);
  Deno.truncateSync((await listScheduled(site.directory)).at(-1)!.path, UNIT);
  site.units = 0;
  await backups.maybeSave();
  assertEquals([await site.revisions(), backups.state.last?.revision], [[3], 3]);
  assertMatch(JSON.stringify(site.events.at(-2)), /"backup_failed".*Z-4-.* It ends early/);
});

Deno.test("backups reserve space for the log only if they share its volume or storage pool", async () => {
  for (const [dataFreeBytes, isSaved] of [[50 * UNIT, true], [2 * UNIT, false]] as const) {
    using site = new SmallSite();
    site.disk.volumeOf = (directory) => Promise.resolve(directory === site.data ? 1 : 2);
    site.disk.freeBytes = (directory) =>
      Promise.resolve(directory === site.data ? dataFreeBytes : 2 * UNIT);
    site.store.put(UNIT);
    assertEquals(await site.start().maybeSave(), isSaved);
  }
});

Deno.test("if free space is unknown, old backups are deleted only after a write fails for lack of space", async () => {
  using site = new SmallSite();
  site.disk.freeBytes = () => Promise.resolve(null);
  const backups = site.start();
  await site.runHours(backups, 3, UNIT);
  const { openWriter } = site.disk;
  site.disk.openWriter = () => Promise.reject(new NoSpaceError("No space left on the disk"));
  assertEquals([await backups.maybeSave(), await site.revisions()], [false, [3, 4]]);
  site.disk.openWriter = openWriter;
  site.dataNeeds = { ...site.dataNeeds!, isFull: true };
  assertEquals([await backups.maybeSave(), await site.revisions()], [false, [4]]);
});

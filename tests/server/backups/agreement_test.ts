// The backup from before the members' last agreement on their contents.

import { assertEquals } from "@std/assert";
import type { NodeId } from "@raftkv/core/raft";
import { listScheduled } from "@raftkv/server/backup-files";
import { BackupSite } from "./backup_site.ts";

/** Lets the members agree, after the backups so far and before the next. */
function agree({ contents, store, clock }: BackupSite): void {
  const agreement = { revision: store.machine.revision, beganMs: clock.nowMs() - 1 };
  Object.assign(contents, { isCompared: true, agreement });
}

/** Saves the revisions 2 and 3, lets the members agree, and saves further ones. */
async function saveAroundAgreement(site: BackupSite, hours: number) {
  const backups = site.start();
  await site.runHours(backups, 2);
  agree(site);
  await site.runHours(backups, hours);
  return backups;
}

Deno.test("the last backup before a successful consistency check survives rotation and restart until the next one succeeds", async () => {
  using site = new BackupSite();
  await saveAroundAgreement(site, 5);
  assertEquals(await site.revisions(), [3, 7, 8]);
  Object.assign(site.contents, { agreement: null });
  const restarted = site.start();
  await site.runHours(restarted, 2);
  assertEquals(await site.revisions(), [3, 9, 10]);
  agree(site);
  await site.runHours(restarted, 1);
  assertEquals(await site.revisions(), [9, 10, 11]);
});

Deno.test("rotation keeps the last backup before a consistency check even if later backups have the same revision", async () => {
  using site = new BackupSite();
  const backups = await saveAroundAgreement(site, 0);
  const agreed = (await listScheduled(site.directory)).at(-1)!;
  site.store.put = () => {};
  await site.runHours(backups, 5);
  assertEquals((await listScheduled(site.directory))[0]!.path, agreed.path);
});

Deno.test("if the last backup before a consistency check is damaged, rotation keeps the previous one instead", async () => {
  using site = new BackupSite();
  const backups = await saveAroundAgreement(site, 1);
  const { path } = (await listScheduled(site.directory))[1]!;
  await Deno.truncate(path, (await Deno.stat(path)).size - 1);
  await site.runHours(backups, 3);
  assertEquals(await site.revisions(), [2, 6, 7]);
});

Deno.test("a full disk deletes the last backup before a consistency check only while the members' contents do not differ", async () => {
  using site = new BackupSite();
  const backups = await saveAroundAgreement(site, 3);
  const difference = { sides: [["n1"], ["n2"]] as NodeId[][], hasMajority: false };
  Object.assign(site.contents, { difference });
  site.dataNeeds = { directory: site.path, boundBytes: 1e9, isFull: true };
  site.disk.freeBytes = () => Promise.resolve(0);
  await backups.maybeSave();
  assertEquals(await site.revisions(), [3, 6]);
  Object.assign(site.contents, { difference: null });
  await backups.maybeSave();
  assertEquals(await site.revisions(), [6]);
});

Deno.test("if another member deletes the backup kept for a consistency check, the node reports no failure and skips rotation", async () => {
  using site = new BackupSite();
  const backups = await saveAroundAgreement(site, 1);
  const agreed = (await listScheduled(site.directory))[1]!;
  const { openReader } = site.disk;
  site.disk.openReader = async (path) => {
    if (path === agreed.path) await site.disk.remove(path);
    return await openReader(path);
  };
  await site.runHours(backups, 1);
  assertEquals([backups.state.failure, await site.revisions()], [null, [2, 4, 5]]);
});

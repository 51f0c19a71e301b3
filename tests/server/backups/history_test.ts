// A node compares backups with the recorded history of its store, and reads the one that it counts on.

import { assertEquals, assertMatch } from "@std/assert";
import { findingsOf } from "@raftkv/core/api/findings";
import type { SnapshotPoint, TermStart } from "@raftkv/core/raft";
import { listScheduled } from "@raftkv/server/backup-files";
import { cpSync } from "node:fs";
import type { ScheduledBackups } from "../../../server/backups/schedule.ts";
import { position } from "../../support/harness/raft_messages.ts";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { until } from "../../support/harness/until.ts";
import { raftkv } from "../../cli/fake_surroundings.ts";
import { BackupSite, FIRST, Store } from "./backup_site.ts";
import { heavy } from "../../support/heavy.ts";

/** A store that records its last two terms. Its index is its revision. */
class RecordedStore extends Store {
  readonly #site: BackupSite;
  readonly #sinceMs: number;
  readonly #terms: TermStart[] = [];

  constructor(site: BackupSite) {
    super(FIRST);
    this.#site = site;
    this.#sinceMs = site.clock.dateMs();
    this.elect();
  }

  elect(): void {
    this.put();
    const start = position([this.machine.revision, this.#terms.length + 1]);
    this.#terms.push({ ...start, timeMs: this.#site.clock.dateMs() });
  }

  override get point(): SnapshotPoint {
    const last = position([this.machine.revision, this.#terms.length]);
    const history = { sinceMs: this.#sinceMs, terms: this.#terms.slice(-2) };
    return { ...super.point, last, history };
  }
}

/** Starts a node on a store, and lets it write a backup in each of so many hours. */
async function run(site: BackupSite, store: Store, hours: number): Promise<ScheduledBackups> {
  site.store = store;
  const backups = site.start();
  await site.runHours(backups, hours);
  return backups;
}

function othersOf({ summary }: ScheduledBackups): string[] {
  return summary!.others.map(({ kind, store, count }) => `${kind} ${store} ${count}`);
}

Deno.test("backups keep rotating across elections and restarts, even when older than the recorded term history", async () => {
  using site = new BackupSite();
  const store = new RecordedStore(site);
  for (let left = 6; left > 0; left--) {
    assertEquals(othersOf(await run(site, store, 1)), []);
    store.elect();
  }
  assertEquals(await site.revisions(), [9, 11, 13]);
});

Deno.test("backups from before a rollback are kept as lost even after the store passes their revision and terms", async () => {
  using site = new BackupSite();
  await run(site, new RecordedStore(site), 2);
  // It begins the same term at the same index, and passes the backups before the node sees them.
  const setBack = new RecordedStore(site);
  for (let left = 5; left > 0; left--) setBack.put();
  assertEquals(othersOf(await run(site, setBack, 4)), [`lost ${FIRST}.lost 2`]);
  setBack.elect();
  setBack.elect();
  assertEquals(othersOf(await run(site, setBack, 4)), [`lost ${FIRST}.lost 2`]);
});

Deno.test("without a term history, backups that were once ahead of the store's revision are kept as lost", async () => {
  using site = new BackupSite();
  await run(site, new Store(FIRST), 5);
  await run(site, new Store(FIRST), 6);
  assertEquals(othersOf(await run(site, site.store, 4)), [`lost ${FIRST}.lost 3`]);
});

Deno.test("when a rollback is undone, the original history's backups rotate and the rolled-back history's are kept", async () => {
  using site = new BackupSite();
  const newer = new RecordedStore(site);
  await run(site, newer, 2);
  await run(site, new RecordedStore(site), 1);
  assertEquals(othersOf(await run(site, newer, 4)), [`lost ${FIRST}.lost 1`]);
  assertEquals([...Deno.readDirSync(site.directory)].length, 5);
});

Deno.test("a damaged backup is reported and replaced, in a running node and after a restart", async () => {
  for (const isRestarted of [false, true]) {
    for (const share of [0, 0.9]) {
      using site = new BackupSite();
      const first = site.start();
      await first.maybeSave();
      const { path } = (await listScheduled(site.directory))[0]!;
      Deno.truncateSync(path, Math.floor(share * Deno.statSync(path).size));
      site.store.put();
      const backups = isRestarted ? site.start() : first;
      assertEquals(await backups.maybeSave(), true);
      assertEquals(backups.summary?.damaged, { count: 1, file: path });
      Deno.removeSync(path);
      assertEquals([await backups.maybeSave(), backups.summary?.damaged], [false, undefined]);
    }
  }
});

Deno.test("rotation keeps an unreadable backup and still deletes the other old ones", async () => {
  using site = new BackupSite();
  await run(site, site.store, 1);
  const { openReader } = site.disk;
  site.disk.openReader = (path) =>
    path.includes("Z-2-") ? Promise.reject(new Error("Permission denied")) : openReader(path);
  await run(site, site.store, 5);
  assertEquals(await site.revisions(), [2, 5, 6, 7]);
});

Deno.test(
  "a node started from an old copy of its data reports the rollback until the suggested snapshot remove is run",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    const scheduled = { "backup-dir": site.path("backups"), "backup-interval-ms": "1000" };
    const write = async (data: string, { keys = 1, isBackedUp = false } = {}) => {
      const node = await site.start({ data: site.path(data), ...isBackedUp && scheduled });
      const kv = site.connect(node);
      await until("the id", async () => (await kv.status()).storeId);
      for (let key = 0; key < keys; key++) await kv.put(`${key}`, data);
      if (isBackedUp) await until("a backup", async () => (await kv.status()).backups?.last);
      const taken = await node.fetch(new Request(`${node.url}/v1/snapshot`, { method: "POST" }));
      assertEquals(taken.status, 200);
      await node.close();
    };
    await write("disk");
    cpSync(site.path("disk"), site.path("copy"), { recursive: true });
    await write("disk", { isBackedUp: true });
    await write("copy", { keys: 10 });

    const kv = site.connect(await site.start({ data: site.path("copy"), ...scheduled }));
    const finding = async () => findingsOf(await kv.status()).find(({ kind }) => kind === "backup");
    const { level, problem, remedy } = await until("the finding", finding);
    assertMatch(`${level} ${problem}`, /^critical The store was set back/);
    await until("a backup of this history", async () => (await kv.status()).backups?.last);
    const remove = /raftkv (snapshot remove .*) on n1/.exec(remedy)![1]!.split(" ");
    assertEquals((await raftkv([...remove, "--yes"])).code, 0);
    await until("no finding", async () => await finding() === undefined);
  },
);

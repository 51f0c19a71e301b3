// The schedule of backups, on a clock that the tests set; and the status of a cluster that has one.

import { assertEquals, assertLess, assertMatch, assertStringIncludes } from "@std/assert";
import { join } from "node:path";
import { ApiError } from "@raftkv/core/api";
import { KvStateMachine } from "@raftkv/core/kv";
import { listScheduled, type ScheduledBackup } from "@raftkv/server/backup-files";
import { readBackup } from "@raftkv/storage/backup";
import { DirectoryTarget } from "../../../server/backups/directory_target.ts";
import { NodeBackups } from "../../../server/backups/node_backups.ts";
import { ScheduledBackups } from "../../../server/backups/schedule.ts";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { until } from "../../support/harness/until.ts";
import { BackupSite, FIRST, HOUR_MS, MINUTE_MS, Store } from "./backup_site.ts";
import { heavy } from "../../support/heavy.ts";

Deno.test("a node writes one restorable backup per interval and keeps only the most recent ones", async () => {
  using site = new BackupSite();
  const backups = site.start();
  await site.runHours(backups, 4);
  site.store.put();
  assertEquals(await backups.maybeSave(), true);
  site.clock.advance(59 * MINUTE_MS);
  assertEquals([await backups.maybeSave(), await site.revisions()], [false, [4, 5, 6]]);
  const last = { ageMs: 59 * MINUTE_MS, revision: 6 };
  assertEquals(backups.state, { intervalMs: HOUR_MS, last, failure: null });

  const { path } = (await listScheduled(site.directory)).at(-1)!;
  assertMatch(path, /raftkv-20300101T040000Z-6-c0ffee-1{16}\.backup$/);
  const machine = new KvStateMachine();
  await readBackup((await Deno.open(path)).readable, { name: path, sink: machine.restorer() });
  assertEquals([machine.revision, machine.size], [6, 1]);

  const restarted = site.start();
  assertEquals([await restarted.maybeSave(), restarted.state.last], [false, last]);
});

Deno.test("backups that outlast their interval are rotated too, and end an earlier failure", async () => {
  using site = new BackupSite();
  const backups = site.start();
  const { openWriter } = site.disk;
  site.store.put();
  site.disk.openWriter = () => Promise.reject(new Error("The disk has failed"));
  await backups.maybeSave();
  assertMatch(backups.state.failure ?? "", /^The disk has failed/);
  site.disk.openWriter = (...args) => {
    site.clock.advance(HOUR_MS);
    return openWriter(...args);
  };
  for (let count = 0; count < 5; count++) {
    site.store.put();
    assertEquals(await backups.maybeSave(), true);
  }
  assertEquals([await site.revisions(), backups.state.failure], [[5, 6, 7], null]);
});

Deno.test("the buffers in which a backup is written and verified do not grow in number with the store", async () => {
  using site = new BackupSite();
  const buffers = new Set<ArrayBufferLike>();
  const { openWriter, openReader } = site.disk;
  site.disk.openWriter = async (...args) => {
    const file = await openWriter(...args);
    return { ...file, write: (bytes) => (buffers.add(bytes.buffer), file.write(bytes)) };
  };
  site.disk.openReader = async (path) => {
    const file = (await openReader(path))!;
    const read = (space: Uint8Array) => (buffers.add(space.buffer), file.read(space));
    return { read, [Symbol.dispose]: () => file[Symbol.dispose]() };
  };
  for (let count = 0; count < 16; count++) site.store.put(500_000, `key/${count}`);
  assertEquals(await site.start().maybeSave(), true);
  assertLess(buffers.size, 4);
});

Deno.test("members that share a backup directory write one backup per interval, and one takes over if the other misses it", async () => {
  using site = new BackupSite();
  site.store.put();
  const [first, second] = [site.start("n1"), site.start("n2")];
  assertEquals([await second.maybeSave(), await first.maybeSave()], [false, true]);
  site.clock.advance(MINUTE_MS);
  assertEquals(await second.maybeSave(), false);
  site.clock.advance(HOUR_MS + MINUTE_MS);
  assertEquals([await second.maybeSave(), await first.maybeSave()], [true, false]);
});

Deno.test("a backup whose view the node ends is reported with the reason, and deletes no other", async () => {
  using site = new BackupSite();
  const backups = site.start();
  await site.runHours(backups, 3);
  const kept = await site.revisions();
  site.store.put();
  const open = site.disk.openWriter;
  site.disk.openWriter = (...args) => {
    const failure = new ApiError("overloaded", "Its scratch file has no room (os error 28).");
    for (const { view } of [...site.store.machine.views.entries()]) view.fail(failure);
    return open(...args);
  };
  assertEquals(await backups.maybeSave(), false);
  assertMatch(backups.state.failure ?? "", /^Its scratch file has no room \(os error 28\), in /);
  assertEquals(await site.revisions(), kept);
  assertEquals(site.events.at(-1)?.kind, "backup_failed");
});

Deno.test("a backup that fails verification is discarded and reported, and no older backup is deleted", async () => {
  using site = new BackupSite();
  const backups = site.start();
  await site.runHours(backups, 3);
  const { store } = site;
  const capture = store.capture.bind(store);
  store.capture = async () => {
    const view = await capture();
    return { ...view, slices: [...view.slices].slice(0, -1) };
  };
  assertEquals([await backups.maybeSave(), await backups.maybeSave()], [false, false]);
  assertStringIncludes(backups.state.failure ?? "", "Snapshot ends early");
  assertEquals(site.events.filter(({ kind }) => kind === "backup_failed").length, 1);
  assertEquals([...Deno.readDirSync(site.directory)].length, 3);
  assertEquals(backups.state.last?.revision, 4);
  store.capture = capture;
  assertEquals([await backups.maybeSave(), backups.state.failure], [true, null]);
});

Deno.test("if --backup-dir is a regular file, the backup fails with an error naming the flag and the file is untouched", async () => {
  using site = new BackupSite();
  Deno.writeTextFileSync(site.directory, "mine");
  const backups = site.start();
  assertEquals(await backups.maybeSave(), false);
  assertStringIncludes(backups.state.failure ?? "", "--backup-dir names a file");
  assertEquals(Deno.readTextFileSync(site.directory), "mine");
});

Deno.test("a leaderless or busy node skips the backup without a failure, and stopping mid-backup leaves no partial file", async () => {
  using site = new BackupSite();
  const backups = site.start();
  for (const code of ["no_leader", "overloaded"] as const) {
    site.store.failure = new ApiError(code);
    assertEquals([await backups.maybeSave(), backups.state.failure], [false, null]);
  }
  site.store.failure = null;
  const node = new NodeBackups(site.node());
  const stopped = Promise.withResolvers<void>();
  const { openWriter } = site.disk;
  site.disk.openWriter = (path, mode) => {
    stopped.resolve(node.stop());
    return openWriter(path, mode);
  };
  node.start();
  site.clock.advance(0);
  await stopped.promise;
  assertEquals([[...Deno.readDirSync(site.directory)], site.events], [[], []]);
});

Deno.test("a hung disk is reported as a backup failure after 30 s, delays shutdown by at most 2 s, and can recover", async () => {
  for (const isStopped of [true, false]) {
    using site = new BackupSite();
    const [called, returned] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const { openWriter } = site.disk;
    site.disk.openWriter = async (path, mode) => {
      called.resolve();
      await returned.promise;
      return await openWriter(path, mode);
    };
    const backups = new NodeBackups(site.node());
    backups.start();
    site.clock.advance(0);
    await called.promise;
    site.clock.advance(29_999);
    assertEquals(backups.state.failure, null);
    site.clock.advance(1);
    assertMatch(backups.state.failure ?? "", /^The disk has not responded for 30 s, in "/);
    assertEquals(site.events.map(({ kind }) => kind), ["backup_failed"]);
    if (!isStopped) {
      returned.resolve();
      await until("the backup", () => backups.state.failure === null && backups.state.last);
    }
    const stopped = backups.stop();
    site.clock.advance(2_000);
    await stopped;
    assertEquals(site.clock.timerCount, 0);
  }
});

Deno.test("a .partial backup file left by a crash is deleted once it is old", async () => {
  using site = new BackupSite();
  Deno.mkdirSync(site.directory);
  const [old, fresh] = [1, 2].map(() =>
    site.write(`backups/raftkv-${crypto.randomUUID()}.partial`, "")
  );
  Deno.utimeSync(old!, 1, 1);
  Deno.utimeSync(fresh!, 1, new Date(site.clock.dateMs()));
  await site.runHours(site.start(), 1);
  const drafts = [...Deno.readDirSync(site.directory)].filter(({ name }) => /partial/.test(name));
  assertEquals(drafts.map(({ name }) => join(site.directory, name)), [fresh]);
});

Deno.test(
  "a node's status shows the other members' latest backup and backup failures",
  heavy,
  async () => {
    await using site = new InProcessCluster({ security: "none" });
    await site.startMember("n1", {
      "backup-dir": site.path("backups"),
      "backup-interval-ms": "1000",
    });
    await site.startMember("n2", {
      "backup-dir": site.path("a file"),
      "backup-interval-ms": "1000",
    });
    site.files.write("a file", "");
    const third = site.connect(await site.startMember("n3"));
    await until("n3 to hear of both", async () => {
      const { backups } = await third.status();
      return backups?.last?.nodeId === "n1" && backups.failures[0]?.nodeId === "n2";
    });
    assertMatch(await third.metrics(), /^raftkv_backup_age_seconds \d/m);
    const second = site.connect(site.node("n2"));
    assertMatch(await second.metrics(), /^raftkv_backup_failing 1$/m);
  },
);

Deno.test("two members that save different states of one revision at once keep both files", async () => {
  using site = new BackupSite();
  const first = site.start();
  site.store = new Store(FIRST);
  site.store.index = 2;
  const second = site.start();
  const bothWrite = Promise.withResolvers<void>();
  const { openWriter, stat } = site.disk;
  // The clock is years ahead of the files, whose drafts would count as abandoned.
  site.disk.stat = (path) =>
    stat(path).then((file) => file && { ...file, modifiedMs: site.clock.dateMs() });
  let writers = 0;
  site.disk.openWriter = async (path, mode) => {
    if (++writers === 2) bothWrite.resolve();
    await bothWrite.promise;
    return await openWriter(path, mode);
  };
  await Promise.all([first.maybeSave(), second.maybeSave()]);
  assertEquals(await site.revisions(), [1, 1]);
});

Deno.test("a backup after a slow read is dated by its last write, or by the start of the read", async () => {
  for (const [writtenMs, expectedMs] of [[-5_000, 0], [2_000, 2_000], [HOUR_MS, 9_000]] as const) {
    using site = new BackupSite();
    const node = site.node();
    const startMs = site.clock.dateMs();
    let reads = 0;
    const backups = new ScheduledBackups({
      ...node,
      target: new DirectoryTarget(site.directory, node.host),
      signal: new AbortController().signal,
      replica: { ...node.replica, appliedTimeMs: startMs + writtenMs },
      admin: {
        capture(options) {
          // The first read only confirms the store.
          if (++reads === 2) site.clock.advance(9_000);
          return node.admin.capture(options);
        },
      },
    });
    await backups.maybeSave();
    assertEquals((await listScheduled(site.directory))[0]?.takenAtMs, startMs + expectedMs);
  }
});

Deno.test("a node that restarts behind its latest backup still reports the damage in it", async () => {
  using site = new BackupSite();
  await site.runHours(site.start(), 1);
  const [{ path }] = await listScheduled(site.directory) as [ScheduledBackup];
  Deno.truncateSync(path, Deno.statSync(path).size - 1);
  const store = site.store = new Store(FIRST);
  const capture = store.capture.bind(store);
  store.capture = () => (store.put(), capture());
  await site.start().maybeSave();
  assertMatch(JSON.stringify(site.events), /backup_failed.*It ends early/);
});

Deno.test("a former or a very new leader dates its own state by its last entry", async () => {
  const cases = [["leader", 1, 0], ["leader", 2, -9_000], ["follower", 1, -9_000]] as const;
  for (const [role, term, expectedMs] of cases) {
    using site = new BackupSite();
    const node = site.node();
    const nowMs = site.clock.dateMs();
    const view = await site.store.capture();
    const point = { ...view.point, history: { sinceMs: 0, terms: [] } };
    const replica = {
      ...node.replica,
      appliedTimeMs: nowMs - 9_000,
      capture: () => ({ point, slices: [] }),
      status: () => ({ term }) as ReturnType<typeof node.replica.status>,
    };
    const { follower } = new ScheduledBackups({
      ...node,
      replica,
      target: new DirectoryTarget(site.directory, node.host),
      signal: new AbortController().signal,
      captureOwn: () => view,
      skewMs: () => 0,
    });
    follower.review();
    replica.role = role;
    await follower.settled;
    assertEquals((await listScheduled(site.directory))[0]?.takenAtMs, nowMs + expectedMs, role);
  }
});

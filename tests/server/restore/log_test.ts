// The log in a target: when it is uploaded, how it is repaired, and what is kept of it.

import { assert, assertEquals, assertGreater, assertLessOrEqual, assertMatch } from "@std/assert";
import { planRestore } from "../../../server/backups/restore_plan.ts";
import { heavy } from "../../support/heavy.ts";
import { contentsOf, IN_BUCKET, IN_DIRECTORY, inLab, KEY, type Lab } from "./lab.ts";

async function bucketStatus(lab: Lab) {
  return (await lab.client().status()).nodes[0]!.host!.bucket!;
}

function spaceIn(lab: Lab, directory: string): number {
  return lab.one.drive.read(directory).reduce((sum, { bytes }) => sum + bytes.length, 0);
}

Deno.test(
  "steady writes cost one upload in five seconds, and each is in the bucket by then",
  heavy,
  inLab(async (lab) => {
    const store = await lab.found(lab.trio, IN_BUCKET);
    const kv = lab.client(lab.trio);
    const writes = [];
    lab.requests.length = 0;
    for (let value = 0; value < 60; value++) {
      writes.push({ revision: (await kv.put("a", value)).revision, atMs: lab.dateMs });
      await lab.world.sleep(500);
    }
    await lab.untilUploaded();
    assertEquals(lab.requests, Array(7).fill("put"));
    const { pieces } = await lab.catalog(IN_BUCKET, store);
    for (const { revision, atMs } of writes) {
      const { path } = pieces.find((piece) => piece.revision >= revision)!;
      const [, { modifiedMs }] = [...lab.objects].find(([name]) => name.includes(path.slice(-60)))!;
      assertLessOrEqual(modifiedMs - atMs, 5_050);
    }
  }),
);

Deno.test(
  "a clean stop of all members uploads the rest, even of a store that has only just begun",
  heavy,
  inLab(async (lab) => {
    const kv = await lab.run(lab.trio, IN_BUCKET);
    await kv.put("a", 1);
    const RESTORE = lab.one.node!.service.storeId!;
    await Promise.all(lab.trio.map((box) => box.stop()));
    for (const box of lab.trio) box.wipe();
    assertEquals(await contentsOf(await lab.run(lab.trio, { ...IN_BUCKET, RESTORE })), { a: 1 });
  }),
);

Deno.test(
  "a bucket that is down holds back no write and no directory, shows its lag, and catches up",
  inLab(async (lab) => {
    const both = { ...IN_BUCKET, ...IN_DIRECTORY };
    const store = await lab.found([lab.one], both);
    lab.outage = "HTTP 503 SlowDown";
    const { revision } = await lab.client().put("a", 2);
    lab.requests.length = 0;
    await lab.world.sleep(120_000);
    const { behindMs = 0, failure } = await bucketStatus(lab);
    assertEquals(
      [Math.floor(behindMs / 10_000), failure],
      [12, 'HTTP 503 SlowDown, in "s3://bucket/store"'],
    );
    assertLessOrEqual(lab.requests.length, 10);
    assertEquals(lab.one.events.filter(({ kind }) => kind === "backup_failed").length, 1);
    assertEquals((await lab.catalog(IN_DIRECTORY, store)).spans.at(-1)?.revision, revision);
    lab.outage = null;
    await lab.world.sleep(31_000);
    assertEquals((await lab.catalog(IN_BUCKET, store)).spans.at(-1)?.revision, revision);
    const after = await bucketStatus(lab);
    assertEquals([after.behindMs, after.failure], [0, undefined]);
  }),
);

Deno.test(
  "a listing that finds a piece or all backups missing uploads them again",
  inLab(async (lab) => {
    const settings = { ...IN_DIRECTORY, BACKUP_INTERVAL_MS: "1d" };
    const store = await lab.found([lab.one], settings);
    const latest = async () => {
      const { history, spans } = await lab.catalog(settings, store);
      planRestore(history, null);
      return spans.at(-1)!.revision;
    };
    await lab.client().put("a", 2).then(() => lab.untilUploaded());
    lab.one.drive.write("/backups/log", lab.one.drive.read("/backups/log").slice(1));
    await lab.run([lab.one], settings).then(() => lab.untilUploaded());
    assertEquals(await latest(), 3);
    lab.one.drive.empty("/backups");
    await lab.world.sleep(11_000);
    assertEquals(await latest(), 3);
  }),
);

Deno.test(
  "the log goes with the backup that it follows, and that of the kept backups stays",
  heavy,
  inLab(async (lab) => {
    const settings = { ...IN_BUCKET, BACKUP_INTERVAL_MS: "20s", BACKUP_KEEP: "3" };
    const store = await lab.found(lab.trio, settings);
    for (let value = 0; value < 40; value++) {
      await lab.client().put("a", value);
      await lab.world.sleep(3_000);
    }
    await lab.world.sleep(25_000);
    const { history: { bases, pieces }, spans } = await lab.catalog(settings, store);
    assertEquals([bases.length, spans.length, spans[0]!.fromMs], [3, 1, bases[0]!.timeMs]);
    assertGreater(pieces[0]!.index, bases[0]!.index);
  }),
);

Deno.test(
  "in a directory, backups and log fit into 25 times the store under heavy writes",
  heavy,
  inLab(async (lab) => {
    const settings = { ...IN_DIRECTORY, BACKUP_INTERVAL_MS: "1s", HISTORY_REVISIONS_MAX: "1" };
    await lab.found([lab.one], settings);
    const kv = lab.client();
    const value = new Uint8Array(1_000_000);
    await kv.put("a", value);
    await lab.world.sleep(26_000);
    await lab.run([lab.one], { ...settings, BACKUP_INTERVAL_MS: "1d" });
    let mostBytes = 0;
    for (let left = 40; left > 0; left--) {
      await kv.put("a", value);
      await lab.world.sleep(2_500);
      mostBytes = Math.max(mostBytes, spaceIn(lab, "/backups") + spaceIn(lab, "/backups/log"));
    }
    assertLessOrEqual(mostBytes, 25 * (await kv.status()).memory!.usedBytes);
    assertEquals(lab.one.drive.files.fileNames("/backups").length, 24);
  }),
);

Deno.test(
  "the log in a directory gives way to the node's data, and the newest backup stays",
  inLab(async (lab) => {
    const store = await lab.found([lab.one], IN_DIRECTORY);
    await lab.client().put("a", new Uint8Array(500_000)).then(() => lab.untilUploaded());
    const { files } = lab.one.drive;
    files.capacityBytes = files.usedBytes + 50_000_000;
    await lab.world.sleep(11_000);
    const { backups, pieces } = await lab.catalog(IN_DIRECTORY, store);
    assertEquals([backups.length, pieces.length], [1, 0]);
    assertMatch((await lab.client().status()).backups!.failures[0]!.reason, /^Skipped/);
  }),
);

Deno.test(
  "a member that cannot open the newest object writes and deletes nothing, and says so",
  inLab(async (lab) => {
    const settings = { ...IN_BUCKET, BACKUP_INTERVAL_MS: "5s" };
    await lab.found([lab.one], settings);
    await lab.client().put("a", 2).then(() => lab.untilUploaded());
    const kv = await lab.run([lab.one], {
      ...settings,
      BACKUP_KEEP: "1",
      BACKUP_KEY: "x".repeat(32),
    });
    const before = [...lab.objects.keys()];
    await kv.put("a", 3);
    await lab.world.sleep(30_000);
    const { lacksKey, failure } = await bucketStatus(lab);
    assertEquals([lacksKey, [...lab.objects.keys()]], [true, before]);
    assertMatch(failure!, /^Wrong backup key/);
  }),
);

Deno.test(
  "a new first key starts a backup that needs no other, and the earlier key opens the older moments",
  inLab(async (lab) => {
    const store = await lab.found([lab.one], IN_BUCKET);
    const moment = await lab.moment();
    const next = "n".repeat(32);
    const both = { ...IN_BUCKET, BACKUP_KEY: `${next}\n${KEY}` };
    await lab.run([lab.one], both).then(() => lab.world.sleep(11_000));
    assert(lab.one.events.some(({ kind }) => kind === "backup_saved"));
    await lab.client().put("a", 2);
    await lab.one.stop();
    assertEquals(
      await contentsOf(
        await lab.run([lab.one], { ...IN_BUCKET, BACKUP_KEY: next, RESTORE: store }),
      ),
      { a: 2 },
    );
    assertEquals(
      await contentsOf(await lab.run([lab.one], { ...both, RESTORE: `${store}@${moment}` })),
      { a: 1 },
    );
  }),
);

Deno.test(
  "a burst is uploaded in several objects, and a listing repairs a piece that lacks one",
  heavy,
  inLab(async (lab) => {
    const RESTORE = await lab.found([lab.one], IN_BUCKET);
    const kv = lab.client();
    for (let key = 0; key < 12; key++) await kv.put(`${key}`, new Uint8Array(1_000_000).fill(key));
    await lab.untilUploaded();
    assertLessOrEqual(Math.max(...lab.objects.values().map(({ bytes }) => bytes.length)), 2 ** 20);
    assert(lab.objects.delete(lab.objects.keys().find((name) => /^log.*\.1$/.test(name))!));
    await lab.run([lab.one], IN_BUCKET).then(() => lab.untilUploaded());
    lab.one.wipe();
    const restored = await lab.run([lab.one], { ...IN_BUCKET, RESTORE });
    assertEquals(await restored.count({}), 13);
  }),
);

Deno.test(
  "a stop that gives up an upload says so, and one that has nothing to upload does not",
  inLab(async (lab) => {
    await lab.found([lab.one], IN_BUCKET);
    const failures = [];
    for (const writes of [false, true]) {
      lab.latencyMs = 10;
      const kv = await lab.run([lab.one], IN_BUCKET);
      await lab.untilUploaded();
      lab.latencyMs = 9_000;
      if (writes) await kv.put("a", 2);
      await lab.one.stop();
      failures.push(lab.one.events.find((event) => event.kind === "backup_failed")?.reason);
    }
    assertEquals(failures, [
      undefined,
      'The node has stopped before it could confirm the upload of its last writes, in "s3://bucket/store"',
    ]);
  }),
);

Deno.test(
  "the status counts the log of another store, which has writes that its backups lack",
  inLab(async (lab) => {
    const RESTORE = await lab.found([lab.one], IN_BUCKET);
    lab.one.wipe();
    const kv = await lab.run([lab.one], { ...IN_BUCKET, RESTORE });
    await lab.untilUploaded();
    const [other] = (await kv.status()).nodes[0]!.host!.bucket!.others;
    assertEquals([other?.store, other?.revision], [RESTORE, 2]);
  }),
);

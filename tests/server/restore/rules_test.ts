// The rules for a restore by `--restore`.

import {
  assert,
  assertEquals,
  assertGreater,
  assertMatch,
  assertNotEquals,
  assertStringIncludes,
} from "@std/assert";
import { startNodeOn } from "@raftkv/server";
import { outcomeOf } from "../../support/harness/in_process_cluster.ts";
import { heavy } from "../../support/heavy.ts";
import {
  type Box,
  contentsOf,
  DATA,
  IN_BUCKET,
  IN_DIRECTORY,
  inLab,
  type Lab,
  type Settings,
} from "./lab.ts";

function wipeAll(lab: Lab): void {
  for (const box of lab.boxes) box.wipe();
}

function hasMovedFiles(lab: Lab): boolean {
  return lab.boxes.some(({ files }) => files.some((name) => name.includes(".before-")));
}

Deno.test(
  "members on new hosts restore a lost cluster with only --join, and restart with it",
  heavy,
  inLab(async (lab) => {
    const settings = { ...IN_BUCKET, RESTORE: await lab.found(lab.trio, IN_BUCKET) };
    wipeAll(lab);
    const hosts = lab.boxes.slice(2);
    const kv = await lab.run(hosts, settings, { joins: true });
    await kv.put("b", 2);
    assertEquals(
      (await kv.members()).members.map(({ url, role }) => [url, role]).sort(),
      hosts.map(({ url }) => [url, "voter"]),
    );
    assertEquals(await contentsOf(await lab.run(hosts, settings, { joins: true })), { a: 1, b: 2 });
    assertEquals(hasMovedFiles(lab), false);
  }),
);

Deno.test(
  "a first member without a list restores together with those that joined it and have no backups",
  heavy,
  inLab(async (lab) => {
    const [first, ...others] = lab.trio;
    const start = (settings: object) => {
      first.start({ ...IN_DIRECTORY, ...settings });
      lab.startAll(others, { ...IN_DIRECTORY, ...settings }, { list: [first], joins: true });
    };
    start({});
    await lab.untilServing(lab.trio);
    await lab.client().put("a", 1);
    await lab.untilUploaded();
    const RESTORE = first.node!.service.storeId!;
    wipeAll(lab);
    first.start({ ...IN_DIRECTORY, RESTORE });
    await lab.until(() => first.waitsFor.includes("does not respond"));
    start({ RESTORE });
    await lab.untilServing(lab.trio);
    assertEquals(await contentsOf(lab.client(others)), { a: 1 });
  }),
);

Deno.test(
  "set on one member of several, --restore only makes that member wait",
  heavy,
  inLab(async (lab) => {
    const RESTORE = await lab.found(lab.trio, IN_BUCKET);
    lab.startAll([lab.one], { ...IN_BUCKET, RESTORE }, { list: lab.trio });
    await lab.until(() => lab.one.waitsFor);
    await lab.world.sleep(20_000);
    assertStringIncludes(lab.one.waitsFor, "still serves a store");
    await lab.client(lab.trio.slice(1)).put("b", 2);
    lab.startAll([lab.one], IN_BUCKET, { list: lab.trio });
    await lab.untilServing([lab.one]);
    assertEquals([await contentsOf(lab.client()), hasMovedFiles(lab)], [{ a: 1, b: 2 }, false]);
  }),
);

Deno.test(
  "nothing is restored while a member that only the backup or the directory knows still serves",
  heavy,
  inLab(async (lab) => {
    const RESTORE = await lab.found(lab.trio, IN_BUCKET);
    const stranger = lab.boxes[3]!;
    lab.startAll([stranger], { ...IN_BUCKET, RESTORE });
    await lab.until(() => stranger.waitsFor.includes("still serves the old store"));
    stranger.kill();

    const lone = await lab.found([lab.boxes[4]!], IN_DIRECTORY);
    lab.boxes[4]!.drive.copyTo(lab.one.drive, "/backups");
    lab.boxes[4]!.kill();
    lab.startAll([lab.one], { ...IN_DIRECTORY, RESTORE: lone });
    await lab.until(() => lab.one.waitsFor.includes("still serves the old store"));
    assertEquals(hasMovedFiles(lab), false);
  }),
);

Deno.test(
  "members with different lists or values restore nothing",
  inLab(async (lab) => {
    const RESTORE = await lab.found(lab.trio, IN_BUCKET);
    const [first, second, third] = lab.trio;
    wipeAll(lab);
    lab.startAll([first, second], { ...IN_BUCKET, RESTORE }, { list: lab.trio });
    lab.startAll([third], { ...IN_BUCKET, RESTORE }, { list: [second, third] });
    await lab.until(() => lab.trio.every(({ waitsFor }) => waitsFor.includes("lists the members")));
    lab.startAll(
      [third],
      { ...IN_BUCKET, RESTORE: `${RESTORE}@${await lab.moment()}` },
      { list: lab.trio },
    );
    await lab.until(() => lab.trio.every(({ waitsFor }) => waitsFor.includes("has another value")));
    assertEquals(lab.trio.flatMap(({ files }) => files), []);
  }),
);

Deno.test(
  "a restored store acknowledges no write before a majority of the list has it",
  inLab(async (lab) => {
    const settings = { ...IN_BUCKET, RESTORE: await lab.found(lab.trio, IN_BUCKET) };
    const [first, second, third] = lab.trio;
    wipeAll(lab);
    lab.startAll(lab.trio, settings);
    lab.world.onStep = () => {
      if (first.events.some(({ kind }) => kind === "restored")) {
        for (const box of [second, third]) box.kill();
      }
    };
    await lab.until(() => first.node);
    lab.world.onStep = () => {};
    assertNotEquals(await outcomeOf(lab.client().put("b", 2)), "ok");
    lab.startAll([third], settings, { list: lab.trio });
    await lab.untilServing([first, third]);
    await lab.client().put("c", 3);
    assertEquals(await contentsOf(lab.client([third])), { a: 1, c: 3 });
  }),
);

Deno.test(
  "the member whose own directory has the newest backups restores",
  heavy,
  inLab(async (lab) => {
    const settings = { ...IN_DIRECTORY, BACKUP_INTERVAL_MS: "1h" };
    const RESTORE = await lab.found(lab.trio, settings);
    const kv = lab.client(lab.trio);
    const moments = [];
    for (const id of ["n1", "n2", "n3"]) {
      await kv.moveLeader(id);
      await lab.untilUploaded();
      await kv.put("a", "before");
      moments.push(await lab.moment());
      await kv.put("a", id);
      await lab.untilUploaded();
    }
    wipeAll(lab);
    assertEquals(await contentsOf(await lab.run(lab.trio, { ...settings, RESTORE })), { a: "n3" });
    assert(lab.trio[2].events.some(({ kind }) => kind === "restored"));
    const past = { ...settings, RESTORE: `${RESTORE}@${moments[0]}` };
    assertEquals(await contentsOf(await lab.run(lab.trio, past)), { a: "before" });
    assert(lab.one.events.some(({ kind }) => kind === "restored"));
  }),
);

Deno.test(
  "a survivor with later writes stops a restore of the latest state, but not one of a moment",
  inLab(async (lab) => {
    const RESTORE = await lab.found(lab.trio, IN_BUCKET);
    lab.outage = "down";
    await lab.client(lab.trio).put("late", 1);
    await lab.world.sleep(500);
    for (const box of lab.trio) box.number === 2 ? box.kill() : box.wipe();
    lab.outage = null;
    lab.startAll(lab.trio, { ...IN_BUCKET, RESTORE });
    assertMatch(
      await lab.refusalOf(lab.trio),
      /10\.0\.0\.2:\d+ may have later writes .* raftkv recover/,
    );
    assertEquals(hasMovedFiles(lab), false);
    const kv = await lab.run(lab.trio, {
      ...IN_BUCKET,
      RESTORE: `${RESTORE}@${await lab.moment()}`,
    });
    assertEquals(await contentsOf(kv), { a: 1 });
  }),
);

Deno.test(
  "renewals and elections after the last upload are no later writes",
  heavy,
  inLab(async (lab) => {
    const RESTORE = await lab.found(lab.trio, IN_BUCKET);
    const kv = lab.client(lab.trio);
    await kv.lease({ ttl: 3 });
    await lab.untilUploaded();
    lab.requests.length = 0;
    await kv.moveLeader(lab.one.node!.service.status().leaderId === "n2" ? "n3" : "n2");
    await lab.world.sleep(20_000);
    assertEquals(lab.requests.includes("put"), false);
    assertEquals(await contentsOf(await lab.run(lab.trio, { ...IN_BUCKET, RESTORE })), { a: 1 });
  }),
);

Deno.test(
  "with --restore left in place, an emptied member heals and gets the later writes",
  heavy,
  inLab(async (lab) => {
    const settings = { ...IN_BUCKET, RESTORE: await lab.found(lab.trio, IN_BUCKET) };
    wipeAll(lab);
    await (await lab.run(lab.trio, settings)).put("b", 2);
    await lab.untilUploaded();
    for (let starts = 0; starts < 2; starts++) {
      starts === 0 ? lab.one.wipe() : await lab.one.stop();
      lab.startAll([lab.one], settings, { list: lab.trio });
      await lab.untilServing([lab.one]);
      assertEquals(await contentsOf(lab.client()), { a: 1, b: 2 });
    }
    assertEquals(hasMovedFiles(lab), false);
  }),
);

Deno.test(
  "a restore is not repeated after a second loss, and the refusal names the store to restore",
  inLab(async (lab) => {
    const old = await lab.found([lab.one], IN_BUCKET);
    const RESTORE = `${old}@${await lab.moment()}`;
    wipeAll(lab);
    await (await lab.run([lab.one], { ...IN_BUCKET, RESTORE })).put("b", 2);
    await lab.untilUploaded();
    const successor = lab.one.node!.service.storeId!;
    for (const value of [RESTORE, old]) {
      wipeAll(lab);
      lab.startAll([lab.one], { ...IN_BUCKET, RESTORE: value });
      assertStringIncludes(await lab.refusalOf([lab.one]), `set --restore to ${successor}`);
    }
    assertEquals(await contentsOf(await lab.run([lab.one], { ...IN_BUCKET, RESTORE: successor })), {
      a: 1,
      b: 2,
    });
  }),
);

Deno.test(
  "a directory ignores only the value that restored it, so a wrong moment can be corrected",
  inLab(async (lab) => {
    const store = await lab.found([lab.one], IN_DIRECTORY);
    const early = await lab.moment();
    await lab.client().put("a", 2);
    const late = await lab.moment();
    await lab.client().put("a", 3);
    await lab.one.stop();
    const restore = (moment: string) =>
      lab.run([lab.one], { ...IN_DIRECTORY, RESTORE: `${store}@${moment}` });
    await (await restore(early)).put("b", 1);
    assertEquals(await contentsOf(await restore(early.replace("Z", "+00:00"))), { a: 1, b: 1 });
    assertEquals(await contentsOf(await restore(late)), { a: 2 });
    for (
      const [RESTORE, reason] of [
        ["0".repeat(16), `There are no backups of the store 0{16}: "/backups" has .*${store}`],
        [
          `${store}@2001-01-01T00:00:00Z`,
          "is not kept as of 2001.* These moments can be restored: 20",
        ],
        [store.slice(1), "is neither a file nor the name of a store"],
      ]
    ) {
      lab.startAll([lab.one], { ...IN_DIRECTORY, RESTORE });
      assertMatch(await lab.refusalOf([lab.one]), new RegExp(reason!));
    }
  }),
);

Deno.test(
  "a file on one member restores the cluster without a target, once",
  inLab(async (lab) => {
    await lab.found(lab.trio, {});
    const bytes = await new Response(await lab.client().backup()).bytes();
    await lab.client().put("late", 1);
    lab.trio[1].drive.files.writeFile("/files", { name: "monday", bytes });
    await (await lab.run(lab.trio, { RESTORE: "/files/monday" })).put("b", 2);
    assertEquals(await contentsOf(await lab.run(lab.trio, { RESTORE: "/files/monday" })), {
      a: 1,
      b: 2,
    });
  }),
);

Deno.test(
  "backups without a store id are restored by the name that the refusal gives",
  inLab(async (lab) => {
    await lab.found([lab.one], {});
    const name = "raftkv-20270104T090000Z-2-c0ffee00c0ffee.backup";
    lab.one.drive.files.writeFile("/backups", {
      name,
      bytes: await new Response(await lab.client().backup()).bytes(),
    });
    lab.one.wipe();
    lab.startAll([lab.one], IN_DIRECTORY);
    const [, RESTORE] = /set to (unknown-c0ffee00)\./.exec(await lab.refusalOf([lab.one]))!;
    assertEquals(await contentsOf(await lab.run([lab.one], { ...IN_DIRECTORY, RESTORE })), {
      a: 1,
    });
  }),
);

Deno.test(
  "a restore keeps the old files whole, and moves none for a state that fails its checks",
  inLab(async (lab) => {
    const RESTORE = await lab.found([lab.one], IN_BUCKET);
    await lab.client().put("a", 2);
    await lab.one.stop();
    const old = lab.one.drive.read(DATA);
    const [, piece] = [...lab.objects].find(([name]) => name.startsWith("log/"))!;
    piece.bytes[piece.bytes.length - 9]! ^= 1;
    lab.startAll([lab.one], { ...IN_BUCKET, RESTORE });
    assertMatch(await lab.refusalOf([lab.one]), /log\/raftkv-.*: Its checksum does not match/);
    assertEquals(lab.one.drive.read(DATA), old);

    piece.bytes[piece.bytes.length - 9]! ^= 1;
    await lab.run([lab.one], { ...IN_BUCKET, RESTORE });
    const { keptAs } = lab.one.events.find((event) => event.kind === "restored")!;
    for (const { name, bytes } of old.filter(({ name }) => name !== "reserve")) {
      assertEquals(lab.one.drive.files.readFile(DATA, name + keptAs), bytes);
    }
  }),
);

Deno.test(
  "a damaged data directory does not block a restore",
  inLab(async (lab) => {
    const RESTORE = await lab.found([lab.one], IN_BUCKET);
    await lab.one.stop();
    const name = lab.one.files.find((each) => each.startsWith("wal-"))!;
    lab.one.drive.files.writeFile(DATA, { name, bytes: new Uint8Array(100) });
    assertEquals(await contentsOf(await lab.run([lab.one], { ...IN_BUCKET, RESTORE })), { a: 1 });
  }),
);

Deno.test(
  "lease ids and sessions rise with each restore of one backup",
  heavy,
  inLab(async (lab) => {
    const store = await lab.found(lab.trio, IN_BUCKET);
    let last = { lease: 0, index: 0 };
    for (let left = 3; left > 0; left--) {
      wipeAll(lab);
      const kv = await lab.run(lab.trio, {
        ...IN_BUCKET,
        RESTORE: `${store}@${await lab.moment()}`,
      });
      const ids = {
        lease: Number((await kv.lease({ ttl: 60 })).id),
        index: lab.one.node!.service.status().snapshotIndex,
      };
      assertGreater(ids.lease, last.lease + 1_000_000);
      assertGreater(ids.index, last.index + 1_000_000);
      last = ids;
    }
    assert(Number.isSafeInteger(last.lease) && Number.isSafeInteger(last.index));
  }),
);

Deno.test(
  "a former member that a permission or TLS hides may still serve, so nothing is restored",
  inLab(async (lab) => {
    const RESTORE = await lab.found(lab.trio, IN_BUCKET);
    const stranger = lab.boxes[3]!;
    for (
      const [error, reason] of [
        [new Deno.errors.NotCapable("Requires net access"), "Requires net access"],
        [new TypeError("fetch failed", { cause: new Error("UnknownIssuer") }), "its certificate"],
      ] as const
    ) {
      stranger.start({ ...IN_BUCKET, RESTORE }, (host, ...rest) => {
        const network = { ...host.network, fetch: () => Promise.reject(error) };
        return startNodeOn({ ...host, network }, ...rest);
      });
      await lab.until(() => stranger.waitsFor || stranger.node);
      assertStringIncludes(stranger.waitsFor, `the old store, and cannot be asked: ${reason}`);
    }
  }),
);

/** Restores a lost cluster, but kills the members that join as soon as they have started. */
async function restoreWithoutCopying(lab: Lab, boxes: readonly Box[]): Promise<Settings> {
  const settings = { ...IN_BUCKET, RESTORE: await lab.found(lab.trio, IN_BUCKET) };
  wipeAll(lab);
  lab.startAll(lab.trio, settings);
  lab.world.onStep = () => {
    for (const box of boxes) if (box.events.some(({ kind }) => kind === "peer_up")) box.kill();
  };
  await lab.until(() => boxes.every(({ files, node }) => files.includes("incarnation") && !node));
  await lab.world.sleep(2_000);
  lab.world.onStep = () => {};
  assertEquals(boxes.flatMap(({ files }) => files).filter((name) => /^snapshot/.test(name)), []);
  return settings;
}

Deno.test(
  "members that have joined a restore without getting its state start over if its only copy is lost",
  heavy,
  inLab(async (lab) => {
    const settings = await restoreWithoutCopying(lab, lab.trio.slice(1));
    lab.one.wipe();
    assertEquals(await contentsOf(await lab.run(lab.trio, settings)), { a: 1 });
  }),
);

Deno.test(
  "a member that has joined a restore keeps its directory, unless the cluster knows it by another",
  inLab(async (lab) => {
    const [, kept, replaced] = lab.trio;
    const settings = await restoreWithoutCopying(lab, [kept, replaced]);
    const bytes = new TextEncoder().encode(`${"0".repeat(32)}\n`);
    replaced.drive.files.writeFile(DATA, { name: "incarnation", bytes });
    lab.startAll([kept], settings, { list: lab.trio });
    await lab.untilServing([kept]);
    lab.startAll([replaced], settings, { list: lab.trio });
    await lab.untilServing([replaced]);
    assertEquals(await contentsOf(lab.client([replaced])), { a: 1 });
    const hasMoved = ({ files }: Box) => files.some((name) => name.includes(".before-"));
    assertEquals([hasMoved(kept), hasMoved(replaced)], [false, true]);
  }),
);

Deno.test(
  "a gap in one member's directory does not hold up the member that has the latest state",
  heavy,
  inLab(async (lab) => {
    const RESTORE = await lab.found(lab.trio, IN_DIRECTORY);
    const kv = lab.client(lab.trio);
    for (const id of ["n1", "n2"]) {
      await kv.moveLeader(id);
      for (const value of [2, 3, id]) await kv.put("a", value).then(() => lab.untilUploaded());
    }
    wipeAll(lab);
    const { drive } = lab.one;
    const { history: { pieces } } = await lab.catalog(IN_DIRECTORY, RESTORE);
    const kept = drive.read("/backups/log").filter(({ name }) =>
      !pieces.at(-2)!.path.endsWith(name)
    );
    drive.empty("/backups/log");
    drive.write("/backups/log", kept);
    const restored = await lab.run(lab.trio, { ...IN_DIRECTORY, RESTORE });
    assertEquals(await contentsOf(restored), { a: "n2" });
  }),
);

Deno.test(
  "a directory as the value of --restore is refused with the way to restore from it",
  inLab(async (lab) => {
    await lab.found([lab.one], IN_DIRECTORY);
    lab.startAll([lab.one], { RESTORE: "/backups" });
    assertStringIncludes(await lab.refusalOf([lab.one]), "is a directory: Set --backup-dir");
  }),
);

Deno.test(
  "a member that restarts while it heals beside its lost self keeps its directory",
  inLab(async (lab) => {
    const settings = { ...IN_BUCKET, RESTORE: await lab.found(lab.trio, IN_BUCKET) };
    const box = lab.trio[2];
    wipeAll(lab);
    await lab.run(lab.trio, settings);
    box.wipe();
    lab.startAll([box], settings, { list: lab.trio });
    lab.world.onStep = () => box.node !== null && box.kill();
    await lab.until(() => box.files.includes("incarnation") && box.node === null);
    await lab.world.sleep(500);
    lab.world.onStep = () => {};
    lab.startAll([box], settings, { list: lab.trio });
    await lab.untilServing([box]);
    assertEquals(hasMovedFiles(lab), false);
  }),
);

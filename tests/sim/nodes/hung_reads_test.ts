// Real nodes on virtual disks whose reads are slow, hang or fail, while their writes work.

import { assert, assertEquals, assertGreater, assertLess, assertMatch } from "@std/assert";
import { LIMITS } from "@raftkv/core";
import { sendRequests } from "../../../sim/nodes/liveness/requests.ts";
import type { Operator } from "../../../sim/nodes/operator/operator.ts";
import type { Machine } from "../../../sim/nodes/site/machine.ts";
import type { VirtualCluster } from "../../../sim/nodes/site/virtual_cluster.ts";
import { heavy } from "../../support/heavy.ts";
import { followersOf, metricOf, probesOf, problemsOf } from "./symptoms.ts";
import { withThreeNodes } from "./three_nodes.ts";

/** The log keeps all entries, and few of them in memory. */
const LONG_LOG = {
  segmentBytes: LIMITS.segmentBytesMax,
  snapshotLogBytes: 2 ** 24,
  logMemoryBytes: 8_000,
};

/** The deadline of a read, and the time to notice it and to act. */
const REACTION_MS = 8_000;

async function writeKeys(operator: Operator, machine: Machine, round = 0): Promise<void> {
  for (let key = 0; key < 20; key++) {
    await operator.curl(machine, 20_000).put(`k${key * 7 % 20}`, `${round}`.repeat(4_000));
  }
}

/** Returns a stopped follower that lacks entries which have left the leader's memory. */
async function leaveBehind(site: VirtualCluster, operator: Operator): Promise<Machine> {
  const late = followersOf(site)[0]!;
  await late.stop();
  await writeKeys(operator, site.leader!);
  return late;
}

function hasCaughtUp({ leader }: VirtualCluster, { run }: Machine): boolean {
  return run!.status?.revision === leader!.run!.status!.revision;
}

function hungRead({ nodeId }: Machine, file: string): string {
  return `warning: The disk of ${nodeId} has not finished a read of the ${file} for N s.`;
}

//
Deno.test(
  "a leader whose log reads hang sends a snapshot in place of old entries, and leads on",
  heavy,
  () =>
    withThreeNodes(async (site, { operator }) => {
      const { world, store, store: { term } } = site;
      const leader = site.leader!;
      const late = await leaveBehind(site, operator);
      leader.drive.hungReads = "wal-";
      late.start();
      await world.sleep(REACTION_MS);
      assertEquals([hasCaughtUp(site, late), late.run!.installs, store.term], [true, 1, term]);
      assertEquals(await problemsOf(operator), [hungRead(leader, "log")]);
      assertEquals(await probesOf(operator, leader), ["ok", "ok", "ok"]);
      assertGreater(
        await metricOf(operator, leader, 'raftkv_disk_read_pending_seconds{file="log"}'),
        5,
      );

      leader.drive.clearFaults();
      await writeKeys(operator, late, 1);
      await world.sleep(2_000);
      assertEquals([hasCaughtUp(site, late), await problemsOf(operator)], [true, []]);
    }, LONG_LOG),
);

//
Deno.test(
  "a leader that can read neither its log nor its snapshot hands over, and fails no write",
  heavy,
  () =>
    withThreeNodes(async (site, { operator }) => {
      const former = site.leader!;
      const late = await leaveBehind(site, operator);
      former.drive.hungReads = "";
      late.start();
      const requests = sendRequests(operator, { machines: [former], durationMs: 2 * REACTION_MS });
      assertEquals((await requests).failures, []);
      await site.world.sleep(1_000);
      assertEquals([site.leader === former, hasCaughtUp(site, late)], [false, true]);
    }, LONG_LOG),
);

//
Deno.test(
  "a leader without a successor waits for a hung read, and health blames its disk alone",
  heavy,
  () =>
    withThreeNodes(async (site, { operator }) => {
      const { world, store, store: { term } } = site;
      const leader = site.leader!;
      const late = await leaveBehind(site, operator);
      leader.drive.hungReads = "";
      late.start();
      await world.until(() => late.run!.peers.has(leader.nodeId!));
      await followersOf(site).find((each) => each !== late)!.stop();
      await world.sleep(40_000);
      const problems = await problemsOf(operator);
      assertEquals(problems.filter((each) => /disk|advancing/.test(each)), [
        hungRead(leader, "log"),
        hungRead(leader, "snapshot"),
      ]);
      assertEquals(leader.run!.problemEvents.filter((event) => "peer" in event), []);

      let readCount = 0;
      leader.drive.clearFaults();
      leader.drive.fails = (kind) => kind === "read" && ++readCount < 0;
      await world.until(() => hasCaughtUp(site, late));
      // The leader has asked for the same chunk every few seconds.
      assertLess(readCount, 10);
      assertEquals(store.term, term);
    }, LONG_LOG),
);

//
Deno.test(
  "if the reads of all disks hang, the leader changes rarely and writes go on",
  heavy,
  () =>
    withThreeNodes(async (site, { operator }) => {
      const { store, store: { term } } = site;
      const late = await leaveBehind(site, operator);
      const others = [...site.members].filter((each) => each !== late);
      for (const { drive } of others) drive.hungReads = "";
      late.start();
      const { failures } = await sendRequests(operator, { machines: others, durationMs: 60_000 });
      assertEquals(failures, []);
      assertLess(store.term - term, 9);
    }, LONG_LOG),
);

Deno.test(
  "a lone node that cannot read the entries to apply is not ready, and goes on when the read returns",
  () =>
    withThreeNodes(async (site, { operator }) => {
      const only = site.leader!;
      await writeKeys(operator, only);
      const { revision } = only.run!.status!;
      await only.stop();
      only.onEvent = ({ kind }) => kind === "started" && (only.drive.hungReads = "wal-");
      only.start();
      await site.world.sleep(REACTION_MS);
      assertEquals((await probesOf(operator, only)).slice(0, 2), ["ok", "disk_stalled"]);
      only.drive.clearFaults();
      await site.world.sleep(1_000);
      assertEquals(await probesOf(operator, only), ["ok", "ok", "ok"]);
      assertEquals(only.run!.status!.revision, revision);
    }, { ...LONG_LOG, joiners: 0 }),
);

Deno.test(
  "a node stops although its reads hang",
  heavy,
  () =>
    withThreeNodes(async (site, { operator }) => {
      const leader = site.leader!;
      const late = await leaveBehind(site, operator);
      leader.drive.hungReads = "";
      late.start();
      await site.world.sleep(2_000);
      void leader.stop();
      await site.world.sleep(3_000);
      assertEquals(leader.run, null);
    }, LONG_LOG),
);

Deno.test(
  "a node whose scratch file hangs repeats its snapshot, and writes go on",
  heavy,
  () =>
    withThreeNodes(async (site, { operator }) => {
      const leader = site.leader!;
      const sick = followersOf(site)[0]!;
      await writeKeys(operator, leader);
      // The next snapshot keeps its view while the log is not synced, and the old values are spilled.
      const { syncMs } = sick.drive;
      sick.drive.syncMs = Infinity;
      for (const round of [1, 2]) {
        await writeKeys(operator, leader, round);
        await operator.command((kv) => kv.compact(leader.run!.status!.revision));
      }
      sick.drive.hungReads = "scratch";
      sick.drive.syncMs = syncMs;
      await site.world.sleep(REACTION_MS);
      assertEquals(await problemsOf(operator), [hungRead(sick, "scratch file")]);
      await followersOf(site)[1]!.stop();
      const { snapshotIndex } = sick.run!.status!;
      await writeKeys(operator, sick, 3);
      assertGreater(sick.run!.status!.snapshotIndex, snapshotIndex);
    }, {
      snapshotLogBytes: 20_000,
      logMemoryBytes: LIMITS.logMemoryBytes,
      storeMemory: { budgetBytes: 0, slackBytes: 2 ** 20 },
    }),
);

Deno.test(
  "reads of 1.5 s cause no election, no snapshot and no warning",
  heavy,
  () =>
    withThreeNodes(async (site, { operator }) => {
      const { store, store: { term } } = site;
      const late = await leaveBehind(site, operator);
      site.leader!.drive.readMs = 1_000;
      late.start();
      await site.world.until(() => hasCaughtUp(site, late));
      assertEquals([store.term, late.run!.installs, site.leader!.run!.problemEvents], [
        term,
        0,
        [],
      ]);
    }, LONG_LOG),
);

Deno.test(
  "a wrong bit in the log is logged, counted and shown by health",
  heavy,
  () =>
    withThreeNodes(async (site, { operator }) => {
      const leader = site.leader!;
      const late = await leaveBehind(site, operator);
      const failures: unknown[] = [];
      leader.onEvent = (event) => event.kind === "read_failed" && failures.push(event.isDamage);
      leader.drive.onLogRead = (bytes) => bytes.length > 1_000 && (bytes[bytes.length >> 1]! ^= 1);
      late.start();
      await site.world.sleep(3_000);
      assertEquals([hasCaughtUp(site, late), failures], [true, [true]]);
      assertMatch(
        (await problemsOf(operator)).join(),
        /^warning: n\w+ found damage in its log N s ago/,
      );
      assertEquals(
        await metricOf(operator, leader, 'raftkv_disk_damaged_reads_total{file="log"}'),
        1,
      );
    }, LONG_LOG),
);

Deno.test("a lone node whose disk fails to read its log says so, and takes writes", () =>
  withThreeNodes(async (site, { operator }) => {
    const only = site.leader!;
    const { run } = only;
    only.drive.fails = (kind) => kind === "read";
    await site.world.sleep(3_000);
    assert(only.run === run);
    await operator.curl(only).put("a", 1);
    assertMatch(
      (await problemsOf(operator)).join(),
      /found damage in its log .* Input\/output error/,
    );
  }, { ...LONG_LOG, joiners: 0 }));

Deno.test(
  "a read that fails for too many open files is repeated, and is no damage",
  heavy,
  () =>
    withThreeNodes(async (site, { operator }) => {
      const leader = site.leader!;
      const late = await leaveBehind(site, operator);
      const failures: unknown[] = [];
      leader.onEvent = (event) => event.kind === "read_failed" && failures.push(event.isDamage);
      leader.drive.onLogRead = () => {
        throw Object.assign(new Error("Too many open files"), { code: "EMFILE" });
      };
      late.start();
      await site.world.sleep(3_000);
      assert(!hasCaughtUp(site, late));
      leader.drive.clearFaults();
      await site.world.sleep(3_000);
      assertEquals([hasCaughtUp(site, late), late.run!.installs, failures], [true, 0, [false]]);
      assertEquals(await problemsOf(operator), []);
    }, LONG_LOG),
);

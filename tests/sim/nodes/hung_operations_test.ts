// Real nodes on virtual disks on which a single operation hangs.

import { assert, assertEquals, assertGreater, assertMatch } from "@std/assert";
import { LIMITS } from "@raftkv/core";
import {
  checkHungOperation,
  maybeHangAndCheck,
} from "../../../sim/nodes/operator/hung_operation.ts";
import { DATA_DIRECTORY } from "../../../sim/nodes/site/machine.ts";
import { CAPACITY_BYTES } from "../../../sim/nodes/world/drive.ts";
import { HungChange, type HungChangeKind } from "../../../sim/nodes/world/hung_change.ts";
import { heavy } from "../../support/heavy.ts";
import { followersOf, metricOf, probesOf, problemsOf, troublesOf } from "./symptoms.ts";
import { withThreeNodes } from "./three_nodes.ts";

/** A few writes outgrow a snapshot, and its view is spilled. */
const TIGHT = {
  snapshotLogBytes: 20_000,
  logMemoryBytes: 8_000,
  storeMemory: { budgetBytes: 0, slackBytes: 8_192 },
};

const SNAPSHOT_SYNC = "sync snapshot.saving";

Deno.test(
  "a leader whose writes wait for the hung sync of its snapshot hands over, and is not ready until that ends",
  heavy,
  () =>
    withThreeNodes(async (site, storm) => {
      const { operator } = storm;
      const machine = site.leader!;
      await storm.finish("hang", (job) => maybeHangAndCheck(job, { machine, kind: SNAPSHOT_SYNC }));
      assert(site.leader !== machine);
      assertEquals(await probesOf(operator, machine), ["ok", "disk_stalled", "disk_stalled"]);
      assertEquals(
        (await problemsOf(operator)).filter((problem) => problem.includes("disk")),
        [`warning: The disk of ${machine.nodeId} has not finished a sync of snapshot.saving for N s.`],
      );
      assertGreater(await metricOf(operator, machine, "raftkv_disk_sync_pending_seconds"), 5);

      machine.drive.clearFaults();
      await site.world.sleep(3_000);
      assertEquals(await problemsOf(operator), []);
      assertEquals(await probesOf(operator, machine), ["ok", "ok", "ok"]);
    }, TIGHT),
);

Deno.test(
  "a sole member whose writes wait for a hung snapshot is not ready",
  heavy,
  () =>
    withThreeNodes(async (site, storm) => {
      const machine = site.leader!;
      await storm.finish("hang", (job) => maybeHangAndCheck(job, { machine, kind: SNAPSHOT_SYNC }));
      assertEquals(await probesOf(storm.operator, machine), ["ok", "disk_stalled", "disk_stalled"]);
    }, { ...TIGHT, joiners: 0 }),
);

Deno.test(
  "a leader whose log has room is named for a hung snapshot, and stays the ready leader",
  heavy,
  () =>
    withThreeNodes(async (site, storm) => {
      const { leader, store: { term } } = site;
      const hang = { machine: leader!, kind: SNAPSHOT_SYNC } as const;
      assert(await storm.finish("hang", (job) => maybeHangAndCheck(job, hang)));
      assertEquals(await probesOf(storm.operator, leader!), ["ok", "ok", "ok"]);
      assertEquals(site.store.term, term);
    }, { ...TIGHT, logMemoryBytes: LIMITS.logMemoryBytes, storeMemory: null }),
);

const OTHER_KINDS: readonly HungChangeKind[] = [
  "rename wal.new",
  "remove wal-",
  "create snapshot.saving",
  "rename snapshot.saving",
  "remove snapshot-",
  "sync .",
  "sync applied.new",
  "create scratch",
  "write scratch",
  "sync scratch",
  "truncate scratch",
];

for (const kind of OTHER_KINDS) {
  Deno.test(
    `a node on which "${kind}" hangs is named, and takes writes or is not ready`,
    heavy,
    () =>
      withThreeNodes(async (site, storm) => {
        const machine = site.leader!;
        // Followers commit during a slow snapshot, so that its view keeps old values and is spilled.
        machine.drive.syncMs = 20;
        assert(await storm.finish("hang", (job) => maybeHangAndCheck(job, { machine, kind })));
      }, { ...TIGHT, joiners: kind.endsWith("scratch") ? 2 : 0 }),
  );
}

Deno.test(
  "a node whose reserve hangs after a full disk is named for that too",
  heavy,
  () =>
    withThreeNodes(async (site, storm) => {
      const machine = followersOf(site)[0]!;
      const { drive, drive: { files } } = machine;
      const fault = drive.hungChange = new HungChange("sync reserve.part", DATA_DIRECTORY);
      files.capacityBytes = files.usedBytes;
      await storm.operator.curl(site.leader!).put("large", "x".repeat(10_000));
      await site.world.sleep(100);
      files.capacityBytes = CAPACITY_BYTES;
      assert(await site.world.until(() => fault.hasStruck, 5_000));
      await storm.finish("check", (job) => checkHungOperation(job, machine));
      assertMatch((await problemsOf(storm.operator)).join(), /a sync of reserve\.part/);
    }),
);

Deno.test(
  "a hung backup directory makes no node stall or step down",
  heavy,
  () =>
    withThreeNodes(async (site, { operator }) => {
      const { leader, store: { term } } = site;
      leader!.expectedReports = ["has not responded", "has stopped before"];
      const directory = leader!.run!.config.backups!.directory!;
      const fault = leader!.drive.hungChange = new HungChange("sync .", directory);
      for (let count = 0; count < 30; count++) {
        await operator.curl(leader!).put("key", `${count}`.repeat(2_000));
        await site.world.sleep(500);
      }
      assert(fault.hasStruck);
      assertEquals(await probesOf(operator, leader!), ["ok", "ok", "ok"]);
      assertEquals([site.store.term, troublesOf(leader!)], [term, new Set()]);
    }, { ...TIGHT, hasBackups: true }),
);

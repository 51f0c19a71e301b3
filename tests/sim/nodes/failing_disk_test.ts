// Real nodes on virtual disks that fail.

import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { ROTTEN_SNAPSHOT } from "../../../sim/nodes/operator/damage.ts";
import { planOf } from "../../../sim/nodes/run.ts";
import type { Machine } from "../../../sim/nodes/site/machine.ts";
import { Site } from "../../../sim/nodes/site/site.ts";
import { Storm } from "../../../sim/nodes/storm.ts";
import { IO_ERROR } from "../../../sim/nodes/world/drive.ts";
import { World } from "../../../sim/nodes/world/world.ts";

const SETTLE_MS = 3_000;

async function withThreeNodes(script: (site: Site, storm: Storm) => Promise<void>): Promise<void> {
  const world = new World(1);
  const plan = { ...planOf(1), founders: 3, joiners: 0, heals: true, versionMax: null };
  const site = new Site(world, { ...plan, hasBackups: false, faults: [] });
  const storm = new Storm(site, []);
  await world.run(async () => {
    await storm.setUp();
    await world.until(() => site.isSetUp);
    await world.sleep(SETTLE_MS);
    await script(site, storm);
  });
  assertEquals(world.violation, null);
}

/** Stops a node whose syncs fail, and returns how it has ended. */
function stopOnFailingDisk({ world }: Site, machine: Machine): Promise<string> {
  const { finished } = machine.run!.node!;
  machine.drive.fails = (kind) => kind === "sync";
  void machine.stop();
  return Promise.race([
    finished.then(() => "It has stopped cleanly", String),
    world.sleep(SETTLE_MS).then(() => "It still runs"),
  ]);
}

Deno.test("a leader whose disk fails while it hands over ends with that error", () =>
  withThreeNodes(async (site) => {
    assertStringIncludes(await stopOnFailingDisk(site, site.leader!), IO_ERROR);
  }));

Deno.test("a follower that cannot record its state at its stop ends with that error", () =>
  withThreeNodes(async (site) => {
    const follower = [...site.members].find((machine) => machine !== site.leader)!;
    assertStringIncludes(await stopOnFailingDisk(site, follower), IO_ERROR);
  }));

Deno.test("a new member catches up with an idle leader whose snapshot is damaged", () =>
  withThreeNodes(async ({ world }, storm) => {
    await storm.finish(ROTTEN_SNAPSHOT.name, ROTTEN_SNAPSHOT.run);
    assert(world.marks.count("a member joins a leader whose snapshot is damaged") > 0);
  }));

// A member crashes at each step of a restore by `--restore`: after each operation of its disk, each request
// to the bucket, and each packet that it sends before its node runs. Each test takes about ten
// seconds, so the gate runs only one.

import { assert, assertEquals } from "@std/assert";
import { RestoreChecker } from "../../../sim/nodes/checks/restores.ts";
import type { ProcedureRun } from "../../../sim/nodes/operator/operator.ts";
import type { Machine } from "../../../sim/nodes/site/machine.ts";
import type { VirtualCluster } from "../../../sim/nodes/site/virtual_cluster.ts";
import { BEFORE_RELEASE, needs, slow } from "../../support/needs.ts";
import { withThreeNodes } from "./three_nodes.ts";

/** With equal backups, the member with the lowest URL restores. */
const PLACES = { restoring: 0, joining: 2 };

/** Calls `crash` after a machine's step number `step`. Returns a function that tells whether it has. */
function crashAt(
  site: VirtualCluster,
  { machine, step, crash }: { machine: Machine; step: number; crash: () => void },
): () => boolean {
  const run = machine.run!;
  let count = 0;
  const onStep = () => {
    // Once the new store has committed an entry here, a crash is an ordinary one.
    if (machine.run !== run || run.node?.service.storeId || count++ !== step) return;
    site.world.queue.after(0, crash);
  };
  machine.drive.onChange = onStep;
  site.bucket.onRequest = (_, from) => from === run.process && onStep();
  run.process.beforeSend = () => {
    if (run.node === null) onStep();
    return true;
  };
  return () => count > step;
}

/** Restores the same store again and again, with a crash at a later step each time. */
async function restoreWithEachCrash(
  job: ProcedureRun,
  { role, isPowerCut }: { role: keyof typeof PLACES; isPowerCut: boolean },
): Promise<void> {
  const { site, site: { world, bucket }, operator } = job;
  const members = [...site.members];
  const machine = members[PLACES[role]]!;
  const { revision } = await job.retry(
    "a write",
    () => operator.command((kv) => kv.put("kept", 1)),
  );
  const storeId = (await job.members()).storeId!;
  for (const member of members) await member.stop();
  const volumes = members.map((member) => member.copyVolume());
  const crash = () => {
    if (isPowerCut) machine.cutPower();
    else machine.kill();
    world.queue.after(100, () => machine.start());
  };
  let restorer: Machine | undefined;
  for (let step = 0;; step++) {
    const checker = new RestoreChecker(site, storeId);
    for (const [at, member] of members.entries()) {
      member.mount(volumes[at]!);
      member.flags = { ...member.flags, restore: storeId };
      member.onEvent = ({ kind }) => kind === "restored" && (restorer = member);
      checker.admit(member);
    }
    // The backups of the last restored store would forbid a second restore.
    await world.sleep(100);
    for (const name of bucket.names.filter((each) => !each.includes(storeId))) {
      bucket.delete(name);
    }
    for (const member of members) member.start();
    const hasCrashed = crashAt(site, { machine, step, crash });
    const serves = ({ run }: Machine) => !!run?.node?.service.storeId;
    assert(await world.until(() => members.every(serves), 30_000), `${step}: ${site.describe()}`);
    for (const member of members) {
      const entry = await job.retry("a read", () => operator.curl(member).get("kept"));
      assertEquals(entry?.revision, revision, `step ${step}`);
    }
    checker.end();
    if (hasCrashed()) continue;
    assertEquals(restorer === machine, role === "restoring");
    return assert(step > 20, `only ${step} steps`);
  }
}

function testEachCrash(options: Parameters<typeof restoreWithEachCrash>[1]): Promise<void> {
  return withThreeNodes(
    (_, { operator }) => operator.carryOut("restore", (job) => restoreWithEachCrash(job, options)),
    { founders: 3, joiners: 0, hasBucket: true, bucketIntervalMs: 3_600_000 },
  );
}

Deno.test(
  "[system] a restore ends with one store and all old files if the restoring member is killed at any step",
  needs(BEFORE_RELEASE),
  () => testEachCrash({ role: "restoring", isPowerCut: false }),
);

Deno.test(
  "[system] a restore ends with one store and all old files if the restoring member loses power at any step",
  slow,
  () => testEachCrash({ role: "restoring", isPowerCut: true }),
);

Deno.test(
  "[system] a restore ends with one store and all old files if a joining member is killed at any step",
  needs(BEFORE_RELEASE),
  () => testEachCrash({ role: "joining", isPowerCut: false }),
);

Deno.test(
  "[system] a restore ends with one store and all old files if a joining member loses power at any step",
  needs(BEFORE_RELEASE),
  () => testEachCrash({ role: "joining", isPowerCut: true }),
);

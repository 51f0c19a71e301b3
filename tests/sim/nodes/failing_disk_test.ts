// Real nodes on virtual disks that fail.

import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { CORRUPT_SNAPSHOT_PROCEDURE } from "../../../sim/nodes/operator/damage.ts";
import { DATA_DIRECTORY, type Machine } from "../../../sim/nodes/site/machine.ts";
import type { VirtualCluster } from "../../../sim/nodes/site/virtual_cluster.ts";
import { IO_ERROR_MESSAGE } from "../../../sim/nodes/world/drive.ts";
import { withThreeNodes } from "./three_nodes.ts";
import { heavy } from "../../support/heavy.ts";

const STOP_MS_MAX = 3_000;

/** Stops a node whose syncs fail, and returns how it has ended. */
function stopOnFailingDisk(
  { world }: VirtualCluster,
  machine: Machine,
  { soundSyncs = 0 } = {},
): Promise<string> {
  const { finished } = machine.run!.node!;
  machine.drive.fails = (kind) => kind === "sync" && --soundSyncs < 0;
  void machine.stop();
  return Promise.race([
    finished.then(() => "It has stopped cleanly", String),
    world.sleep(STOP_MS_MAX).then(() => "It still runs"),
  ]);
}

Deno.test(
  "a leader whose fsync fails during the leadership transfer at shutdown exits with the I/O error",
  heavy,
  async () => {
    for (const soundSyncs of [0, 1]) {
      await withThreeNodes(async (site) => {
        assertStringIncludes(
          await stopOnFailingDisk(site, site.leader!, { soundSyncs }),
          IO_ERROR_MESSAGE,
        );
      });
    }
  },
);

Deno.test(
  "a follower whose fsync fails during shutdown exits with the I/O error",
  heavy,
  () =>
    withThreeNodes(async (site) => {
      const follower = [...site.members].find((machine) => machine !== site.leader)!;
      assertStringIncludes(await stopOnFailingDisk(site, follower), IO_ERROR_MESSAGE);
    }),
);

Deno.test(
  "a member catches up with an idle leader whose snapshot is damaged",
  heavy,
  () =>
    withThreeNodes(async ({ world }, storm) => {
      await storm.finish(CORRUPT_SNAPSHOT_PROCEDURE.name, CORRUPT_SNAPSHOT_PROCEDURE.run);
      assert(world.marks.count("a leader replaces its damaged snapshot") > 0);
    }),
);

Deno.test(
  "a joined member whose snapshot files are all truncated recovers by installing the leader's snapshot",
  heavy,
  () =>
    withThreeNodes(({ members }, storm) =>
      storm.finish("damage", async (job) => {
        const joiner = [...members].at(-1)!;
        const curl = job.operator.curl(joiner);
        for (let count = 0; count < 4; count++) {
          await curl.put("filler", "x".repeat(20_000));
          await curl.request("POST", "/v1/snapshot");
        }
        await joiner.stop();
        const { files } = joiner.drive;
        for (
          const name of files.fileNames(DATA_DIRECTORY).filter((each) => each.endsWith(".bin"))
        ) {
          files.writeFile(DATA_DIRECTORY, {
            name,
            bytes: files.readFile(DATA_DIRECTORY, name).slice(0, -1),
          });
        }
        joiner.past.ledger!.wasDamaged = true;
        joiner.start();
        await job.ready(joiner);
        assertEquals(joiner.run!.installs, 1);
      })
    ),
);

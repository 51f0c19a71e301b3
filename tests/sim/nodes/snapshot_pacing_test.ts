// Under sustained large writes, the snapshots of real nodes keep the log short.

import { assertEquals, assertGreater, assertLessOrEqual } from "@std/assert";
import { connect } from "@raftkv/client";
import { LIMITS } from "@raftkv/core";
import { connectOptionsOf } from "../../../sim/nodes/clients/native_client.ts";
import type { VirtualCluster } from "../../../sim/nodes/site/virtual_cluster.ts";
import { Process } from "../../../sim/nodes/world/process.ts";
import { slow } from "../../support/needs.ts";
import { withMachines } from "./three_nodes.ts";

const MIB = 2 ** 20;
const VALUE = "v".repeat(1_000_000);
const WRITERS = 4;
const WRITES_EACH = 25;
/** Half of the quota, the margin of 16 MiB, and two batches of 8 MiB, in writes. */
const WRITES_BETWEEN_SNAPSHOTS_MAX = 48 * MIB / VALUE.length;

function clientOf(
  { world, network, leader, application: { token } }: VirtualCluster,
  name: string,
) {
  const process = new Process(world, "10.1.1.1");
  const program = { network, process, prng: world.prngFor(name), endpoints: [leader!.url], token };
  return connect(connectOptionsOf({ ...program, timeoutMs: 60_000 }, "HTTP"));
}

/**
 * Counts the large values that each node stores between the ends of two of its snapshots. A count of
 * acknowledged writes would also include those by which a slow follower lags.
 */
function countWritesBetweenSnapshots(site: VirtualCluster): readonly { count: number }[] {
  const intervals: { count: number }[] = [];
  site.startListeners.push((_, { store }) => {
    let interval = { count: 0 };
    intervals.push(interval);
    const [append, save] = [store.append.bind(store), store.saveSnapshot.bind(store)];
    store.append = async (batch) => {
      await append(batch);
      interval.count += batch.entries.filter(({ payload }) => payload.length > VALUE.length).length;
    };
    store.saveSnapshot = async (...args) => {
      const meta = await save(...args);
      intervals.push(interval = { count: 0 });
      return meta;
    };
  });
  return intervals;
}

const DISKS = [
  { name: "equal disks", leaderSyncMs: 10, followerSyncMs: 10 },
  { name: "a slow disk of the leader", leaderSyncMs: 100, followerSyncMs: 10 },
  { name: "a slow disk of a follower", leaderSyncMs: 10, followerSyncMs: 40 },
];

for (const { name, leaderSyncMs, followerSyncMs } of DISKS) {
  Deno.test(
    `[system] under large writes with ${name}, snapshots keep up, no lease expires and no election happens`,
    slow,
    () =>
      withMachines(async (site, storm) => {
        site.flags = { ...site.flags, "quota-bytes": `${32 * MIB}` };
        const intervals = countWritesBetweenSnapshots(site);
        await storm.setUp();
        await site.world.until(() => site.isSetUp);
        const [kv, leader] = [clientOf(site, "writer"), site.leader!];
        for (let count = 0; count < 20; count++) await kv.put(`app/${count}`, VALUE);
        leader.drive.syncMs = leaderSyncMs;
        [...site.members].find((machine) => machine !== leader)!.drive.syncMs = followerSyncMs;
        const statuses = () => [...site.members].map(({ run }) => run!.node!.service.status());
        const terms = statuses().map(({ term }) => term);
        const lease = await clientOf(site, "holder").lease({ ttl: 3 });
        await kv.put("app/leased", "text", { lease });
        await Promise.all(Array.from({ length: WRITERS }, async () => {
          for (let count = 0; count < WRITES_EACH; count++) await kv.put("app/0", VALUE);
        }));
        const counts = intervals.map(({ count }) => count);
        assertGreater(counts.reduce((sum, count) => sum + count), 2 * WRITERS * WRITES_EACH);
        assertLessOrEqual(Math.max(...counts), WRITES_BETWEEN_SNAPSHOTS_MAX);
        assertEquals((await kv.get("app/leased"))?.value, "text");
        assertEquals(statuses().map(({ term }) => term), terms);
      }, { syncMs: 10, segmentBytes: LIMITS.segmentBytesMax, snapshotLogBytes: 8 * MIB }),
  );
}

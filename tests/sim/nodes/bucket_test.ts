// Whole nodes beside a bucket that is idle, hangs, or is down for long.

import { assert, assertEquals } from "@std/assert";
import type { ClusterStatusAnswer } from "@raftkv/core/api";
import { newestIndexIn } from "../../../sim/nodes/checks/targets.ts";
import { untilUploaded, UPLOAD_RESUMES_MS_MAX } from "../../../sim/nodes/operator/log_follows.ts";
import type { Operator } from "../../../sim/nodes/operator/operator.ts";
import type { Plan } from "../../../sim/nodes/plan.ts";
import { listTargets } from "../../../sim/nodes/site/targets.ts";
import type { VirtualCluster } from "../../../sim/nodes/site/virtual_cluster.ts";
import { heavy } from "../../support/heavy.ts";
import { BEFORE_RELEASE, needs } from "../../support/needs.ts";
import { withMachines } from "./three_nodes.ts";

const HOUR_MS = 3_600_000;

/** Rare heartbeats make hours of virtual time cheap. */
const SLOW_TIMING = {
  "heartbeat-ms": "10000",
  "election-timeout-ms-min": "30000",
  "election-timeout-ms-max": "60000",
};

/** Runs a script on a cluster whose bucket has its first write. */
function withBucket(
  script: (site: VirtualCluster, operator: Operator) => Promise<void>,
  { flags = {}, ...changes }: Partial<Plan> & { readonly flags?: Record<string, string> } = {},
): Promise<void> {
  return withMachines(async (site, { operator }) => {
    site.flags = { ...site.flags, ...flags };
    site.begun.add("bad-bucket");
    for (const machine of site.members) machine.start();
    await site.world.until(() => site.isSetUp && site.leader !== undefined);
    await assertUploaded(site, await write(operator), UPLOAD_RESUMES_MS_MAX);
    await script(site, operator);
    await site.targets.audit();
  }, { founders: 3, joiners: 0, hasBucket: true, bucketIntervalMs: HOUR_MS, ...changes });
}

/** Makes a write at the leader, which must succeed within a second. Returns its index. */
async function write(operator: Operator, value = "text"): Promise<number> {
  const leader = operator.site.leader!;
  await operator.curl(leader, 1_000).put("key", value);
  return leader.run!.status!.appliedIndex;
}

async function assertUploaded(site: VirtualCluster, index: number, limitMs: number): Promise<void> {
  assertEquals(await untilUploaded(site, { leader: site.leader!, index, limitMs }), null);
}

async function bucketStatusOf(operator: Operator) {
  const { nodes, leaderId } = await operator.curl(operator.site.leader!)
    .request<ClusterStatusAnswer>("GET", "/cluster/status");
  return nodes.find(({ id }) => id === leaderId)!.host!.bucket!;
}

function checkIdleHour(founders: number): Promise<void> {
  return withBucket(async ({ world, bucket }) => {
    // The write is in the next scheduled backup, after which the store needs none.
    await world.sleep(1.2 * HOUR_MS);
    const before = { ...bucket.requests };
    await world.sleep(HOUR_MS + 10_000);
    // One listing takes a request for the backups, and one for the log.
    assertEquals(bucket.requests, { ...before, list: before.list + 2 * founders });
  }, { founders, flags: SLOW_TIMING });
}

Deno.test(
  "an idle node uploads nothing, and lists the bucket once an hour",
  heavy,
  () => checkIdleHour(1),
);

Deno.test(
  "[system] an idle cluster uploads nothing, and each member lists the bucket once an hour",
  needs(BEFORE_RELEASE),
  () => checkIdleHour(3),
);

Deno.test(
  "a hung bucket holds back neither writes nor compaction, and gets a backup once the log is gone",
  heavy,
  () =>
    withBucket(async (site, operator) => {
      const { world, bucket } = site;
      const before = bucket.names;
      const startMs = world.nowMs;
      const first = await write(operator);
      bucket.faults.add({ kind: "hung" });
      let last = first;
      while (world.nowMs < startMs + 20_000) {
        last = await write(operator, "x".repeat(2_000));
        await world.sleep(200);
      }
      for (const { run } of site.members) assert(run!.status!.snapshotIndex > (first + last) / 2);
      const { behindMs = 0, failure } = await bucketStatusOf(operator);
      assert(behindMs >= 19_000 && behindMs <= 27_000, `${behindMs} ms behind`);
      assert(failure?.includes("has not responded"), failure);
      assertEquals(bucket.names, before);

      bucket.faults.clear();
      await assertUploaded(site, last, UPLOAD_RESUMES_MS_MAX);
      const added = bucket.names.filter((name) => !before.includes(name));
      assert(added.some((name) => name.includes(".backup.")), `${added}`);
    }, { snapshotLogBytes: 4_000 }),
);

Deno.test(
  "[system] an outage of a day costs few requests, shows as the lag, and then ends by itself",
  needs(BEFORE_RELEASE),
  () =>
    withBucket(async (site, operator) => {
      const { world, bucket } = site;
      const countRequests = () => Object.values(bucket.requests).reduce((sum, each) => sum + each);
      const before = countRequests();
      bucket.faults.add({ kind: "failing" });
      let last = 0;
      for (let hours = 0; hours < 24; hours++) {
        last = await write(operator);
        await world.sleep(HOUR_MS);
      }
      // The log is retried twice a minute, and the backup once.
      assert(countRequests() - before <= 24 * 60 * 3 + 20, `${countRequests() - before} requests`);
      const { behindMs = 0 } = await bucketStatusOf(operator);
      assert(Math.abs(behindMs - 24 * HOUR_MS) < 10_000, `${behindMs} ms behind`);

      bucket.faults.clear();
      await assertUploaded(site, last, UPLOAD_RESUMES_MS_MAX);
      await world.sleep(UPLOAD_RESUMES_MS_MAX);
      const status = await bucketStatusOf(operator);
      assertEquals([status.behindMs, status.failure], [0, undefined]);
    }, { founders: 1, flags: SLOW_TIMING }),
);

Deno.test(
  "a clean stop uploads the last write, in whichever order the members stop",
  heavy,
  async () => {
    for (const order of ["leader first", "leader last", "all at once"]) {
      await withBucket(async (site, operator) => {
        const leader = site.leader!;
        const { storeId } = leader.run!.node!.service;
        const index = await write(operator);
        const others = [...site.members].filter((member) => member !== leader);
        const members = order === "leader last" ? [...others, leader] : [leader, ...others];
        if (order === "all at once") await Promise.all(members.map((member) => member.stop()));
        for (const member of members) await member.stop();
        const [listing] = await listTargets(site, []);
        assert(await newestIndexIn(listing!, storeId!) >= index, order);
      });
    }
  },
);

Deno.test(
  "a hung bucket delays a stop only briefly",
  heavy,
  () =>
    withBucket(async (site, operator) => {
      site.bucket.faults.add({ kind: "hung" });
      await write(operator);
      const startMs = site.world.nowMs;
      await site.leader!.stop();
      assert(site.world.nowMs - startMs < 8_000, `${site.world.nowMs - startMs} ms`);
    }),
);

Deno.test(
  "uploads whose responses are lost are repeated under other names",
  heavy,
  () =>
    withBucket(async (site, operator) => {
      const { world, bucket } = site;
      const fault = { kind: "forgetful" } as const;
      bucket.onRequest = (kind) =>
        kind === "put" ? bucket.faults.add(fault) : bucket.faults.delete(fault);
      const before = bucket.requests.put;
      const index = await write(operator);
      // The checker of I101 sees each object.
      await world.until(() => bucket.requests.put > before + 10);
      bucket.onRequest = () => {};
      bucket.faults.clear();
      await assertUploaded(site, index, UPLOAD_RESUMES_MS_MAX);
    }, { founders: 1, bucketIntervalMs: 5_000 }),
);

Deno.test(
  "the hourly listing finds a gap in the log, and the leader uploads it again",
  heavy,
  () =>
    withBucket(async (site, operator) => {
      const { bucket, targets, world } = site;
      await assertUploaded(site, await write(operator), UPLOAD_RESUMES_MS_MAX);
      const pieces = bucket.names.filter((name) => name.startsWith("log/"));
      const index = await write(operator);
      await assertUploaded(site, index, UPLOAD_RESUMES_MS_MAX);
      targets.isSuspended = true;
      for (const name of pieces) bucket.delete(name);
      assertEquals(
        await untilUploaded(site, { leader: site.leader!, index, limitMs: 0 }),
        "the bucket",
      );
      await world.sleep(HOUR_MS);
      await assertUploaded(site, index, UPLOAD_RESUMES_MS_MAX);
    }, { founders: 1, flags: SLOW_TIMING, bucketIntervalMs: 720 * HOUR_MS }),
);

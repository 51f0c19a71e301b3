// Checks that the log reaches the targets in time.
//
// I104: A working target has each acknowledged write after five seconds and the upload. After a
// fault, the status of the leader shows when it works again.
//
// A violation:
// 1. The bucket fails for a while, and works again.
// 2. A client writes.
// 3. The leader does not try again, so the bucket lacks the write.
//
// Exceptions:
// - It is checked only after a fault phase, and only if the leader stays.

import type { ClusterStatusAnswer } from "@raftkv/core/api";
import { newestIndexIn } from "../checks/targets.ts";
import { Failure } from "../clients/store_client.ts";
import type { Machine } from "../site/machine.ts";
import { listTargets, nameOfTarget } from "../site/targets.ts";
import type { VirtualCluster } from "../site/virtual_cluster.ts";
import { type ProcedureRun, resultOrFailure } from "./operator.ts";

/** The time between two uploads of the log, and a second for the upload. */
const UPLOAD_MS_MAX = 6_000;

/** The time in which a leader finds that a target works again: a request that hangs, and a pause. */
export const UPLOAD_RESUMES_MS_MAX = 65_000;

/**
 * Checks that the leader reports its targets as current soon after the faults, and that they then get a
 * write within `UPLOAD_MS_MAX` (I104).
 */
export async function checkLogFollows(job: ProcedureRun): Promise<void> {
  const { site, site: { world, plan, bucket }, operator } = job;
  if (!plan.hasBackups && !plan.hasBucket) return;
  await job.until("a leader", () => site.leader !== undefined && !bucket.isDisturbed);
  const [leader, term] = [site.leader!, site.store.term];
  const hasStayed = () => site.leader === leader && site.store.term === term;
  job.waitsFor = `the report of ${leader.name} that its targets are current`;
  while (hasStayed() && !await reportsCurrentTargets(job, leader)) await job.pause(500, 1_000);
  if (!hasStayed()) return;
  const index = leader.run!.status!.lastIndex + 1;
  await job.retry("a write", () => site.application.probe(operator.curl(leader), leader));
  const lacking = await untilUploaded(site, { leader, index, limitMs: UPLOAD_MS_MAX });
  if (lacking === null) world.hit("a target has a write within seconds");
  else if (hasStayed()) world.fail("follows", `${lacking} lacks entry ${index}`);
}

async function reportsCurrentTargets(
  { site: { plan }, operator }: ProcedureRun,
  leader: Machine,
): Promise<boolean> {
  const status = await resultOrFailure(
    operator.curl(leader).request<ClusterStatusAnswer>("GET", "/cluster/status"),
  );
  if (status instanceof Failure) return false;
  const { backups, bucket } = status.nodes.find(({ id }) => id === leader.nodeId)?.host ?? {};
  return [...plan.hasBackups ? [backups] : [], ...plan.hasBucket ? [bucket] : []].every((target) =>
    target?.failure === undefined && (target?.behindMs ?? Infinity) < UPLOAD_MS_MAX
  );
}

/** Waits until all targets of a leader have an entry. Returns one that lacks it at the limit, or null. */
export async function untilUploaded(
  site: VirtualCluster,
  { leader, index, limitMs }: {
    readonly leader: Machine;
    readonly index: number;
    readonly limitMs: number;
  },
): Promise<string | null> {
  const { world } = site;
  const storeId = leader.run?.node?.service.storeId ?? "";
  for (const endMs = world.nowMs + limitMs;; await world.sleep(UPLOAD_POLL_MS)) {
    let lacking: string | null = null;
    for (const listing of await listTargets(site, [leader])) {
      if (await newestIndexIn(listing, storeId) < index) lacking = nameOfTarget(listing);
    }
    if (lacking === null || world.nowMs >= endMs) return lacking;
  }
}

const UPLOAD_POLL_MS = 250;

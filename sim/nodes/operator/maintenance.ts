// The procedures of maintenance: restarts, transfers, backups and a full store.
//
// I54: A full store takes writes again after a deletion. A member whose quota is below the store's
// size stays a learner, and its quota stops no write.
//
// I60: A saved backup holds every write that was acknowledged before the command began.
//
// A violation:
// 1. A write is acknowledged at revision 40.
// 2. The operator saves a backup through a follower that lags.
// 3. The backup has revision 38, which breaks I60.
//
// Exceptions:
// - A leadership transfer or a requested snapshot may fail, since faults go on meanwhile.
// - The operator interrupts a download after five seconds, and repeats it.

import { loadBackupFrom } from "@raftkv/cli";
import { Failure, noResponseFailure } from "../clients/store_client.ts";
import { stopAndDisableNode, troubleshootUntilVoter, wipeAndRestart } from "./repair.ts";
import { type Backup, type Procedure, type ProcedureRun, resultOrFailure } from "./operator.ts";

/**
 * The operator's routine procedures: a rolling restart, a leadership transfer, a backup, and
 * filling and clearing the store.
 */
export const MAINTENANCE_PROCEDURES: readonly Procedure[] = [
  {
    name: "rolling-restart",
    what: "each member takes a snapshot and restarts",
    share: 0.6,
    async run(job) {
      const { site, operator, prng } = job;
      for (const member of prng.shuffled(site.members)) {
        if (prng.chance(0.7)) {
          await resultOrFailure(operator.curl(member).request("POST", "/v1/snapshot"));
        }
        await site.untilReleased();
        if (job.take("restart", [member]) === undefined) continue;
        await stopAndDisableNode(job, member);
        await job.pause(10, 1_500);
        member.start();
        await job.ready(member);
        job.machines.delete(member);
      }
      site.world.hit("a rolling restart ends");
    },
  },
  {
    name: "move-leader",
    what: "the leadership is transferred",
    share: 0.4,
    async run({ site, operator, prng }) {
      const { nodeId } = prng.pick([...site.members])!;
      await operator.command((kv) => kv.moveLeader(nodeId ?? undefined));
    },
  },
  {
    name: "backup",
    what: "a backup is saved",
    share: 0.4,
    run: async (job) => void await downloadAndCheckBackup(job),
  },
  {
    name: "quota",
    what: "the store fills up; a member may come back with too little memory",
    share: 0.15,
    async run(job) {
      const { operator, site, prng } = job;
      if (operator.hasFilledStore) return;
      operator.hasFilledStore = true;
      if (prng.chance(0.5)) await rejoinWithSmallQuota(job);
      await fillStore(job, Infinity);
      await job.pause(100, 3_000);
      await deleteFillerKeys(job);
      await job.retry(
        "a large write after the deletion",
        () => operator.command((kv) => kv.put("large", FILLER_VALUE)),
      );
      site.world.hit("a full store takes writes again");
    },
  },
];

/**
 * Downloads a backup as the operator, and checks that it has every write that was acknowledged
 * before.
 */
export async function downloadAndCheckBackup(job: ProcedureRun): Promise<Backup> {
  const { operator, site } = job;
  const least = operator.acknowledgedRevision();
  const backup = await inspectBackup(await downloadBackup(job, "linearizable"));
  if (backup.revision < least) {
    site.world.fail(
      "backup",
      `A backup has revision ${backup.revision}, after ${least} was acknowledged`,
    );
  }
  operator.backups.push(backup);
  return backup;
}

/**
 * Loads a backup with all the checks that a restore makes, and returns its revision and stale flag.
 */
export async function inspectBackup(bytes: Uint8Array): Promise<Backup> {
  const { summary: { header } } = await loadBackupFrom(ReadableStream.from([bytes]), "backup");
  return { bytes, revision: header.revision, isStale: header.isStale === true };
}

/** Repeats `raftkv snapshot save` until it has a whole file. */
export function downloadBackup(
  job: ProcedureRun,
  consistency: "linearizable" | "stale",
): Promise<Uint8Array> {
  job.waitsFor = `a ${consistency} backup`;
  return job.retry(job.waitsFor, () =>
    job.operator.command(async (kv) => {
      const file = new Response(await kv.backup({ consistency }));
      return await file.bytes().catch((error) => noResponseFailure(`Download failed: ${error}`));
    }));
}

const FILLER_PREFIX = "ballast/";
const FILLER_VALUE = "x".repeat(100_000);
const SMALL_QUOTA_BYTES = 1_048_576;

/** Deletes the filler keys with which the `quota` procedure has filled the store, to free space. */
export async function deleteFillerKeys(job: ProcedureRun): Promise<void> {
  const remove = () => job.operator.command((kv) => kv.deletePrefix(FILLER_PREFIX));
  await job.retry("the deletion of the ballast", remove);
}

/**
 * Writes large filler values until the store refuses one, or holds more than `sizeBytes` of them.
 */
async function fillStore(job: ProcedureRun, sizeBytes: number): Promise<void> {
  for (let count = 0; count * FILLER_VALUE.length <= sizeBytes; count++) {
    if (!await maybePutWithinQuota(job, { key: FILLER_PREFIX + count, value: FILLER_VALUE })) {
      return;
    }
  }
}

/**
 * Retries a write until it succeeds or fails with `quota_exceeded`. Returns whether it succeeded.
 */
function maybePutWithinQuota(
  job: ProcedureRun,
  { key, value }: { readonly key: string; readonly value: string | number },
): Promise<boolean> {
  return job.retry(`a write of ${key}`, async () => {
    const result = await job.operator.command((kv) => kv.put(key, value));
    if (!(result instanceof Failure)) return true;
    return result.code === "quota_exceeded" ? false : result;
  });
}

async function quotaOfCluster(job: ProcedureRun): Promise<number> {
  const { memory } = await job.retry("the status", () => job.operator.command((kv) => kv.status()));
  return memory?.quotaBytes ?? 0;
}

/**
 * Restarts a member empty, with a quota below the store's size, and later gives it the usual quota.
 */
async function rejoinWithSmallQuota(job: ProcedureRun): Promise<void> {
  const { site } = job;
  await fillStore(job, SMALL_QUOTA_BYTES);
  await site.untilReleased();
  const machine = job.take("lose");
  if (machine === undefined) return;
  await wipeAndRestart(job, machine, { "quota-bytes": `${SMALL_QUOTA_BYTES}` });
  await troubleshootUntilVoter(job, machine, () => /quota/.test(machine.run?.waitsFor ?? ""));
  const hasRoom = await maybePutWithinQuota(job, { key: "small", value: 1 });
  // An import may have filled the store up to the usual quota meanwhile.
  const isCounted = !hasRoom && await quotaOfCluster(job) <= SMALL_QUOTA_BYTES;
  if (site.store.configurations.isSettledVoter(machine.nodeId) || isCounted) {
    site.world.fail(
      "quota",
      `${machine.name} has too little memory, and it votes or its quota counts`,
    );
  }
  site.world.hit("a small host stays a learner");
  await site.untilReleased();
  await stopAndDisableNode(job, machine);
  const { "quota-bytes": _small, ...flags } = machine.flags;
  machine.flags = flags;
  machine.start();
  await troubleshootUntilVoter(job, machine);
  job.machines.delete(machine);
}

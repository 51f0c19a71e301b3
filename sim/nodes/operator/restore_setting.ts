// Follows "Restore" in docs/backup.md: the operator sets `--restore` on all members, and restarts them.
// The value names the latest state, a moment that `snapshot list` shows, or a file. The members have
// their old data directories or empty ones, and a list in `--cluster` or in `--join`. They may crash
// meanwhile. The setting stays in place afterwards, unless the run has no target.
//
// I71: A restore gives the state that the operator has asked for. The latest state is the newest that the
// target of any member has, and lacks no write that an old data directory holds.
//
// A violation:
// 1. The directory of A has the log up to entry 90, and that of B only a backup at entry 60.
// 2. All members get `--restore` with the name of the store.
// 3. B restores, and the new store lacks the entries after 60.
//
// Exceptions:
// - If the members refuse the latest state for the writes of a survivor, the operator adds a moment.
// - If they fail at a backup that the run has corrupted, the operator restores a saved file instead.

import { readHistories, spansOf, storeNamesIn } from "@raftkv/server/backup-files";
import { checkStateOfMoment, newestIndexIn } from "../checks/targets.ts";
import { RestoreChecker } from "../checks/restores.ts";
import type { AppliedState } from "../site/applied_states.ts";
import type { Flags, Machine } from "../site/machine.ts";
import { listTargets } from "../site/targets.ts";
import { downloadAndCheckBackup } from "./maintenance.ts";
import type { Backup, ProcedureRun } from "./operator.ts";
import { stopAndDisableNode } from "./repair.ts";

const FILE_DIRECTORY = "/srv/restore";

/** A moment after all writes, by which the operator gives up those that no target has. */
const FAR_MOMENT_MS = Date.parse("2100-01-01T00:00:00Z");

/** What the operator has noted before a store is lost. */
interface KnownStore {
  readonly storeId: string;
  /** A backup that the operator has saved. */
  readonly saved: Backup;
  /** A revision that was acknowledged, and is in the log of a majority. */
  readonly revision: number;
}

/** The state that the operator asks for. */
type RestoreChoice =
  | { readonly kind: "file" | "latest" }
  | { readonly kind: "moment"; readonly momentMs: number };

/** Notes the id of the store, saves a backup unless there is one, and makes a last write. */
export async function noteStore(job: ProcedureRun): Promise<KnownStore> {
  const { site, operator, prng } = job;
  const saved = prng.pick(operator.backups) ?? await downloadAndCheckBackup(job);
  const { storeId } = await job.members();
  const { revision } = site.store;
  await job.retry("a write", () => {
    const machine = prng.pick([...site.members])!;
    return site.application.probe(operator.curl(machine), machine);
  });
  return { storeId: storeId!, saved, revision };
}

/**
 * Restores a store on all members, and resolves with its state once they serve. They get the setting
 * one after another, so the old store may serve while the first ones wait.
 */
export async function restoreBySetting(
  job: ProcedureRun,
  known: KnownStore,
): Promise<AppliedState> {
  const { site, operator, prng } = job;
  const checker = new RestoreChecker(site, known.storeId);
  const losesAll = prng.chance(0.3);
  const lists = drawMemberLists(job);
  let choice = await drawChoice(job, known);
  let newestIndex = 0;
  let hasEmptied = false;
  operator.inRepair.clear();
  for (const machine of prng.shuffled(site.members)) {
    if (prng.chance(0.7)) await stopAndDisableNode(job, machine);
    machine.kill();
    if (losesAll || prng.chance(0.1)) machine.wipe(0);
    hasEmptied ||= machine.nodeId === null;
    checker.admit(machine);
    machine.expectedErrors = ["ConfigError", "BackupDamagedError"];
    machine.flags = { ...lists.get(machine), restore: valueOf(job, { known, choice }) };
    for (const listing of await listTargets(site, [machine])) {
      newestIndex = Math.max(newestIndex, await newestIndexIn(listing, known.storeId));
    }
    machine.start();
    if (prng.chance(0.5)) crashDuringRestore(job, machine);
    await job.pause(1, 1_500);
  }
  for (;;) {
    const failed = () => site.members.values().find(({ hasFailed }) => hasFailed);
    const haveStarted = () => site.members.values().every(({ run }) => !!run?.node);
    await job.until("the restore", () => failed() !== undefined || haveStarted());
    if (failed() === undefined) break;
    choice = await correctChoice(job, { known, choice, failed: failed()! });
  }
  for (const machine of site.members) {
    await job.ready(machine);
    machine.expectedErrors = [];
  }
  checker.end();
  const state = checker.state!;
  checkChoice(job, { choice, state, newestIndex, least: hasEmptied ? 0 : known.revision, known });
  leaveSettingInPlace(job);
  return state;
}

/** Returns the settings by which each member lists all of them. */
function drawMemberLists({ site, prng }: ProcedureRun): ReadonlyMap<Machine, Flags> {
  const { list, members, world } = site;
  const cluster = list.map(({ id, url }) => `${id}=${url}`).join();
  const join = list.map(({ url }) => url).join();
  const joins = members.size > 1 && prng.chance(0.4);
  if (joins) world.hit("members with only --join restore");
  return new Map(
    Array.from(
      members,
      (machine, at) => [machine, joins ? { join } : { id: list[at]!.id, cluster }],
    ),
  );
}

async function drawChoice({ site, prng }: ProcedureRun, known: KnownStore): Promise<RestoreChoice> {
  const listings = await listTargets(site, site.members);
  const histories = await Array.fromAsync(listings, (each) => readHistories(each, known.storeId));
  const span = prng.pick(histories.flat().flatMap(spansOf));
  if (span === undefined || prng.chance(0.15)) return { kind: "file" };
  if (listings.some((listing) => storeNamesIn(listing).length > 1)) {
    site.world.hit("a backup is chosen among several stores");
  }
  if (prng.chance(0.6)) return { kind: "latest" };
  return { kind: "moment", momentMs: Math.round(prng.between(span.fromMs, span.toMs)) };
}

/** Returns the value of `--restore`. For a file, it copies that to one of the members. */
function valueOf(
  { site }: ProcedureRun,
  { known, choice }: { readonly known: KnownStore; readonly choice: RestoreChoice },
): string {
  const { storeId, saved: { bytes } } = known;
  if (choice.kind === "moment") return `${storeId}@${new Date(choice.momentMs).toISOString()}`;
  if (choice.kind === "latest") return storeId;
  [...site.members].at(-1)!.drive.files.writeFile(FILE_DIRECTORY, { name: "saved.backup", bytes });
  return `${FILE_DIRECTORY}/saved.backup`;
}

/** Kills a starting node, or cuts its power, at one of its next disk operations. */
function crashDuringRestore({ site, prng }: ProcedureRun, machine: Machine): void {
  const { run, drive } = machine;
  let count = Math.floor(prng.between(0, 30));
  drive.onChange = () => {
    if (count-- !== 0) return;
    site.world.queue.after(0, () => {
      if (machine.run !== run || run!.node !== null) return;
      site.world.hit("a node crashes during a restore");
      if (prng.chance(0.5)) machine.kill();
      else machine.cutPower();
      site.world.spawn(() => site.startAfter(machine, prng.logUniform(10, 3_000)));
    });
  };
}

/** Reads why a member has exited, and restarts all members with a value that avoids the reason. */
async function correctChoice(
  job: ProcedureRun,
  { known, choice, failed }: {
    readonly known: KnownStore;
    readonly choice: RestoreChoice;
    readonly failed: Machine;
  },
): Promise<RestoreChoice> {
  const { site, site: { world, members } } = job;
  const reason = String(failed.lastError);
  const hasSurvivor = choice.kind === "latest" && reason.includes("may have later writes than");
  // The old store may have rotated its backups since the operator has listed them.
  const isGone = choice.kind === "moment" && reason.includes("is not kept as of") &&
    !await isListed(job, { known, momentMs: choice.momentMs });
  const isCorrupt = members.values().some(({ backups }) => backups.isCorrupted(reason));
  if (site.restore!.state !== null || !(hasSurvivor || isGone || isCorrupt)) {
    world.fail("choice", `${failed.name} does not restore: ${reason}`);
  }
  if (hasSurvivor) world.hit("a restore stops for the writes of a survivor");
  const next: RestoreChoice = hasSurvivor
    ? { kind: "moment", momentMs: FAR_MOMENT_MS }
    : { kind: "file" };
  for (const machine of members) await stopAndDisableNode(job, machine);
  for (const machine of members) {
    machine.flags = { ...machine.flags, restore: valueOf(job, { known, choice: next }) };
    machine.start();
  }
  return next;
}

async function isListed(
  { site }: ProcedureRun,
  { known, momentMs }: { readonly known: KnownStore; readonly momentMs: number },
): Promise<boolean> {
  const listings = await listTargets(site, site.members);
  const histories = await Array.fromAsync(listings, (each) => readHistories(each, known.storeId));
  return histories.flat().flatMap(spansOf).some(({ fromMs, toMs }) =>
    fromMs <= momentMs && momentMs <= toMs
  );
}

/** @param result `least` is a revision that the old data directories had, or 0. */
function checkChoice(
  { site }: ProcedureRun,
  { choice, state, newestIndex, least, known }: {
    readonly choice: RestoreChoice;
    readonly state: AppliedState;
    readonly newestIndex: number;
    readonly least: number;
    readonly known: KnownStore;
  },
): void {
  const { world, states } = site;
  const what = `The restore of revision ${state.revision}`;
  if (choice.kind === "file") {
    if (state.revision === known.saved.revision) {
      return world.hit("a file is restored by the setting");
    }
    return world.fail("choice", `${what} is not that of the file, ${known.saved.revision}`);
  }
  if (choice.kind === "moment" && choice.momentMs !== FAR_MOMENT_MS) {
    checkStateOfMoment(site, { state, momentMs: choice.momentMs, what, rule: "choice" });
    return world.hit("a moment is restored");
  }
  const uploaded = states.of(known.storeId).findLast(({ index }) => index <= newestIndex);
  const wanted = Math.max(uploaded?.revision ?? 0, choice.kind === "latest" ? least : 0);
  if (state.revision >= wanted) return world.hit("the latest state is restored");
  world.fail("choice", `${what} is older than ${wanted}, which a target or a member had`);
}

/** Gives the setting to all hosts, also to later ones. Without a target, the manual says to remove it. */
function leaveSettingInPlace({ site }: ProcedureRun): void {
  for (const machine of site.members) {
    const { restore, ...flags } = machine.flags;
    machine.flags = flags;
    if (site.plan.hasBackups || site.plan.hasBucket) {
      site.flags = { ...site.flags, restore: restore! };
    }
  }
}

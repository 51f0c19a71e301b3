// Corrupts the data directory of a member, and follows "Damage" in the manual.
//
// I59, I61: The member repairs itself from its peers, or exits with an error that names the
// corruption. The operator then replaces it.
//
// A violation:
// 1. A bit flips in the snapshot of a member that is off.
// 2. The member starts, and waits for a snapshot from its peers.
// 3. It neither gets one nor exits, so the procedure never ends.
//
// Exceptions:
// - The run accepts an exit in place of a repair, since some corruption cannot be repaired. It
//   requires the repair only if snapshots alone are corrupt and the node knows its peers.

import { StoredFiles } from "@raftkv/sim";
import { DATA_DIRECTORY, type Machine } from "../site/machine.ts";
import type { Prng } from "../world/prng.ts";
import type { Procedure, ProcedureRun } from "./operator.ts";
import {
  allowLossOfVote,
  stopAndDisableNode,
  troubleshootUntilVoter,
  wipeAndRestart,
} from "./repair.ts";

/**
 * The procedure that corrupts the files of a stopped member while other faults go on, and then
 * waits for its repair or replaces it.
 */
export const CORRUPT_DISK_PROCEDURE: Procedure = {
  name: "damaged-disk",
  what: "a member's log, snapshots or records are damaged while it is off",
  share: 0.35,
  async run(job) {
    const machine = job.take("lose");
    if (!machine?.past.ledger) return;
    machine.cutPower();
    machine.isDamaged = true;
    const harm = job.prng.pick(CORRUPTIONS)!;
    const names = harm(machine, job.prng);
    machine.past.ledger.wasDamaged ||= names.length > 0;
    job.note(`${machine.name}: ${harm.name} in ${names}`);
    const isRepairable = (harm === damageSnapshots && canFindPeersWithoutLog(machine)) ||
      names.length === 0;
    if (!isRepairable) machine.expectedErrors = ["CorruptLogError", "LostLogError"];
    // With `--restore` still set, a node that cannot use its files moves them aside, and rejoins.
    const { restore } = { ...job.site.flags, ...machine.flags };
    if (!isRepairable && restore !== undefined) allowLossOfVote(job, machine);
    if (names.includes("incarnation")) {
      // Its peers identify it by that file, so they must now take it for another directory.
      allowLossOfVote(job, machine);
      machine.isStray = true;
    }
    await startAndAwaitRepairOrReplace(job, machine);
  },
};

/**
 * The procedure that corrupts the leader's snapshot just before a member needs it. It requires an
 * idle store, because further writes would soon replace the snapshot.
 */
export const CORRUPT_SNAPSHOT_PROCEDURE: Procedure = {
  name: "rotten-snapshot",
  what: "at the end, the snapshot of the running leader is damaged, and a member needs it",
  share: 0.08,
  async run(job) {
    const { site, operator, prng } = job;
    await job.until("a leader", () => site.leader !== undefined);
    const leader = site.leader!;
    const machine = job.take("lose", [...site.members].filter((each) => each !== leader));
    if (machine === undefined) return;
    await stopAndDisableNode(job, machine);
    // After these snapshots, the leader's log no longer reaches back to the stopped member's.
    for (let count = 0; count < 3; count++) {
      const value = "x".repeat(site.plan.snapshotLogBytes);
      await job.retry("a write", () => operator.command((kv) => kv.put("filler", value)));
      await job.retry("a snapshot", () => operator.curl(leader).request("POST", "/v1/snapshot"));
    }
    leader.past.ledger!.wasDamaged = true;
    rewriteDataFile(
      leader,
      dataFileNames(leader, ".bin").at(-1)!,
      (bytes) => flipRandomBit(bytes, prng),
    );
    machine.expectedReports = ["Check the disk of its sender"];
    machine.start();
    await job.ready(machine);
    if (machine.run?.installs) site.world.hit("a leader replaces its damaged snapshot");
  },
};

/**
 * The ways to corrupt a data directory. Each function returns the names of the files that it has
 * changed or removed.
 */
const CORRUPTIONS = [
  flipBits,
  flipBits,
  blankSector,
  damageSnapshots,
  damageSnapshots,
  damageMetadataFile,
  loseFile,
];

const SECTOR_BYTES = 512;

/**
 * Whether a node can find other members without its log. A node that bootstrapped the cluster alone
 * cannot, because its settings name no other member.
 */
function canFindPeersWithoutLog(machine: Machine): boolean {
  return machine.flags["cluster"]?.includes(",") || dataFileNames(machine, "joining").length > 0;
}

/**
 * Starts a member with a corrupt data directory, and waits for its repair. The operator replaces it
 * if it exits with an error after which the service manager does not restart it.
 */
async function startAndAwaitRepairOrReplace(job: ProcedureRun, machine: Machine): Promise<void> {
  machine.start();
  const isWhole = () => !!machine.run?.status?.leaderId && !machine.run.lacksData;
  await job.until(`the repair of ${machine.name}`, () => machine.hasFailed || isWhole());
  if (machine.hasFailed) {
    await wipeAndRestart(job, machine);
    await troubleshootUntilVoter(job, machine);
    job.site.world.hit("a damaged member is replaced");
  } else await job.ready(machine);
  machine.isDamaged = false;
  machine.expectedErrors = [];
}

/**
 * Flips bits in a machine's log and snapshots. It spares the last batch of the log, where
 * corruption looks like a torn write (storage/FORMAT.md).
 */
function flipBits({ drive, past }: Machine, prng: Prng): string[] {
  const files = new StoredFiles(drive.files, DATA_DIRECTORY);
  const flip = () => files.flipBit(prng.random, past.ledger!.provenBytes);
  return Array.from({ length: prng.pick([1, 1, 4])! }, flip).flatMap((place) => place?.name ?? []);
}

function blankSector(machine: Machine, prng: Prng): string[] {
  const name = prng.pick(dataFileNames(machine, ".log"))!;
  const sectors = Math.floor((machine.past.ledger!.provenBytes.get(name) ?? 0) / SECTOR_BYTES);
  if (sectors === 0) return [];
  const start = Math.floor(prng.between(0, sectors)) * SECTOR_BYTES;
  rewriteDataFile(machine, name, (bytes) => bytes.fill(0, start, start + SECTOR_BYTES));
  return [name];
}

function damageSnapshots(machine: Machine, prng: Prng): string[] {
  const names = dataFileNames(machine, ".bin");
  for (const name of names) {
    rewriteDataFile(machine, name, (bytes) => truncatedOrFlipped(bytes, prng));
  }
  return names;
}

function damageMetadataFile(machine: Machine, prng: Prng): string[] {
  const name = prng.pick(dataFileNames(machine, "").filter((each) => !/\.(log|bin)$/.test(each)))!;
  rewriteDataFile(machine, name, (bytes) => truncatedOrFlipped(bytes, prng));
  return [name];
}

function loseFile(machine: Machine, prng: Prng): string[] {
  const name = prng.pick(dataFileNames(machine, ""))!;
  machine.drive.files.removeFile(DATA_DIRECTORY, name);
  return [name];
}

/** Cuts the bytes short, or flips one bit. */
function truncatedOrFlipped(bytes: Uint8Array, prng: Prng): Uint8Array {
  return prng.chance(0.3)
    ? bytes.subarray(0, prng.between(0, bytes.length))
    : flipRandomBit(bytes, prng);
}

function flipRandomBit(bytes: Uint8Array, prng: Prng): Uint8Array {
  const at = Math.floor(prng.between(0, bytes.length));
  bytes[at]! ^= 1 << Math.floor(prng.between(0, 8));
  return bytes;
}

function dataFileNames({ drive }: Machine, suffix: string): string[] {
  return drive.files.fileNames(DATA_DIRECTORY).filter((name) =>
    name.endsWith(suffix) && !name.startsWith("audit")
  );
}

function rewriteDataFile(
  { drive: { files } }: Machine,
  name: string,
  change: (bytes: Uint8Array) => Uint8Array,
): void {
  files.writeFile(DATA_DIRECTORY, { name, bytes: change(files.readFile(DATA_DIRECTORY, name)) });
}

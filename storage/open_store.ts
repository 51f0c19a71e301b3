// Recovery: how a node opens its data directory after a stop, a crash or disk corruption.
//
// A crash leaves a torn write at the end of the log, which the node never acknowledged and may
// drop. A bad sector looks much the same, but may hold a committed entry or a vote. Truncating the
// log there could delete the last copy of an entry, and if two nodes of three did so, they could
// not elect a leader that sends them the rest. Refusing to start would turn every bad sector into
// the loss of a member.
//
// So each batch records up to where the log was synced before it. Invalid bytes before such an
// offset are corruption; other invalid bytes at the end are a torn write. A start takes these
// steps:
//
// 1. It locks the directory, and scans the segments, one at a time, and the snapshots. Of the entries
//    it keeps only the terms, the configurations and the locations.
// 2. It makes a plan by the tables in recovery/recovery_rules.ts, and loads the newest usable
//    snapshot. If the state machine refuses that one, it plans again.
// 3. It truncates a torn write, and completes an interrupted segment rotation (recovery/repair.ts).
// 4. It copies the last batch to a new file, since that batch may be readable without being durable
//    (recovery/rewrite_tail.ts).
//
// Corrupt entries stay in the log as gaps. The running node fetches them from any member by index
// and term, which identify an entry in the whole cluster (core/replica/snapshots/corruption_repairer.ts). A node without
// a usable snapshot keeps its log and its vote, and fetches a snapshot. It stays a voter, since a
// change of members might lack a majority.
//
// Invariants (rules in core/raft/RULES.md):
//
// - Log and snapshots do not change before the plan is complete, so a refused directory stays as it
//   was. After a crash during recovery, the next start makes the same decisions.
// - A node that may have forgotten its vote, or cannot tell the index and term of a lost entry,
//   does not start (`LostLogError`).
// - A node with gaps votes, but does not campaign. It commits, applies and acknowledges nothing
//   from the first gap on.
//
// One case is undecidable: a last batch that was synced and then corrupted looks like a torn write,
// and is truncated. And repair needs a source. If a majority has lost an entry that no running node
// holds, the cluster waits for a node that does. Two nodes of three also wait for the third if one
// has lost its snapshots, and the other is a new leader that has not applied that far.
//
// FORMAT.md describes the files, and lists each case.

import { LIMITS, type Storage, StorageFullError } from "@raftkv/core";
import type { LogPosition } from "@raftkv/core/raft";
import type { StateRestorer } from "@raftkv/core/replica";
import { denoVfs, systemRandomBytes } from "./vfs/deno_vfs.ts";
import { LostLogError, NoSpaceError, UnsupportedFormatError } from "./errors.ts";
import { HEADER_BYTES_MAX } from "./wal/file_header.ts";
import { FileStore } from "./file_store.ts";
import { readAppliedRecord, removeAppliedRecord } from "./directory/applied_record.ts";
import { INCARNATION_FILE_NAME, MISSING_LOG_REASON } from "./directory/incarnation.ts";
import { checkIdentity, type NodeIdentity } from "./identity.ts";
import {
  executeRecoveryPlan,
  initializeLog,
  type OpenedLogAndSnapshots,
  removeUnfinishedFiles,
} from "./recovery/repair.ts";
import type { UnchangedStore } from "./read_log.ts";
import { recoverDurableState } from "./recovery/durable_state.ts";
import { readStoredEntries } from "./wal/read_entries.ts";
import { ProgressMeter, type ReadProgress } from "./read_progress.ts";
import { planRecovery, type RecoveryPlan } from "./recovery/recovery_plan.ts";
import { ReservedSpace } from "./directory/reserved_space.ts";
import { parseSegmentHeader, SEGMENT_VERSION_MAX } from "./wal/segment.ts";
import { readAndScanSegments, segmentFilesIn } from "./wal/segment_files.ts";
import { type Pause, pauseFor } from "./snapshot/snapshot_throttle.ts";
import {
  findAndVerifySnapshots,
  type FoundSnapshot,
  tryLoadingIntoRestorer,
} from "./snapshot/find_snapshots.ts";
import {
  closeOnFailure,
  type Directory,
  type Lock,
  lockDirectory,
  readFirstBytes,
  type Vfs,
} from "./vfs/vfs.ts";
import { Wal } from "./wal/wal.ts";

/** Options of {@linkcode openStore}: the identity of the node, and optional settings. */
interface StoreOptions extends NodeIdentity {
  /** Size at which a log segment is closed, in bytes; `LIMITS.segmentBytesMax` by default. */
  readonly segmentBytesMax?: number;
  /**
   * Disk space to hold back, in bytes, so that deletes can be logged on a full disk; none by
   * default.
   */
  readonly reserveBytes?: number;
  /** The memory for `recovered.entries` in bytes; `LIMITS.logMemoryBytes` by default. */
  readonly logMemoryBytes?: number | undefined;
  /** The directory's lock, if the caller has it from `lockDataDirectory`. The store takes it over. */
  readonly lock?: Lock | undefined;
  /** The file system to use; the real one by default. */
  readonly vfs?: Vfs;
  /**
   * Called between two slices of a snapshot, to let other work run. It gets the milliseconds of
   * work since the last pause, or 0 if the store should not sleep. By default it sleeps a multiple
   * of that time, or yields for one turn of the event loop if it gets 0.
   */
  readonly pause?: Pause;
  /** Returns monotonic time in milliseconds; `performance.now()` by default. */
  readonly nowMs?: () => number;
  /** Returns `count` random bytes, where `count` is at most 65,536; uses `crypto` by default. */
  readonly randomBytes?: (count: number) => Uint8Array;
  /** Reports repeatedly how much of the directory has been read. */
  readonly onProgress?: (progress: ReadProgress) => void;
  /**
   * Creates a restorer, which loads a snapshot into the state machine. The store tries its
   * snapshots newest first, and opens with the first that a restorer accepts. Without this option,
   * a snapshot is accepted if its digest matches.
   */
  readonly restorer?: () => StateRestorer;
  /** Called for each snapshot that is skipped because the restorer rejected it. */
  readonly onUnloadable?: (error: Error) => void;
  /** Called after the snapshot is restored and before any file changes. Throws to refuse the log. */
  readonly check?: (log: UnchangedStore) => Promise<void>;
}

/**
 * Opens the store of a node and recovers its durable state. Creates the directory if it does not
 * exist.
 *
 * @throws {DirectoryUnusableError} if the directory cannot be made, read or written
 * @throws {DirectoryInUseError} if another process has it open
 * @throws {IdentityMismatchError} if it belongs to another node or cluster
 * @throws {UnsupportedFormatError} if a later release wrote it
 * @throws {CorruptLogError} if it is corrupt and peers cannot repair it
 * @throws {LostLogError} if it may have lost the end of its log, or its vote
 * @throws {StorageFullError} if the disk is too full to rewrite the last batch
 * @throws {RangeError} if an id is empty or longer than 255 bytes
 */
export async function openStore(path: string, options: StoreOptions): Promise<Storage> {
  checkIdentity(options);
  const directory = await (options.vfs ?? denoVfs).createDirectory(path);
  const lock = options.lock ?? await lockDirectory(directory);
  try {
    return await openStoreInLockedDirectory(directory, lock, options);
  } catch (error) {
    lock.release();
    throw error;
  }
}

/**
 * Locks a directory for a later {@linkcode openStore}. Creates it if it does not exist. The lock may
 * be released more than once.
 *
 * @throws {DirectoryUnusableError} if the directory cannot be made or written
 * @throws {DirectoryInUseError} if another process has it open
 */
export async function lockDataDirectory(path: string, vfs: Vfs): Promise<Lock> {
  const lock = await lockDirectory(await vfs.createDirectory(path));
  const held = new DisposableStack();
  held.defer(() => lock.release());
  return { release: () => held.dispose() };
}

/**
 * Reads the identity of a directory without opening the store; null if no node has used it.
 *
 * @throws {UnsupportedFormatError} if a later release wrote it
 * @throws {LostLogError} if the header of its first segment is corrupt, or its log is missing
 */
export async function readIdentity(
  path: string,
  options: { readonly vfs?: Vfs } = {},
): Promise<NodeIdentity | null> {
  const directory = await (options.vfs ?? denoVfs).openDirectory(path);
  if (directory === null) return null;
  const names = await directory.list();
  const [first] = segmentFilesIn(names);
  if (first === undefined) {
    if (!names.includes(INCARNATION_FILE_NAME)) return null;
    // Peers would accept the node under its old incarnation, although it has lost its votes.
    throw new LostLogError({ file: path, offsetBytes: null, reason: MISSING_LOG_REASON });
  }
  const { name } = first;
  const file = await directory.open(name, "read");
  try {
    const header = parseSegmentHeader(await readFirstBytes(file, HEADER_BYTES_MAX));
    if (header.kind === "header") return header.fields.identity;
    if (header.kind === "damaged") throw new LostLogError({ file: name, ...header });
    throw new UnsupportedFormatError(name, { ...header, versionMax: SEGMENT_VERSION_MAX });
  } finally {
    file.close();
  }
}

/**
 * Opens the store of a directory that the caller has locked. The store releases the lock when it is
 * closed.
 */
export async function openStoreInLockedDirectory(
  directory: Directory,
  lock: Lock,
  options: StoreOptions,
): Promise<Storage> {
  const { clusterId, nodeId, segmentBytesMax = LIMITS.segmentBytesMax } = options;
  const { pause = pauseFor, reserveBytes: sizeBytes = 0 } = options;
  const { nowMs = () => performance.now(), randomBytes = systemRandomBytes } = options;
  const identity: NodeIdentity = { clusterId, nodeId };
  // No closure in this function may refer to `recovered`. The closures share one scope, and the
  // store keeps some of them, so the recovered entries would never be garbage collected.
  const { wal, recovered, snapshots, lastApplied } = await retryWithoutReserveIfFull(
    directory,
    () => openLog(directory, { ...options, identity, segmentBytesMax }),
  );
  const reserve = await closeOnFailure(
    wal,
    () => ReservedSpace.open(directory, { sizeBytes, pause: () => pause(0), randomBytes }),
  );
  return new FileStore({
    directory,
    lock,
    identity,
    wal,
    snapshots,
    reserve,
    recovered,
    lastApplied,
    pause,
    nowMs,
  });
}

/** Runs `work`. If the disk is full, deletes the reserve file and runs `work` again. */
async function retryWithoutReserveIfFull<T>(
  directory: Directory,
  work: () => Promise<T>,
): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (!(error instanceof NoSpaceError)) throw error;
    if (await ReservedSpace.releaseIn(directory)) {
      return await retryWithoutReserveIfFull(directory, work);
    }
    throw new StorageFullError(
      `Cannot open data directory "${directory.path}": No space left on the disk`,
    );
  }
}

interface RecoveryOptions extends StoreOptions {
  readonly identity: NodeIdentity;
  readonly segmentBytesMax: number;
}

/** Makes all writes that log and snapshots need at a start. It can be repeated after a failure. */
async function openLog(directory: Directory, options: RecoveryOptions) {
  const { identity, segmentBytesMax } = options;
  const start = await recoverDirectory(directory, options);
  const wal = new Wal({ directory, identity, segmentBytesMax, ...start });
  // The snapshot replaces the log, so the next segment starts after it.
  if (start.replacesLog) await closeOnFailure(wal, () => wal.reset(start.recovered.base));
  return { ...start, wal };
}

async function recoverDirectory(
  directory: Directory,
  options: RecoveryOptions,
): Promise<OpenedLogAndSnapshots & { readonly lastApplied: LogPosition | null }> {
  const { identity, segmentBytesMax, logMemoryBytes = LIMITS.logMemoryBytes, check } = options;
  const names = await directory.list();
  const plan = await planRecoveryAndLoadSnapshot(directory, { ...options, names });
  if (plan !== null && check !== undefined) {
    const { terms, locations } = plan.log;
    await check({
      recovered: await recoverDurableState(directory, { plan, logMemoryBytes: 0 }),
      readEntries: (range) =>
        readStoredEntries({ directory, terms, locations }, range, { failsOnError: true }),
    });
  }
  await removeUnfinishedFiles(directory, names);
  // If the log is new, a record of the last applied entry belongs to a discarded log, and is
  // removed. So is a file of that name that is no valid record, since it may be large.
  const lastApplied = plan === null ? null : await readAppliedRecord(directory, identity);
  if (lastApplied === null) await removeAppliedRecord(directory);
  const opened = plan === null
    ? await initializeLog(directory, identity)
    : await executeRecoveryPlan(directory, { plan, segmentBytesMax, logMemoryBytes });
  return { ...opened, lastApplied };
}

/**
 * Plans the recovery and restores the chosen snapshot. Whenever the state machine rejects that
 * snapshot, plans again without it.
 */
async function planRecoveryAndLoadSnapshot(
  directory: Directory,
  options: RecoveryOptions & { readonly names: readonly string[] },
): Promise<RecoveryPlan | null> {
  const { names, identity, restorer, onUnloadable, onProgress = () => {} } = options;
  const meter = await ProgressMeter.over(directory, { names, onProgress });
  const segments = await readAndScanSegments(directory, { names, meter });
  const planWith = (snapshots: readonly FoundSnapshot[]) =>
    planRecovery({ segments, snapshots }, { path: directory.path, identity });
  let snapshots = await findAndVerifySnapshots(directory, { names, meter });
  let plan = planWith(snapshots);
  while (restorer !== undefined && plan?.snapshots[0] !== undefined) {
    const { last } = plan.snapshots[0].meta;
    const place = snapshots.findIndex(({ index }) => index === last.index);
    const tried = await tryLoadingIntoRestorer(directory, {
      found: snapshots[place]!,
      restorer: restorer(),
    });
    if (tried.refusal === undefined) break;
    const older = snapshots.slice(place + 1).map(({ name }) => name);
    snapshots = [
      ...snapshots.slice(0, place),
      tried,
      ...await findAndVerifySnapshots(directory, { names: older }),
    ];
    plan = planWith(snapshots);
    onUnloadable?.(new Error(`Cannot load "${tried.name}": ${tried.refusal.message}`));
  }
  return plan;
}

/**
 * Creates the data directory for a member of a new cluster that starts from an existing state, such
 * as a backup.
 *
 * @module
 */

import { invariant, StorageFullError } from "@raftkv/core";
import type { Entry, HardState, LogPosition, SnapshotMeta, SnapshotPoint } from "@raftkv/core/raft";
import { denoVfs } from "../vfs/deno_vfs.ts";
import { AppliedRecordWriter } from "../directory/applied_record.ts";
import { DirectoryUnusableError, NoSpaceError } from "../errors.ts";
import { checkIdentity, type NodeIdentity } from "../identity.ts";
import { FrameWriter } from "../wal/frame.ts";
import { addBatchCommitRecord, addEntries } from "../wal/record.ts";
import { type ActiveSegment, createSegment } from "../wal/segment_files.ts";
import { SnapshotWriter } from "../snapshot/snapshot_writer.ts";
import { NO_PREVIOUS_SEGMENT_END, segmentName } from "../wal/segment.ts";
import { SAVING_SNAPSHOT_NAME, snapshotName } from "../snapshot/snapshot_header.ts";
import { type Directory, LOCK_FILE_NAME, lockDirectory, type Vfs } from "../vfs/vfs.ts";

/** The snapshot and log with which a member of a new cluster starts. */
export interface InitialData {
  /** The cluster id and node id of the new member. */
  readonly identity: NodeIdentity;
  /** The last entry that the snapshot covers, and the members of the new cluster. */
  readonly point: SnapshotPoint;
  /** Contiguous log entries that follow the snapshot; may be empty. */
  readonly entries: readonly Entry[];
  /** Sequence number of the first log segment; must be greater than any already in the directory. */
  readonly sequence: number;
  /** The state machine version of the snapshot and the entries; the first version by default. */
  readonly stateVersion?: number;
  /** The encoded state of the snapshot, in slices. */
  readonly slices: Iterable<Uint8Array> | AsyncIterable<Uint8Array>;
}

/**
 * Creates a directory with a snapshot and an empty log after it. Equal arguments give equal bytes.
 *
 * @throws {DirectoryUnusableError} if it cannot be made or written, or anything is in it
 * @throws {DirectoryInUseError} if another process has it open
 * @throws {StorageFullError} if the disk is full
 */
export async function createDataDirectory(
  path: string,
  { vfs = denoVfs, ...initial }: Omit<InitialData, "sequence" | "entries"> & {
    readonly vfs?: Vfs;
  },
): Promise<SnapshotMeta> {
  checkIdentity(initial.identity);
  const directory = await vfs.createDirectory(path);
  const lock = await lockDirectory(directory);
  try {
    const [existingName] = (await directory.list()).filter((name) => name !== LOCK_FILE_NAME);
    if (existingName !== undefined) {
      throw new DirectoryUnusableError(path, `It is not empty: "${existingName}" is in it`);
    }
    return await writeNewStore(directory, initial);
  } finally {
    lock.release();
  }
}

/**
 * Writes a snapshot and an empty log after it into a locked directory.
 *
 * @param onVerified Called once the snapshot is written, before any file has its final name. It must
 *   move the files of an old store aside.
 * @throws {StorageFullError} if the disk is full
 */
export async function writeNewStore(
  directory: Directory,
  initial: Omit<InitialData, "sequence" | "entries">,
  onVerified?: () => Promise<void>,
): Promise<SnapshotMeta> {
  const meta = await writeInitialData(
    directory,
    { ...initial, entries: [], sequence: 1 },
    onVerified,
  );
  // The new cluster has no later state yet, so the member may serve this one without a leader.
  const record = new AppliedRecordWriter(directory, initial.identity);
  await record.write(meta.last).finally(() => record.close());
  return meta;
}

/**
 * Writes snapshot and log durably to an open directory. The snapshot comes first: after a crash
 * between the two, the directory is refused. A log alone would open, as that of a member that has
 * lost its state.
 *
 * @throws {StorageFullError} if the disk is full; its files are removed then
 */
export async function writeInitialData(
  directory: Directory,
  initial: InitialData,
  onVerified: () => Promise<void> = async () => {},
): Promise<SnapshotMeta> {
  const { identity, point } = initial;
  invariant(point.last.index > 0, "the initial snapshot covers at least one log entry");
  try {
    const options = { name: SAVING_SNAPSHOT_NAME, identity, point };
    const writer = await SnapshotWriter.create(directory, options);
    const meta = await writeInitialSnapshot(writer, initial.slices, onVerified);
    // No log of this cluster ever held the last entry.
    await writer.publish(meta.digest, false);
    await createLog(directory, initial);
    return meta;
  } catch (error) {
    if (!(error instanceof NoSpaceError)) throw error;
    await removeInitialData(directory, initial);
    throw new StorageFullError("Cannot create a data directory: No space left on the disk");
  }
}

async function writeInitialSnapshot(
  writer: SnapshotWriter,
  slices: InitialData["slices"],
  onVerified: () => Promise<void>,
): Promise<SnapshotMeta> {
  try {
    for await (const slice of slices) {
      writer.write(slice);
      await writer.syncIfDue();
    }
    const meta = writer.finish();
    await onVerified();
    return meta;
  } catch (error) {
    await writer.discard();
    throw error;
  }
}

async function createLog(
  directory: Directory,
  { identity, point, entries, sequence, stateVersion }: InitialData,
): Promise<void> {
  const { term } = entries.at(-1) ?? point.last;
  const hardState: HardState = { term, votedFor: null };
  const header = {
    identity,
    sequence,
    startsAnew: true,
    previous: point.last,
    previousEnd: NO_PREVIOUS_SEGMENT_END,
    stateVersion,
  };
  const segment = await createSegment(directory, { header, hardState });
  try {
    if (entries.length > 0) await appendEntries(segment, { entries, previous: point.last });
  } finally {
    segment.file.close();
  }
}

async function appendEntries(
  { file, salt, end }: ActiveSegment,
  { entries, previous }: { readonly entries: readonly Entry[]; readonly previous: LogPosition },
): Promise<void> {
  const { index, term } = entries.at(-1)!;
  const frames = new FrameWriter();
  frames.reset({ salt, checksum: end.checksum });
  addEntries(frames, { entries, previousTerm: previous.term });
  addBatchCommitRecord(frames, { durableBytes: end.offsetBytes, last: { index, term } });
  file.writeAt(end.offsetBytes, frames.bytes);
  await file.syncData();
}

/**
 * Removes the files that `writeInitialData` wrote. The log is removed first, because without its
 * snapshot it would open as that of a member that has lost its state.
 */
async function removeInitialData(
  directory: Directory,
  { point, sequence }: InitialData,
): Promise<void> {
  const names = await directory.list();
  const mine = [
    segmentName(sequence, point.last),
    snapshotName(point.last.index),
    SAVING_SNAPSHOT_NAME,
  ];
  for (const name of mine) {
    if (names.includes(name)) await directory.remove(name);
  }
  await directory.sync();
}

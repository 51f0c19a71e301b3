/**
 * Makes room for a restored store in the directory of another one. It deletes nothing: the old files get a suffix.
 * The caller holds the lock of the directory.
 *
 * A crash leaves the old store, the new one, or files of which no node opens a log with a state that
 * the store never had. A restore then begins again.
 *
 * @module
 */

import { DERIVED_CA_FILE_NAME } from "../directory/derived_ca_marker.ts";
import { INCARNATION_FILE_NAME } from "../directory/incarnation.ts";
import type { NodeIdentity } from "../identity.ts";
import { openStoreInLockedDirectory } from "../open_store.ts";
import type { UnchangedStore } from "../read_log.ts";
import type { Directory } from "../vfs/vfs.ts";
import { segmentFilesIn } from "../wal/segment_files.ts";

const SNAPSHOT_FILE_PATTERN = /^snapshot-\d+\.bin(?:\.damaged)?$/;
/** The other files of a store besides its log and those that come last. The audit log and foreign files stay. */
const MARKER_FILE_PATTERN = /^(?:joining|had-peers|fenced|reserve\.new)$/;

/**
 * Reads the log of a directory without changing any file.
 *
 * @returns The result of `read`.
 * @throws as `openStore` does
 */
export async function peekAtLog<Result>(
  directory: Directory,
  identity: NodeIdentity,
  read: (log: UnchangedStore) => Result | Promise<Result>,
): Promise<Result> {
  let result: { readonly value: Result } | undefined;
  const check = async (log: UnchangedStore) => {
    result = { value: await read(log) };
    throw new Error("The log was only to be read");
  };
  const failure = await openStoreInLockedDirectory(directory, { release() {} }, {
    ...identity,
    check,
  })
    .then((store) => store.close(), (error) => error);
  if (result === undefined) throw failure;
  return result.value;
}

/**
 * Whether the log of a directory has ever begun after a snapshot.
 *
 * @throws as `openStore` does, if it has no snapshot now
 */
export async function hasHadSnapshot(
  directory: Directory,
  identity: NodeIdentity,
): Promise<boolean> {
  return (await directory.list()).some((name) => SNAPSHOT_FILE_PATTERN.test(name)) ||
    await peekAtLog(directory, identity, ({ recovered }) => recovered.base.index > 0);
}

/** Appends a suffix to the names of a store's files, and returns whether there were any. */
export async function moveStoreAside(directory: Directory, suffix: string): Promise<boolean> {
  const names = await directory.list();
  // Without its newest segment, a log is refused as lost. So is an incarnation without a log.
  const moved = [
    ...segmentFilesIn(names).map(({ name }) => name).reverse(),
    ...names.filter((name) => SNAPSHOT_FILE_PATTERN.test(name) || MARKER_FILE_PATTERN.test(name)),
    ...[INCARNATION_FILE_NAME, DERIVED_CA_FILE_NAME].filter((name) => names.includes(name)),
  ];
  for (const name of moved) {
    await directory.rename(name, name + suffix);
    await directory.sync();
  }
  return moved.length > 0;
}

// Marks a data directory whose cluster has had another member. After a shrink and a snapshot, the log
// no longer tells such a store from one that has always been alone.
//
// The file `had-peers` is empty, and is never removed.

import { denoVfs } from "../vfs/deno_vfs.ts";
import { openExistingDirectory, type Vfs, writeFileAtomic } from "../vfs/vfs.ts";

const PEER_MARKER_FILE_NAME = "had-peers";

/** Durably records that the cluster of this data directory has had another member. */
export async function writeHadPeers(
  path: string,
  { vfs = denoVfs }: { readonly vfs?: Vfs } = {},
): Promise<void> {
  if (await readHadPeers(path, { vfs })) return;
  const directory = await openExistingDirectory(vfs, path);
  await writeFileAtomic(directory, { name: PEER_MARKER_FILE_NAME, text: "" });
}

/** Whether {@linkcode writeHadPeers} has marked this data directory. */
export async function readHadPeers(
  path: string,
  { vfs = denoVfs }: { readonly vfs?: Vfs } = {},
): Promise<boolean> {
  return (await (await openExistingDirectory(vfs, path)).list()).includes(PEER_MARKER_FILE_NAME);
}

// Fences a data directory: no node may serve from it, because the other members know this node by a
// different data directory.
//
// The file `fenced` holds the id of the cluster in its first line, and then the reason for the
// operator. It has no effect once the directory belongs to another cluster.

import { denoVfs } from "../vfs/deno_vfs.ts";
import { openExistingDirectory, readFirstBytes, type Vfs, writeFileAtomic } from "../vfs/vfs.ts";

/**
 * Durably writes the `fenced` marker file, which forbids a node to serve in the cluster `clusterId`
 * from this data directory. `reason` is shown to the operator.
 *
 * @throws {DirectoryUnusableError} if the directory is not there
 */
export async function writeFence(
  path: string,
  { clusterId, reason }: { readonly clusterId: string; readonly reason: string },
  { vfs = denoVfs }: { readonly vfs?: Vfs } = {},
): Promise<void> {
  const directory = await openExistingDirectory(vfs, path);
  await writeFileAtomic(directory, {
    name: FENCE_MARKER_FILE_NAME,
    text: `${clusterId}\n${reason}\n`,
  });
}

/**
 * Returns the reason that {@linkcode writeFence} stored for this cluster; null if the data
 * directory is not fenced in it.
 */
export async function readFence(
  path: string,
  clusterId: string,
  { vfs = denoVfs }: { readonly vfs?: Vfs } = {},
): Promise<string | null> {
  const directory = await vfs.openDirectory(path);
  if (directory === null || !(await directory.list()).includes(FENCE_MARKER_FILE_NAME)) return null;
  const file = await directory.open(FENCE_MARKER_FILE_NAME, "read");
  try {
    const text = new TextDecoder().decode(await readFirstBytes(file, MARKER_FILE_BYTES_MAX));
    return text.startsWith(`${clusterId}\n`) ? text.slice(clusterId.length).trim() : null;
  } finally {
    file.close();
  }
}

const FENCE_MARKER_FILE_NAME = "fenced";
const MARKER_FILE_BYTES_MAX = 65_536;

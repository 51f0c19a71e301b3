// Marks a data directory whose node joined an existing cluster. Until its log contains the member
// list, such a node asks the other members for it. Without the marker, the node would bootstrap a
// cluster of its own under the same name.
//
// The file `joining` holds the member URLs that the node was given, one per line. It is never
// removed.

import { denoVfs } from "../vfs/deno_vfs.ts";
import { CorruptLogError } from "../errors.ts";
import { readFirstBytes, type Vfs, writeFileAtomic } from "../vfs/vfs.ts";

/**
 * Durably records that the node of this data directory joins an existing cluster through the
 * members at `urls`. Creates the directory if it does not exist.
 *
 * @param urls At least one; none has a line feed in it.
 * @throws {DirectoryUnusableError} if the directory cannot be made
 */
export async function writeJoining(
  path: string,
  urls: readonly string[],
  options: { readonly vfs?: Vfs } = {},
): Promise<void> {
  const directory = await (options.vfs ?? denoVfs).createDirectory(path);
  await writeFileAtomic(directory, {
    name: JOIN_MARKER_FILE_NAME,
    text: urls.map((url) => `${url}\n`).join(""),
  });
}

/**
 * Returns the member URLs that {@linkcode writeJoining} stored; null if the node never joined a
 * cluster.
 *
 * @throws {CorruptLogError} if the file is not one that {@linkcode writeJoining} wrote
 */
export async function readJoining(
  path: string,
  options: { readonly vfs?: Vfs } = {},
): Promise<readonly string[] | null> {
  const directory = await (options.vfs ?? denoVfs).openDirectory(path);
  if (directory === null || !(await directory.list()).includes(JOIN_MARKER_FILE_NAME)) return null;
  const file = await directory.open(JOIN_MARKER_FILE_NAME, "read");
  try {
    const lines = new TextDecoder().decode(await readFirstBytes(file, MARKER_FILE_BYTES_MAX)).split(
      "\n",
    );
    const last = lines.pop();
    if (last === "" && lines.length > 0 && lines.every((line) => URL.canParse(line))) return lines;
    const reason = "It must contain one URL per line";
    throw new CorruptLogError({ file: JOIN_MARKER_FILE_NAME, offsetBytes: null, reason });
  } finally {
    file.close();
  }
}

const JOIN_MARKER_FILE_NAME = "joining";
const MARKER_FILE_BYTES_MAX = 65_536;

// The incarnation of a data directory: 16 random bytes, generated when a node first starts on it. A
// node that loses its directory comes back with a different incarnation. That tells its peers that
// it has forgotten its votes and acknowledgements.
//
// The file `incarnation` holds them as 32 hex digits and a line feed.

import { denoVfs, systemRandomBytes } from "../vfs/deno_vfs.ts";
import { CorruptLogError } from "../errors.ts";
import {
  type Directory,
  openExistingDirectory,
  readFirstBytes,
  type Vfs,
  writeFileAtomic,
} from "../vfs/vfs.ts";

/**
 * Error text for a directory that has an `incarnation` file but no log, which means that the node
 * has lost its votes and acknowledgements.
 */
export const MISSING_LOG_REASON = 'It holds the file "incarnation" of an earlier run, but no log';

export const INCARNATION_FILE_NAME = "incarnation";

/**
 * Returns the incarnation (the random id) of a data directory whose store is open. If the directory
 * has none yet, generates one and stores it durably.
 *
 * @returns 32 lower-case hex digits
 * @throws {CorruptLogError} if the file holds something else
 * @throws {DirectoryUnusableError} if the directory is not there
 */
export async function openIncarnation(
  path: string,
  options: { readonly vfs?: Vfs; readonly randomBytes?: (count: number) => Uint8Array } = {},
): Promise<string> {
  const { vfs = denoVfs, randomBytes = systemRandomBytes } = options;
  const directory = await openExistingDirectory(vfs, path);
  const names = await directory.list();
  if (names.includes(INCARNATION_FILE_NAME)) return await readIncarnationFile(directory);
  const incarnation = randomBytes(INCARNATION_BYTES).toHex();
  await writeFileAtomic(directory, { name: INCARNATION_FILE_NAME, text: `${incarnation}\n` });
  return incarnation;
}

async function readIncarnationFile(directory: Directory): Promise<string> {
  const file = await directory.open(INCARNATION_FILE_NAME, "read");
  try {
    const text = new TextDecoder().decode(await readFirstBytes(file, INCARNATION_FILE_BYTES + 1));
    const [, incarnation] = /^([\da-f]{32})\n$/.exec(text) ?? [];
    if (incarnation !== undefined) return incarnation;
    const reason = "It does not hold 32 hex digits and a line feed";
    throw new CorruptLogError({ file: INCARNATION_FILE_NAME, offsetBytes: null, reason });
  } finally {
    file.close();
  }
}

const INCARNATION_BYTES = 16;
const INCARNATION_FILE_BYTES = 2 * INCARNATION_BYTES + 1;

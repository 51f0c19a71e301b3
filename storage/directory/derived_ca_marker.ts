// Marks a data directory whose node had certificates from the cluster secret when it last ran. The log
// cannot tell that: the URLs are the same with certificate files.
//
// The file `derived-ca` is empty. It is written before the file `incarnation`, and moved aside after it.

import { denoVfs } from "../vfs/deno_vfs.ts";
import { openExistingDirectory, type Vfs, writeFileAtomic } from "../vfs/vfs.ts";
import { INCARNATION_FILE_NAME } from "./incarnation.ts";

export const DERIVED_CA_FILE_NAME = "derived-ca";

/** Durably records whether the node of this data directory runs with a derived CA. */
export async function writeHasDerivedCa(
  path: string,
  { hasDerivedCa, vfs = denoVfs }: { readonly hasDerivedCa: boolean; readonly vfs?: Vfs },
): Promise<void> {
  const directory = await openExistingDirectory(vfs, path);
  if ((await directory.list()).includes(DERIVED_CA_FILE_NAME) === hasDerivedCa) return;
  if (hasDerivedCa) {
    return await writeFileAtomic(directory, { name: DERIVED_CA_FILE_NAME, text: "" });
  }
  await directory.remove(DERIVED_CA_FILE_NAME);
  await directory.sync();
}

/** Whether a node has run on this data directory, and had no derived CA the last time. */
export async function hasRunWithoutDerivedCa(
  path: string,
  { vfs = denoVfs }: { readonly vfs?: Vfs } = {},
): Promise<boolean> {
  const names = await (await vfs.openDirectory(path))?.list() ?? [];
  return names.includes(INCARNATION_FILE_NAME) && !names.includes(DERIVED_CA_FILE_NAME);
}

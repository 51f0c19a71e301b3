// Passes the state in a snapshot file to a state machine.

import { DecodeError } from "@raftkv/core/codec";
import type { StateRestorer } from "@raftkv/core/replica";
import type { Directory, File } from "../vfs/vfs.ts";

/** How many bytes of a snapshot are decoded between two pauses. That takes a few milliseconds. */
export const LOAD_SLICE_BYTES = 262_144;

/**
 * Feeds the state in a snapshot file to a restorer; the caller has checked the digest. Returns the
 * `DecodeError` if the restorer rejects the state, otherwise null.
 */
export async function loadSnapshotWithoutDigestCheck(
  directory: Directory,
  { name, headerBytes, restorer, pause }: {
    readonly name: string;
    readonly headerBytes: number;
    readonly restorer: StateRestorer;
    readonly pause?: () => Promise<void>;
  },
): Promise<DecodeError | null> {
  const file = await directory.open(name, "read");
  let ahead = readSlice(file, headerBytes);
  try {
    for (let offsetBytes = headerBytes;;) {
      const slice = await ahead;
      if (slice.length === 0) break;
      await pause?.();
      // The next slice is read while this one is decoded.
      ahead = readSlice(file, offsetBytes += slice.length);
      restorer.push(slice);
    }
    restorer.finish();
    return null;
  } catch (error) {
    if (error instanceof DecodeError) return error;
    throw error;
  } finally {
    await ahead.finally(() => file.close());
  }
}

/** Reads the next slice of a snapshot into a new buffer, since a restorer may keep its slices. */
async function readSlice(file: File, offsetBytes: number): Promise<Uint8Array> {
  const slice = new Uint8Array(LOAD_SLICE_BYTES);
  return slice.subarray(0, await file.readAt(offsetBytes, slice));
}

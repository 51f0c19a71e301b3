// Passes the state in a snapshot file to a state machine.

import { DecodeError } from "@raftkv/core/codec";
import type { StateRestorer } from "@raftkv/core/replica";
import type { Directory, File } from "../vfs/vfs.ts";

/** The bytes that are decoded between two pauses. They take a few milliseconds. */
export const LOADED_BYTES = 262_144;

/** Loads a file whose digest matches. Returns the restorer's refusal, or null. */
export async function loadSnapshot(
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

/** Reads into new memory, since a restorer may keep its slices. */
async function readSlice(file: File, offsetBytes: number): Promise<Uint8Array> {
  const slice = new Uint8Array(LOADED_BYTES);
  return slice.subarray(0, await file.readAt(offsetBytes, slice));
}

// Passes the state in a snapshot file to a state machine.

import { DecodeError } from "@raftkv/core/codec";
import type { StateRestorer } from "@raftkv/core/replica";
import type { Directory } from "../vfs/vfs.ts";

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
  try {
    for (let offsetBytes = headerBytes;;) {
      // A restorer may keep its slices.
      const slice = new Uint8Array(LOADED_BYTES);
      const count = await file.readAt(offsetBytes, slice);
      if (count === 0) break;
      offsetBytes += count;
      await pause?.();
      restorer.push(slice.subarray(0, count));
    }
    restorer.finish();
    return null;
  } catch (error) {
    if (error instanceof DecodeError) return error;
    throw error;
  } finally {
    file.close();
  }
}

// Measurements of the heap.

import { getHeapSpaceStatistics } from "node:v8";

/**
 * The flags of a process that measures its heap.
 *
 * V8's other threads take parts of the heap for themselves, which count as used. On a busy machine they
 * do so at any moment, and a reading is off by up to a megabyte.
 */
export const HEAP_MEASURING_FLAGS = "--v8-flags=--expose-gc,--single-threaded";

/** Returns the used bytes of the heap, without compiled code. */
export function heapDataBytes(): number {
  return getHeapSpaceStatistics().filter(({ space_name }) => !/code|trusted/.test(space_name))
    .reduce((sum, space) => sum + space.space_used_size, 0);
}

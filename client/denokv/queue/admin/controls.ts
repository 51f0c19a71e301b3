// Pauses and resumes a queue, and asks for a run of a schedule.

import { keyInQueue, type QueueMarker } from "@raftkv/core/queues";
import type { QueueStore } from "./store.ts";

/** Pauses or resumes a queue or schedule. */
export async function setPaused(
  store: QueueStore,
  path: string,
  { isPaused }: { readonly isPaused: boolean },
): Promise<void> {
  const success = isPaused
    ? [markerPutOf(path, "paused")]
    : [{ delete: { key: keyInQueue(path, "paused") } }];
  await store.commitEach([{ compare: [], success }]);
}

/** Asks the copies of a schedule for one more run. */
export async function triggerSchedule(store: QueueStore, path: string): Promise<void> {
  const success = [markerPutOf(path, "trigger"), wakeOperationOf(path)];
  await store.commitEach([{ compare: [], success }]);
}

/** Returns the operation that wakes the listeners of a queue. */
export function wakeOperationOf(path: string): object {
  return markerPutOf(path, "signal");
}

function markerPutOf(path: string, marker: QueueMarker): object {
  return { put: { key: keyInQueue(path, marker), value: "", encoding: "base64" } };
}

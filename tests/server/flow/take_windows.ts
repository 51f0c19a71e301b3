// Fills and inspects the memory of a node's response windows.

import type { ByteBudget } from "../../../server/flow/mod.ts";

/** Takes all memory for windows. Returns the function that gives it back. */
export async function takeAllWindows({ responses }: ByteBudget): Promise<() => void> {
  const request = { sizeBytes: Infinity, overdraws: true, onEvicted() {} };
  const quarters = await Promise.all([1, 2, 3, 4].map(() => responses.acquire(request)));
  return () => quarters.forEach((window) => window.release());
}

/** Whether no response has a window. */
export function hasNoWindows({ responses, sizeBytes }: ByteBudget): boolean {
  const window = responses.maybeAcquire({ sizeBytes: sizeBytes / 4, onEvicted() {} });
  window?.release();
  return window !== null;
}

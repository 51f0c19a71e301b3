// The data that responses keep alive until they are sent, besides their windows. Views of the
// key-value store are not among it, since view_budget.ts limits those.

/** The previous values that a write returns, or the encoded state of a program's state machine. */
export interface PinnedMemory {
  readonly kind: "values" | "state";
  readonly sizeBytes: number;
}

/**
 * Checks whether several responses pin more than two copies of the state plus `spareBytes`. If so, returns
 * those that pin anything, the largest first; otherwise an empty list.
 */
export function responsesOverPinLimit<Response extends { readonly pin: PinnedMemory | undefined }>(
  responses: readonly Response[],
  spareBytes: number,
): Response[] {
  const pinning = responses.filter(({ pin }) => pin !== undefined)
    .sort((a, b) => b.pin!.sizeBytes - a.pin!.sizeBytes);
  const stateBytes = pinning.find(({ pin }) => pin!.kind === "state")?.pin?.sizeBytes ?? 0;
  const pinnedBytes = pinning.reduce((sum, { pin }) => sum + pin!.sizeBytes, 0);
  return pinning.length > 1 && pinnedBytes > 2 * stateBytes + spareBytes ? pinning : [];
}

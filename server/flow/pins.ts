// The old data that responses keep alive until they are sent.
//
// A view of the store costs nothing when it is taken. Later it keeps alive the records that the
// store has dropped. Views share that memory, so each dropped record is charged to the newest view
// at the time.

/** The old data that a response keeps alive: a view of the state, or values of its own. */
export type PinnedMemory = PinnedStoreView | {
  readonly kind: "values";
  readonly sizeBytes: number;
};

interface PinnedStoreView {
  readonly kind: "view";
  readonly stateBytes: number;
  /** The store's running total of freed bytes when the view was taken. */
  readonly freedBytes: number | undefined;
  /** Measures the records of the view that the store has freed since. It visits each block of the store. */
  readonly keptBytes?: (() => number) | undefined;
}

/**
 * Describes the memory that a newly taken view of the store may keep alive. Without `freedBytes`,
 * the view counts as a whole copy of the state.
 */
export function describeStoreViewPin(
  store: {
    readonly stateBytes: number;
    readonly freedBytes?: number;
    trackRecords?(): () => number;
  },
): PinnedMemory {
  const { stateBytes, freedBytes } = store;
  return { kind: "view", stateBytes, freedBytes, keptBytes: store.trackRecords?.() };
}

/**
 * Checks whether responses keep too much old data alive: more than one copy of the state plus
 * `spareBytes`, not counting the newest view. If so, returns the responses that keep any, the
 * largest share first; otherwise an empty list.
 *
 * @param responses In the order of their arrival.
 */
export function responsesOverPinLimit<Response extends { readonly pin: PinnedMemory | undefined }>(
  responses: readonly Response[],
  spareBytes: number,
): Response[] {
  const shares = new Map<Response, number>();
  let stateBytesMax = 0;
  let nextFreedBytes: number | null = null;
  for (const response of responses.toReversed()) {
    const { pin } = response;
    if (pin?.kind === "values") shares.set(response, pin.sizeBytes);
    if (pin?.kind !== "view") continue;
    const freedBytes = nextFreedBytes === null ? 0 : nextFreedBytes - (pin.freedBytes ?? 0);
    if (freedBytes > 0) shares.set(response, bytesPinnedByView(pin, freedBytes));
    stateBytesMax = Math.max(stateBytesMax, pin.stateBytes);
    nextFreedBytes = pin.freedBytes ?? Infinity;
  }
  const pinnedBytes = shares.values().reduce((sum, each) => sum + each, 0);
  if (pinnedBytes <= stateBytesMax + spareBytes) return [];
  return [...shares.keys()].sort((a, b) => shares.get(b)! - shares.get(a)!);
}

/**
 * Returns an upper bound for the memory that a view keeps alive, given the bytes that the store
 * freed between this view and the next.
 */
function bytesPinnedByView({ stateBytes, keptBytes }: PinnedStoreView, freedBytes: number): number {
  const isMeasured = keptBytes !== undefined && freedBytes >= FREED_BYTES_TO_MEASURE_MIN;
  return Math.min(freedBytes, isMeasured ? keptBytes() : stateBytes);
}

/**
 * If the store has freed less than this, a view's share is estimated, since measuring it takes too
 * long.
 */
const FREED_BYTES_TO_MEASURE_MIN = 1_048_576;

// Past states that a state machine keeps for slow readers, such as snapshots and backups.

/** Keeps a past state readable until its owner disposes of it. */
export interface StateView extends Disposable {
  /**
   * Null if the view's reader can go on. Otherwise that has missed data which is not in memory, and
   * must not go on before the promise resolves. It never rejects.
   */
  readonly loading: Promise<void> | null;
  /** Why the view has ended before its reader. Each further read throws this. */
  readonly failure: Error | null;
  /** Called when it gets a `failure`. */
  onFailed: () => void;
  /** Whether the node's own snapshot reads it. Writers then wait where it would fail. */
  isVital: boolean;
}

/**
 * A reader that may have a view. It disposes of that at its end, and its owner must do so if it may
 * stop earlier.
 */
export type WithView<Reader> = Reader & { readonly view?: StateView };

/** Ties a view to the generator that reads it. */
export function readerOfView<Item, Result>(
  view: StateView,
  reader: Generator<Item, Result, undefined>,
): WithView<Generator<Item, Result, undefined>> {
  function* read(): Generator<Item, Result, undefined> {
    using _ = view;
    return yield* reader;
  }
  return Object.assign(read(), { view });
}

/** Passes on the slices that are read from a view, and waits for the view wherever it has missed. */
export async function* loadedSlices(
  slices: Iterable<Uint8Array>,
  view: StateView | undefined,
): AsyncGenerator<Uint8Array> {
  for (const slice of slices) {
    if (slice.length > 0) yield slice;
    else await view?.loading;
  }
}

// Keeps the order of one handle's writes whose keys or ranges overlap.
//
// Writes take different ways through a node. A large one is parsed in slices and may wait for memory, a
// costly one waits in the write queue, and any may wait for a leader or for a newer cluster version. So a
// write is sent only when the replica has taken all earlier writes that it overlaps, or those have failed.
// It does not wait for their commit. The replica takes a small write within microtasks, so many writes to
// one key still share a batch.

import type { InOrder } from "@raftkv/client/direct/internal";
import type { OwnWrites } from "@raftkv/server/embedded/internal";
import { ALL_KEYS, type Footprint, footprintOf, type KeyRange } from "./write_footprint.ts";

/**
 * The number of pending ranges above which a write with ranges counts as overlapping all others. Each
 * range is compared with all pending keys, so a burst would otherwise take quadratic time.
 */
export const RANGES_MAX = 256;

/** Returns the option `inOrder` for one client. */
export function writeOrder({ whenProposed, afterMicrotasks }: OwnWrites): InOrder {
  let pending = new PendingFootprints();
  let drained: Promise<void> | null = null;
  const untilDrained = () =>
    drained ??= new Promise((resolve) =>
      afterMicrotasks(() => {
        drained = null;
        resolve();
      })
    );
  return async (write, scope, send) => {
    const { promise: taken, resolve: onTaken } = Promise.withResolvers<void>();
    // Long-lived maps would keep their deleted values until a full garbage collection (see `PendingMap`).
    if (pending.isEmpty) pending = new PendingFootprints();
    const earlier = pending.add(footprintOf(write), taken);
    let cancel = () => {};
    try {
      if (earlier.length > 0) {
        let isWaiting = true;
        const ready = (earlier.length === 1 ? earlier[0]! : Promise.all(earlier))
          .then(() => isWaiting = false);
        // Most waits end within microtasks. A timer and a listener for each would slow sums by a third.
        await Promise.race([ready, untilDrained()]);
        // Without time left, `send` rejects before it has sent anything.
        while (isWaiting && scope.remainingMs > 0) {
          await scope.limit(scope.remainingMs, (signal) => untilEither(ready, signal));
        }
      }
      return await send((idempotencyKey) => cancel = whenProposed(idempotencyKey, onTaken));
    } finally {
      cancel();
      onTaken();
    }
  };
}

/** Costs a fraction of `RequestScope.waitFor`, which is made for promises that many requests share. */
function untilEither(ready: Promise<unknown>, signal: AbortSignal): Promise<unknown> {
  return new Promise((resolve) => {
    void ready.then(resolve);
    signal.addEventListener("abort", resolve);
  });
}

/**
 * The keys and ranges of the writes that the replica has not taken yet. Each has a promise that resolves
 * when no write that has named it is pending any more.
 */
class PendingFootprints {
  readonly #keys = new Map<string, Promise<unknown>>();
  readonly #ranges = new Map<KeyRange, Promise<unknown>>();
  /** The ranges of all pending writes, including those that a later range has absorbed. */
  #rangeCount = 0;

  get isEmpty(): boolean {
    return this.#keys.size === 0 && this.#ranges.size === 0;
  }

  /** Adds a write that is pending until `taken` resolves. Returns the promises that it must wait for. */
  add({ keys, ranges }: Footprint, taken: Promise<void>): Promise<unknown>[] {
    const earlier = new Set<Promise<unknown>>();
    for (const [{ start, end }, done] of this.#ranges) {
      const overlaps = keys.values().some((key) => start <= key && key < end) ||
        ranges.some((range) => start < range.end && range.start < end);
      if (overlaps) earlier.add(done);
    }
    const entries: [KeyRange, Promise<unknown>][] = [];
    if (ranges.length > 0) {
      this.#rangeCount += ranges.length;
      void taken.then(() => this.#rangeCount -= ranges.length);
      for (const range of this.#rangeCount > RANGES_MAX ? [{ ...ALL_KEYS }] : ranges) {
        const absorbed = this.#absorb(range);
        for (const done of absorbed) earlier.add(done);
        entries.push([range, Promise.all(absorbed).then(() => taken)]);
      }
    }
    for (const [range, done] of entries) keepUntil(this.#ranges, range, done);
    for (const key of keys) {
      const last = this.#keys.get(key);
      if (last !== undefined) earlier.add(last);
      // A write that fails while it waits must not let the next one overtake its own predecessor.
      keepUntil(this.#keys, key, last?.then(() => taken) ?? taken);
    }
    return [...earlier];
  }

  /** Removes the keys and ranges within a range, which takes their place, and returns their promises. */
  #absorb({ start, end }: KeyRange): Promise<unknown>[] {
    return [
      ...takeWhere(this.#keys, (key) => start <= key && key < end),
      ...takeWhere(this.#ranges, (range) => start <= range.start && range.end <= end),
    ];
  }
}

function keepUntil<Key>(map: Map<Key, Promise<unknown>>, key: Key, done: Promise<unknown>): void {
  map.set(key, done);
  void done.then(() => map.get(key) === done && map.delete(key));
}

function* takeWhere<Key, Value>(
  map: Map<Key, Value>,
  test: (key: Key) => boolean,
): Generator<Value> {
  for (const [key, value] of map) if (test(key) && map.delete(key)) yield value;
}

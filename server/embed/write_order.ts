// Keeps the order of one handle's writes whose keys or ranges overlap.
//
// Writes take different ways through a node. A large one is parsed in slices and may wait for memory, a
// costly one waits in the write queue, and any may wait for a leader or for a newer cluster version. So a
// write reaches the node only when the replica has taken all earlier writes that it overlaps, or those
// have failed. It does not wait for their commit, so writes to one key still share a batch.
//
// 1. The replica normally takes a small write at once. Comparing its keys with those of the others would
//    cost more than it could save, so small writes form a single line. Each waits for its turn just
//    before it calls the node, where its attempt already has a timer.
// 2. Any other write waits for that line, and for the other writes that it overlaps. It does so before it
//    takes a sequence number of the session, which an earlier write may still need. While such a write
//    is pending, small ones follow this rule too.
//
// If a write is taken for small by mistake, unrelated writes may wait for it, but the order holds.

import type { InOrder, OrderedWrite } from "@raftkv/client/direct/internal";
import type { OwnWrites } from "@raftkv/server/embedded/internal";
import { PendingFootprints } from "./pending_footprints.ts";
import { footprintOf, isSmall } from "./write_footprint.ts";
import { WriteLine } from "./write_line.ts";

/** Returns the option `inOrder` for one client. */
export function writeOrder({ whenProposed }: OwnWrites): InOrder {
  const line = new WriteLine();
  const pending = new PendingFootprints();

  async function sendInLine<T>({ send }: OrderedWrite<T>): Promise<T> {
    const place = line.enter();
    let cancel: (() => void) | undefined;
    try {
      return await send((idempotencyKey) => {
        cancel ??= whenProposed(idempotencyKey, () => line.leave(place));
        return line.turnOf(place);
      });
    } finally {
      cancel?.();
      line.leave(place);
    }
  }

  async function sendAfterOverlapping<T>({ call, scope, send }: OrderedWrite<T>): Promise<T> {
    const footprint = footprintOf(call);
    if (footprint.keys.size === 0 && footprint.ranges.length === 0) return await send();
    const { promise: taken, resolve: onTaken } = Promise.withResolvers<void>();
    const earlier = [pending.add(footprint, taken), line.whenClear() ?? []].flat();
    let cancel: (() => void) | undefined;
    try {
      // Without time left, `send` rejects before it has sent anything.
      if (earlier.length > 0) await waitWithin(scope, Promise.all(earlier));
      return await send((idempotencyKey) => {
        cancel ??= whenProposed(idempotencyKey, onTaken);
        return null;
      });
    } finally {
      cancel?.();
      onTaken();
    }
  }

  return (write) =>
    pending.isEmpty && !write.isDelayed && isSmall(write.call, write.length)
      ? sendInLine(write)
      : sendAfterOverlapping(write);
}

/**
 * Waits for a promise until the request has no time left. This costs a fraction of `RequestScope.waitFor`,
 * which is made for promises that many requests share.
 */
async function waitWithin(
  scope: OrderedWrite<unknown>["scope"],
  promise: Promise<unknown>,
): Promise<void> {
  let isWaiting = true;
  const ready = promise.then(() => isWaiting = false);
  while (isWaiting && scope.remainingMs > 0) {
    await scope.limit(scope.remainingMs, (signal) =>
      new Promise((resolve) => {
        void ready.then(resolve);
        signal.addEventListener("abort", resolve);
      }));
  }
}

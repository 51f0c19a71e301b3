// Lets a leader that has handed over its leadership wait until the other members know the new one.

import { sleep } from "../host/clock.ts";
import type { Clock } from "../host/host.ts";

interface LeaderWaitOptions {
  /** Asks the members whether any still follows this node. */
  readonly isStillFollowed: (timeoutMs: number) => Promise<boolean>;
  readonly clock: Clock;
}

/**
 * Resolves when no responding member still follows this node, or at `untilMs` at the latest. One
 * request is usually enough, since the new leader sends heartbeats before it responds. While a
 * member that the new leader cannot reach still follows this node, the request is repeated after
 * `pauseMs`.
 */
export async function waitUntilNoLongerFollowed(
  { isStillFollowed, clock }: LeaderWaitOptions,
  { untilMs, pauseMs }: { readonly untilMs: number; readonly pauseMs: number },
): Promise<void> {
  for (;;) {
    const leftMs = untilMs - clock.nowMs();
    if (leftMs <= 0 || !await isStillFollowed(leftMs)) return;
    await sleep(clock, Math.min(pauseMs, Math.max(0, untilMs - clock.nowMs())));
  }
}

// Lets a former leader wait until the other members know the new one.

import { sleep } from "../host/clock.ts";
import type { Clock } from "../host/host.ts";

/** Dependencies of the wait. */
export interface LeaderWait {
  /** Asks the members whether any still follows this node. */
  readonly isStillFollowed: (timeoutMs: number) => Promise<boolean>;
  readonly clock: Clock;
}

/**
 * Resolves when no member that answers follows this node, and at the latest at `untilMs`. One request is
 * usually enough, since the new leader sends heartbeats before it answers. A member that it cannot reach
 * is asked again after `pauseMs`.
 */
export async function waitForNewLeader(
  { isStillFollowed, clock }: LeaderWait,
  { untilMs, pauseMs }: { readonly untilMs: number; readonly pauseMs: number },
): Promise<void> {
  for (;;) {
    const leftMs = untilMs - clock.nowMs();
    if (leftMs <= 0 || !await isStillFollowed(leftMs)) return;
    await sleep(clock, Math.min(pauseMs, Math.max(0, untilMs - clock.nowMs())));
  }
}

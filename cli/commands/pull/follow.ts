// The timing of `pull --watch`: when to act on the state of a mirror.

import { retryPauseMs } from "../../pause.ts";

/** If changes never pause, `actOnStateChanges` acts anyway after this many settle periods. */
const SETTLE_PERIODS_MAX = 10;

/** The part of a mirror that `actOnStateChanges` needs: the current state, and the stream of later states. */
interface MirrorStateSource<State> {
  readonly state: State;
  states(): AsyncIterator<State>;
}

/** The action that `actOnStateChanges` runs, and its timing. */
interface FollowOptions<State> {
  /** Acts on a state, and resolves to whether that succeeded. */
  readonly act: (state: State) => Promise<boolean>;
  readonly settleMs: number;
  /** Resolves after a time, or as soon as the signal is aborted. */
  readonly pause: (durationMs: number, signal: AbortSignal) => Promise<void>;
  /** Ends `actOnStateChanges` after the current action. The same signal must also end the mirror's `states()`. */
  readonly signal: AbortSignal;
}

/**
 * Calls `act` with the current state, and again after each burst of changes, one call at a time. A
 * failed call is retried after a growing pause, or sooner after a change, because the change may
 * fix the failure.
 */
export async function actOnStateChanges<State>(
  mirror: MirrorStateSource<State>,
  { act, settleMs, pause, signal }: FollowOptions<State>,
): Promise<void> {
  const states = mirror.states();
  let next: Promise<unknown> | null = null;
  for (let failures = 0; !signal.aborted;) {
    let seen = mirror.state;
    failures = await act(seen) ? 0 : failures + 1;
    const waited = new AbortController();
    let isDue = false;
    const retry = failures === 0
      ? []
      : [pause(retryPauseMs(failures), waited.signal).then(() => isDue = true)];
    while (mirror.state === seen && !isDue && !signal.aborted) {
      await Promise.race([next ??= states.next().then(() => next = null), ...retry]);
    }
    waited.abort();
    for (let count = 0; mirror.state !== seen && count < SETTLE_PERIODS_MAX; count++) {
      seen = mirror.state;
      await pause(settleMs, signal);
    }
  }
}

// The timing of `pull --watch`: when to act on the state of a mirror.

import { retryPauseMs } from "../../pause.ts";

/** Changes that never pause are taken after this many times to settle. */
const SETTLES_MAX = 10;

/** The part of a mirror that tells of changes. */
export interface Changing<State> {
  readonly state: State;
  states(): AsyncIterator<State>;
}

/** The work for each state, and its clock. */
export interface FollowOptions<State> {
  /** Resolves to whether it has succeeded. */
  readonly act: (state: State) => Promise<boolean>;
  readonly settleMs: number;
  /** Resolves after a time, or as soon as the signal is aborted. */
  readonly pause: (durationMs: number, signal: AbortSignal) => Promise<void>;
  /** Ends it after the present action. It must also end the states of the mirror. */
  readonly signal: AbortSignal;
}

/**
 * Acts on the present state, and again after each burst of changes, one action at a time. It repeats a
 * failed action after a growing pause, or sooner after a change, which may be the correction.
 */
export async function follow<State>(
  mirror: Changing<State>,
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
    for (let count = 0; mirror.state !== seen && count < SETTLES_MAX; count++) {
      seen = mirror.state;
      await pause(settleMs, signal);
    }
  }
}

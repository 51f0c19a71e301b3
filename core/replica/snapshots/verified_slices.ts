// Checks that a snapshot can be restored, by decoding it while it is written.

import type { StateMachine } from "../state_machine.ts";

/**
 * Yields the slices of a snapshot unchanged, and feeds each to the state machine's verifier.
 *
 * @throws {DecodeError} if the state machine could not restore the snapshot
 */
export function* verifiedSlices(
  slices: Iterable<Uint8Array>,
  machine: Pick<StateMachine<unknown>, "verifier">,
): Generator<Uint8Array> {
  const verifier = machine.verifier?.();
  for (const slice of slices) {
    verifier?.push(slice);
    yield slice;
  }
  verifier?.finish();
}

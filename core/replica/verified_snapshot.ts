// Decodes a snapshot while it is written.

import type { StateMachine } from "./state_machine.ts";

/**
 * Passes on the slices of a machine's snapshot. The iteration ends only if the machine can restore them.
 *
 * @throws {DecodeError} if it cannot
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

// The warning before a change that deletes the key of a lock or an election.

import type { JSX } from "preact";

/** Says what happens to the client whose key is deleted. */
export function LostClaimWarning(): JSX.Element {
  return (
    <p class="notice warning">
      This takes a lock or a leadership from its client. A holder is told to stop, which ends a
      program under{" "}
      <code>raftkv lock</code>, and the next in line takes over at once. You cannot undo that.
    </p>
  );
}

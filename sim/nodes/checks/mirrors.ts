// I91: Each state of a mirror is that of the store at the state's revision, so it never shows half
// of a transaction. Within one store, its revisions never decrease. Once the faults have ended, it
// shows the current keys.
//
// A violation:
// 1. A transaction writes the keys a and b at revision 10.
// 2. The mirror shows revision 10 after the event of a.
// 3. Its b is still that of revision 9.
//
// Exceptions:
// - A state may be that of any store which has had its revision. The check does not know which
//   store a client uses at a given time.
// - Revisions may decrease once the store was replaced, or the program has connected to a stray (a
//   node of another store).
// - `../clients/fleet.ts` lists the programs that need not be current.

import type { Mirror, MirrorState } from "@raftkv/client";
import type { World } from "../world/world.ts";
import { describeKeyValueRevisions, type PrefixHistory } from "./prefix_history.ts";

/**
 * What `checkMirrorStatesMatchStore` needs to know about the client program that reads a mirror.
 */
interface MirrorReader {
  readonly name: string;
  readonly world: World;
  readonly history: PrefixHistory;
  /** Whether the program's client may have switched to another store. */
  readonly mayHaveMoved: () => boolean;
}

/**
 * Formats a mirror's keys and values as text, in the format of
 * {@linkcode describeKeyValueRevisions}.
 */
export function describeMirrorState(state: MirrorState<string>): string {
  return describeKeyValueRevisions(
    Array.from(state, ([name, value]) => ({ ...state.entry(name)!, name, value })),
  );
}

/**
 * Checks that each state of a client's mirror equals the store's keys at that revision (I91). It
 * runs until the mirror is closed.
 */
export async function checkMirrorStatesMatchStore(
  mirror: Mirror<string>,
  { name, world, history, mayHaveMoved }: MirrorReader,
): Promise<void> {
  let last = 0;
  for await (const state of mirror.states()) {
    const { revision } = state;
    const shown = describeMirrorState(state);
    const stored = history.at(revision);
    if (!stored.includes(shown)) {
      const lines = [`${name} shows at ${revision}: ${shown}`, "The store had:", ...stored];
      world.fail("mirror", lines.join("\n"));
    }
    if (revision < last && !mayHaveMoved()) {
      world.fail("mirror", `${name} shows revision ${revision} after ${last}`);
    }
    last = revision;
  }
}

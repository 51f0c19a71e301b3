// Follows who leads an election.

import type { Elected } from "../kv.ts";
import type { Entry } from "../txn/txn_operation.ts";
import type { WatchEvent } from "../watch/watch_event.ts";
import { earliestCreatedEntry } from "./mutex.ts";

/** Converts the first entry of an election's queue into the leader's value and fencing token. */
export function leaderFromEntry<T>(first: Entry | null): Elected<T> | null {
  return first === null ? null : { value: first.value as T, token: first.createRevision };
}

/**
 * Yields the leader of an election whenever the leader or its value changes.
 *
 * @param events A watch of the election's queue that begins with a reset, and has a bookmark after
 *   each revision. The leader is determined only at resets and bookmarks: between two deletions of
 *   one revision, the first candidate may be one that never led.
 */
export async function* leaderChangesOf<T>(
  events: AsyncIterable<WatchEvent>,
): AsyncGenerator<Elected<T> | null, void, undefined> {
  let queue = new Map<string, Entry>();
  let last: Entry | null | undefined;
  for await (const event of events) {
    if (event.type === "put") queue.set(event.entry.key, event.entry);
    else if (event.type === "delete") queue.delete(event.key);
    else {
      if (event.type === "reset") queue = new Map(event.entries.map((each) => [each.key, each]));
      const first = earliestCreatedEntry([...queue.values()]);
      // Another store may have the same key at the same revision.
      const isSame = first?.key === last?.key && first?.modRevision === last?.modRevision &&
        (event.type !== "reset" || JSON.stringify(first?.value) === JSON.stringify(last?.value));
      if (last !== undefined && isSame) continue;
      last = first;
      yield leaderFromEntry(first);
    }
  }
}

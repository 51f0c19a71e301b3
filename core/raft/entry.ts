// One record of the replicated log.

import type { LogIndex, LogPosition, Term } from "./ids.ts";

/**
 * The kind of an entry.
 * - `command`: input for the state machine.
 * - `noop`: the entry that a new leader commits to learn the commit index (§8). An idle leader also
 *   appends one if a follower needs a later snapshot.
 * - `configuration`: the members (§6).
 */
export type EntryKind = "noop" | "command" | "configuration";

/**
 * Identifies the request that proposed an entry, so that the node that forwarded it can recognize
 * the entry.
 */
export interface ProposalId {
  /** The random id of the process that forwarded the request; 0 if the leader received it itself. */
  readonly sender: number;
  /** The number that this process gave the request. */
  readonly requestId: number;
}

/** One record of the replicated log. */
export interface Entry {
  /** The entry's index in the log. */
  readonly index: LogIndex;
  /** The term of the leader that created it. */
  readonly term: Term;
  /** Whether the entry is a command, a no-op or a configuration. */
  readonly kind: EntryKind;
  /**
   * The leader's wall clock when it created the entry, in milliseconds since 1970. The state
   * machine uses no other time, so that keys expire at the same entry on each replica.
   */
  readonly timeMs: number;
  /** The command or configuration in its encoded form; empty for a no-op. Never changed. */
  readonly payload: Uint8Array;
  /**
   * The request that proposed the entry. A copy of the entry may lack this, so no state may depend
   * on it.
   */
  readonly proposal?: ProposalId;
}

/**
 * An entry that is corrupt on disk. Its index and term are known, so any other node can supply a
 * copy.
 */
export interface CorruptEntry extends LogPosition {
  /** Distinguishes it from an {@linkcode Entry}. */
  readonly kind: "lost";
}

/** An entry as storage returns it. */
export type StoredEntry = Entry | CorruptEntry;

/** Whether an entry is corrupt. */
export function isCorrupt(entry: StoredEntry): entry is CorruptEntry {
  return entry.kind === "lost";
}

/** Returns the size of an entry in flow control and limits: its payload and a fixed header. */
export function entrySizeBytes(
  entry: Entry | { readonly payload: { readonly length: number } },
): number {
  return ENTRY_OVERHEAD_BYTES + entry.payload.length;
}

const ENTRY_OVERHEAD_BYTES = 32;

/** Returns the first of the entries, up to `bytesMax` bytes but at least one if there is any. */
export function firstEntriesWithin<T extends StoredEntry>(
  entries: readonly T[],
  bytesMax: number,
): T[] {
  let bytes = 0;
  const end = entries.findIndex((entry, at) => {
    bytes += isCorrupt(entry) ? 0 : entrySizeBytes(entry);
    return bytes > bytesMax && at > 0;
  });
  return entries.slice(0, end < 0 ? entries.length : end);
}

// The log of a history: its commands in their order, each with its result and the client that sent
// it.

import type {
  Author,
  CacheableResult,
  Caller,
  ChangedKeys,
  Command,
  CommandResult,
} from "@raftkv/core/kv";
import { appliedOf, commandOf, isRepeated, type KvOperation } from "./kv_operation.ts";

/** Marks a command whose request is not known. */
export const NOBODY: number = -1;

/** The audit's record of one entry. */
export interface AuditRecord {
  /** The origin of the command. */
  readonly author: Author;
  /** The keys that the entry changed. */
  readonly changed: ChangedKeys;
}

/** One command of the log. */
export interface JournalEntry {
  /** Index in the log; it grows from entry to entry. */
  readonly index: number;
  /** The term of the leader that took it in. */
  readonly term: number;
  /** That leader's clock then, in milliseconds. */
  readonly timeMs: number;
  /** The sender. Default: one of whom nothing is known. */
  readonly caller?: Caller;
  /** The audit's record; null if it made none, absent if that is not known. */
  readonly audit?: AuditRecord | null;
  /** Request. */
  readonly command: Command;
  /** Answer of the store. */
  readonly result: CommandResult;
  /** Operation that requested it; null for the cluster itself; {@linkcode NOBODY}. */
  readonly operation: number | null;
}

/**
 * Returns the log as far as clients know it: their answers, in the order of the answers. It lacks
 * requests that were refused or are of unknown outcome, and its time does not move, so that leases
 * never end. Without the log of the cluster there is no better one.
 */
export function journalOf(history: readonly KvOperation[]): JournalEntry[] {
  const entries: JournalEntry[] = [];
  const repeated: JournalEntry[] = [];
  for (const operation of history) {
    const command = commandOf(operation);
    const applied = appliedOf(operation);
    if (command === null || applied === null || applied.result.kind === "refused") continue;
    const { index, result } = applied;
    const entry = { index, term: 1, timeMs: 0, command, result, operation: operation.id };
    (isRepeated(result) ? repeated : entries).push(entry);
  }
  entries.sort((a, b) => a.index - b.index);
  for (const entry of repeated) insertWhereItActed(entries, entry);
  return entries;
}

/** A repeated answer belongs to the first one: its revision shows which. */
function insertWhereItActed(entries: JournalEntry[], entry: JournalEntry): void {
  const revision = revisionOf(entry);
  const found = entries.findIndex((each) => revisionOf(each) >= revision);
  const place = found === -1 ? entries.length : found;
  const before = entries[place - 1]?.index ?? 0;
  const index = found === -1 ? before + 1 : (before + entries[place]!.index) / 2;
  const { replayed: _, ...first } = entry.result as CacheableResult;
  entries.splice(place, 0, { ...entry, index, result: first });
}

function revisionOf({ result }: JournalEntry): number {
  return result.kind === "refused" ? 0 : result.revision;
}

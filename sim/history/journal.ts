// The journal is the Raft log as the checks in this folder see it: the commands in log order, each
// with its result and the client operation that requested it.
//
// The simulator records the journal from the nodes (`../workload/log_recorder.ts`). A caller that
// cannot see the log gets an approximation from `journalOf`.

import type {
  Author,
  CacheableResult,
  Caller,
  ChangedKeys,
  Command,
  CommandResult,
} from "@raftkv/core/kv";
import { appliedOf, commandOf, isRepeated, type KvOperation } from "./kv_operation.ts";

/** The value of `JournalEntry.operation` for a command that matches no known request. */
export const NOBODY: number = -1;

/** The store's audit record of one entry. */
export interface AuditRecord {
  /** The token name, client address, request id and time of the command. */
  readonly author: Author;
  /** The keys that the entry changed. */
  readonly changed: ChangedKeys;
}

/**
 * One command in the cluster's Raft log, with its result and the client operation that requested
 * it.
 */
export interface JournalEntry {
  /** The index in the log. It grows from entry to entry. */
  readonly index: number;
  /** The term of the leader that appended the entry. */
  readonly term: number;
  /** The timestamp that the leader gave the entry, in milliseconds. */
  readonly timeMs: number;
  /** The sender of the command. Default: an anonymous caller. */
  readonly caller?: Caller;
  /** The audit's record of the entry. It is null if the audit made none, and absent if unknown. */
  readonly audit?: AuditRecord | null;
  /** The command that the entry carries. */
  readonly command: Command;
  /** The result that the store returned. */
  readonly result: CommandResult;
  /**
   * The id of the operation that requested the command. It is null if the cluster proposed the
   * command itself, and {@linkcode NOBODY} if no request matches.
   */
  readonly operation: number | null;
}

/**
 * Rebuilds the log from the responses in a history, for a caller that cannot see the cluster's log.
 * The entries are sorted by the indexes in the responses.
 *
 * The result lacks the commands that were refused or whose outcome is unknown. All its timestamps
 * are 0, so no lease expires in it.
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
  for (const entry of repeated) insertReplayedEntryByRevision(entries, entry);
  return entries;
}

/**
 * Inserts into `entries` a command whose response was a cached result of an earlier attempt. The
 * index in such a response may be that of the retry, so the revision decides where the command took
 * effect.
 */
function insertReplayedEntryByRevision(entries: JournalEntry[], entry: JournalEntry): void {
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

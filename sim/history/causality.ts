// I21, I27: No client sees the effect of a command before that command was requested.
//
// An entry is appended to the log after its own request was sent, and after the requests of all
// earlier entries were sent. No response, read or watch may reveal the entry before the last of
// those requests. Unlike `real_time.ts`, this check covers requests that never got a response.
// `check_history.ts` runs it when it has the cluster's log.
//
// A violation:
// 1. A read returns revision 8.
// 2. Afterwards, a client sends a write.
// 3. The log shows that this write created revision 8.

import { describeOperation, describeRequest } from "./describe.ts";
import { type Finding, HISTORY_RULES } from "./finding.ts";
import type { JournalEntry } from "./journal.ts";
import { appliedOf, type KvOperation } from "./kv_operation.ts";
import type { Moment } from "./operation.ts";
import type { WatchedMessage, WatchRecord } from "./watch.ts";

/** An entry of the log, with the revisions of the store after that entry. */
export interface EntryRevisions {
  readonly entry: JournalEntry;
  /** The store's revision after the entry. */
  readonly revision: number;
  /** The oldest revision that can still be read after the entry. */
  readonly compactRevision: number;
}

/**
 * A log entry, with the request that must have been sent before any client can see the entry's
 * effect.
 */
interface EntryWithLatestRequest extends EntryRevisions {
  /**
   * The request sent last, among those of this entry and all earlier ones; null if there is none.
   */
  readonly request: KvOperation | null;
}

/**
 * Finds responses and watch messages that reveal a log entry before its request, or that of an
 * earlier entry, was sent. `places` covers the whole log, in order.
 */
export function checkNoEffectBeforeRequest(
  history: readonly KvOperation[],
  places: readonly EntryRevisions[],
  watches: readonly WatchRecord[],
): Finding[] {
  const bounds = computeCausalBounds(history, places);
  const byIndex = new Map(bounds.map((bound) => [bound.entry.index, bound]));
  const placeSeenBy = (operation: KvOperation): EntryWithLatestRequest | undefined => {
    const applied = appliedOf(operation);
    if (applied !== null) return byIndex.get(applied.index);
    const { outcome } = operation;
    if (outcome.kind !== "answered" || outcome.answer.kind !== "read") return undefined;
    return firstEntryReachingRevision(bounds, "revision", outcome.answer.revision);
  };
  return [
    ...history.flatMap((operation) => {
      const seen = placeSeenBy(operation);
      if (!isSeenBeforeRequest(operation.ended, seen)) return [];
      return [{
        rule: HISTORY_RULES.phantom,
        evidence: `An answer ${describeSeenTooEarly(seen)}:\n  answered: ${
          describeOperation(operation)
        }`,
        operations: [operation.id],
      }];
    }),
    ...watches.flatMap((watch) => checkWatchCausality(watch, bounds)),
  ];
}

function checkWatchCausality(
  { messages, name }: WatchRecord,
  bounds: readonly EntryWithLatestRequest[],
): Finding[] {
  return messages.flatMap((message) => {
    const seen = entryRevealedByWatchMessage(message, bounds);
    if (!isSeenBeforeRequest(message.at, seen)) return [];
    return [{
      rule: HISTORY_RULES.watch,
      evidence: `Watch ${name}, ${message.kind} ${message.revision}, ${describeSeenTooEarly(seen)}`,
      operations: [],
    }];
  });
}

function entryRevealedByWatchMessage(
  { kind, revision }: WatchedMessage,
  bounds: readonly EntryWithLatestRequest[],
) {
  return firstEntryReachingRevision(
    bounds,
    kind === "compacted" ? "compactRevision" : "revision",
    revision,
  );
}

function computeCausalBounds(
  history: readonly KvOperation[],
  places: readonly EntryRevisions[],
): EntryWithLatestRequest[] {
  const operations = new Map(history.map((operation) => [operation.id, operation]));
  let request: KvOperation | null = null;
  return places.map((place) => {
    const own = operations.get(place.entry.operation ?? NaN);
    if (own !== undefined && own.invoked.order > (request?.invoked.order ?? -Infinity)) {
      request = own;
    }
    return { ...place, request };
  });
}

/** The revisions of a store that has applied no entry. */
const INITIAL_REVISIONS = { revision: 1, compactRevision: 0 } as const;

/**
 * Returns the first entry after which the revision named by `which` is at least `least`. Returns
 * undefined if a new store already has that revision, or if no entry reaches it. Both revisions
 * only grow, so the search is binary.
 */
function firstEntryReachingRevision(
  bounds: readonly EntryWithLatestRequest[],
  which: "revision" | "compactRevision",
  least: number,
): EntryWithLatestRequest | undefined {
  if (least <= INITIAL_REVISIONS[which]) return undefined;
  let [from, to] = [0, bounds.length];
  while (from < to) {
    const middle = (from + to) >> 1;
    if (bounds[middle]![which] < least) from = middle + 1;
    else to = middle;
  }
  return bounds[from];
}

function isSeenBeforeRequest(
  seenAt: Moment | null,
  place: EntryWithLatestRequest | undefined,
): place is EntryWithLatestRequest {
  if (seenAt === null || place === undefined || place.request === null) return false;
  return seenAt.order < place.request.invoked.order;
}

function describeSeenTooEarly({ entry, request }: EntryWithLatestRequest): string {
  const { index, command } = entry;
  const later = request === null || request.id === entry.operation
    ? "it was asked for"
    : `the request for what stands before it was made: ${describeOperation(request)}`;
  return `tells of what stands at ${index} of the log (${
    describeRequest(command)
  }) before ${later}`;
}

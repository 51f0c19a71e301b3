// I27: From its start revision on, a watch delivers every revision that changed a watched key. It
// delivers each revision once, in order and complete, with the previous values. A bookmark, which
// tells the client how far the watch has got, never overtakes an undelivered event. If the
// revisions that a watch needs were compacted, the watch says so instead of leaving a gap.
//
// `check_history.ts` runs this check, with the changes in the model store as the expected events.
//
// A violation:
// 1. A watched key changes at revision 6.
// 2. The node sends a bookmark for revision 7 before the event of revision 6.
// 3. A client that resumes from that bookmark never sees the change.
//
// Exceptions:
// - A watch that was broken off need not have reached the last revision.
// - The previous values in one revision are left out after the first MiB, to bound the message.

import { LIMITS } from "@raftkv/core";
import type { KeyRange, KvEvent } from "@raftkv/core/kv";
import { type Finding, HISTORY_RULES } from "./finding.ts";
import { isSame, isWithin } from "./kv_operation.ts";
import type { Moment } from "./operation.ts";
import type { ReferenceChange } from "./model_results.ts";
import type { ModelStore } from "./model_store.ts";

/** The record of one watch, across all its reconnections to any node. */
export interface WatchRecord extends KeyRange {
  /** The name of the watch in findings. */
  readonly name: string;
  /** The revision from which the client asked to watch. */
  readonly revision: number;
  /** The kinds of events that the client asked for. */
  readonly kinds: readonly KvEvent["kind"][];
  /** The messages that the client received, in order. */
  readonly messages: readonly WatchedMessage[];
  /**
   * The revision up to which the watch must have delivered all events; null if the watch ended
   * early.
   */
  readonly endRevision: number | null;
}

/** One message of a watch. */
export type WatchedMessage =
  & {
    /** The moment at which the message arrived. */
    readonly at: Moment;
    /** The node that sent the message. */
    readonly node: string;
    /**
     * The revision of the events, or the revision up to which a bookmark or a compaction reaches.
     */
    readonly revision: number;
  }
  & (
    | {
      /** The message contains all events of one revision. */
      readonly kind: "events";
      /** The events, sorted by key. */
      readonly events: readonly KvEvent[];
    }
    | {
      /**
       * `bookmark` means that all events up to the revision were delivered. `compacted` means that
       * the history up to the revision was deleted, and the client continued after that revision.
       */
      readonly kind: "bookmark" | "compacted";
    }
  );

/** Finds the first event that a watch missed, or the first wrong message. */
export function checkWatch(watch: WatchRecord, store: ModelStore): Finding[] {
  let next = watch.revision;
  for (const [place, message] of watch.messages.entries()) {
    const fault = describeViolation(message, { watch, store, next });
    if (fault !== null) return [watchViolationFinding(watch, { fault, place })];
    next = Math.max(next, message.revision + 1);
  }
  const { endRevision } = watch;
  if (endRevision === null || next > endRevision) return [];
  const missed = firstRevisionWithEvents(watch, store, { from: next, through: endRevision });
  if (missed === null) return [];
  const fault = `revision ${missed} changed a watched key and was never told`;
  return [watchViolationFinding(watch, { fault, place: watch.messages.length })];
}

/** Returns the revision and the moment of each message with events, for `checkRealTime`. */
export function observedRevisions({ messages }: WatchRecord): { at: Moment; revision: number }[] {
  return messages.filter(({ kind }) => kind === "events")
    .map(({ at, revision }) => ({ at, revision }));
}

interface WatchCheckContext {
  readonly watch: WatchRecord;
  readonly store: ModelStore;
  /** The first revision that the watch's messages have not covered yet. */
  readonly next: number;
}

function describeViolation(
  message: WatchedMessage,
  { watch, store, next }: WatchCheckContext,
): string | null {
  const { kind, revision } = message;
  if (revision > store.revision) return `it speaks of revision ${revision}, which never was`;
  if (kind === "compacted") {
    if (revision < next) return `${next} was called compacted, and the past ends at ${revision}`;
    return revision > store.compactRevision
      ? `${revision} was called compacted, and was not`
      : null;
  }
  if (revision < (kind === "events" ? next : next - 1)) {
    return `revision ${revision} comes behind ${next - 1}`;
  }
  const through = kind === "events" ? revision - 1 : revision;
  const missed = firstRevisionWithEvents(watch, store, { from: next, through });
  if (missed !== null) return `revision ${missed} was passed over by ${kind} of ${revision}`;
  if (message.kind !== "events") return null;
  const expected = expectedEventsAtRevision(watch, store, revision);
  return isSame(expected, message.events)
    ? null
    : `revision ${revision} was told as ${describeEvents(message.events)}, and was ${
      describeEvents(expected)
    }`;
}

/** Returns the events of a revision. The previous values after the first MiB are left out. */
function expectedEventsAtRevision(
  watch: WatchRecord,
  store: ModelStore,
  revision: number,
): KvEvent[] {
  const changes = (store.changes.get(revision) ?? []).filter(({ key }) => isWithin(watch, key));
  let bytes = 0;
  return changes.map(eventOf).map((event): KvEvent => {
    const { before } = event;
    if (before === null) return event;
    if (bytes >= LIMITS.listBytesMax) {
      return { ...event, before: { ...before, value: new Uint8Array(0) }, isBeforeCut: true };
    }
    bytes += before.key.length + before.value.length;
    return event;
  }).filter(({ kind }) => watch.kinds.includes(kind));
}

function firstRevisionWithEvents(
  watch: WatchRecord,
  store: ModelStore,
  { from, through }: { readonly from: number; readonly through: number },
): number | null {
  for (let revision = from; revision <= through; revision++) {
    if (expectedEventsAtRevision(watch, store, revision).length > 0) return revision;
  }
  return null;
}

function eventOf({ key, record, before }: ReferenceChange): KvEvent {
  if (record !== null) return { kind: "put", record, before };
  return { kind: "delete", key, before: before! };
}

function watchViolationFinding(
  watch: WatchRecord,
  { fault, place }: { readonly fault: string; readonly place: number },
): Finding {
  const told = watch.messages.slice(Math.max(0, place - SHOWN_MESSAGES), place + 1);
  return {
    rule: HISTORY_RULES.watch,
    evidence: [
      `Watch ${watch.name} from revision ${watch.revision}: ${fault}`,
      ...told.map(({ kind, revision, node, at }) =>
        `  ${Math.round(at.timeMs)} ms, ${node}: ${kind} ${revision}`
      ),
    ].join("\n"),
    operations: [],
  };
}

function describeEvents(events: readonly KvEvent[]): string {
  return `[${
    events.map((event) => {
      if (event.kind === "delete") return `delete ${JSON.stringify(event.key)}`;
      const { key, version } = event.record;
      return `put ${JSON.stringify(key)} version ${version} after ${event.before?.version ?? 0}`;
    }).join(", ")
  }]`;
}

const SHOWN_MESSAGES = 8;

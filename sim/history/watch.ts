// I27: A watch delivers every revision from its start on that changed a watched key. It delivers
// each once, in order and whole, with the previous values. A bookmark never passes an undelivered
// event. If the history was compacted, the watch says so instead of leaving a gap.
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

/** One watch, over all connections and nodes on which its client followed it. */
export interface WatchRecord extends KeyRange {
  /** The name of the watch in findings. */
  readonly name: string;
  /** The first revision asked for. */
  readonly revision: number;
  /** Kinds of events. */
  readonly kinds: readonly KvEvent["kind"][];
  /** The messages that it received, in order. */
  readonly messages: readonly WatchedMessage[];
  /** Revision that it must have reached by its last message; null if it was broken off. */
  readonly endRevision: number | null;
}

/** One message of a watch. */
export type WatchedMessage =
  & {
    /** When it came. */
    readonly at: Moment;
    /** The node that sent it. */
    readonly node: string;
    /** Revision of the message. */
    readonly revision: number;
  }
  & (
    | {
      /** All that the revision changed. */
      readonly kind: "events";
      /** In the order of the keys. */
      readonly events: readonly KvEvent[];
    }
    | {
      /**
       * `bookmark`: all events up to the revision were delivered. `compacted`: the past up to it was
       * deleted; the client continued from there.
       */
      readonly kind: "bookmark" | "compacted";
    }
  );

/** Finds the first event that a watch missed, or the first wrong message. */
export function checkWatch(watch: WatchRecord, store: ModelStore): Finding[] {
  let next = watch.revision;
  for (const [place, message] of watch.messages.entries()) {
    const fault = faultOf(message, { watch, store, next });
    if (fault !== null) return [findingOf(watch, { fault, place })];
    next = Math.max(next, message.revision + 1);
  }
  const { endRevision } = watch;
  if (endRevision === null || next > endRevision) return [];
  const missed = firstChange(watch, store, { from: next, through: endRevision });
  if (missed === null) return [];
  const fault = `revision ${missed} changed a watched key and was never told`;
  return [findingOf(watch, { fault, place: watch.messages.length })];
}

/** Every revision that a watch has seen, for the order of real time. */
export function observationsOf({ messages }: WatchRecord): { at: Moment; revision: number }[] {
  return messages.filter(({ kind }) => kind === "events")
    .map(({ at, revision }) => ({ at, revision }));
}

interface ExpectedPosition {
  readonly watch: WatchRecord;
  readonly store: ModelStore;
  /** The first revision not yet told. */
  readonly next: number;
}

function faultOf(message: WatchedMessage, { watch, store, next }: ExpectedPosition): string | null {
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
  const missed = firstChange(watch, store, { from: next, through });
  if (missed !== null) return `revision ${missed} was passed over by ${kind} of ${revision}`;
  if (message.kind !== "events") return null;
  const expected = eventsAt(watch, store, revision);
  return isSame(expected, message.events)
    ? null
    : `revision ${revision} was told as ${show(message.events)}, and was ${show(expected)}`;
}

/** Returns the events of a revision. The previous values after the first MiB are left out. */
function eventsAt(watch: WatchRecord, store: ModelStore, revision: number): KvEvent[] {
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

function firstChange(
  watch: WatchRecord,
  store: ModelStore,
  { from, through }: { readonly from: number; readonly through: number },
): number | null {
  for (let revision = from; revision <= through; revision++) {
    if (eventsAt(watch, store, revision).length > 0) return revision;
  }
  return null;
}

function eventOf({ key, record, before }: ReferenceChange): KvEvent {
  if (record !== null) return { kind: "put", record, before };
  return { kind: "delete", key, before: before! };
}

function findingOf(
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

function show(events: readonly KvEvent[]): string {
  return `[${
    events.map((event) => {
      if (event.kind === "delete") return `delete ${JSON.stringify(event.key)}`;
      const { key, version } = event.record;
      return `put ${JSON.stringify(key)} version ${version} after ${event.before?.version ?? 0}`;
    }).join(", ")
  }]`;
}

const SHOWN_MESSAGES = 8;

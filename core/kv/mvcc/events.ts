// Events of a revision, computed from the history. A watch needs no buffer, only the revision it has
// reached.

import { invariant } from "../../assert.ts";
import { LIMITS } from "../../limits.ts";
import type { ChangeLog } from "./change_log.ts";
import type { Key } from "../records/key.ts";
import type { ReadableKeys } from "./range.ts";
import type { KvRecord } from "../records/record.ts";

/** A change of a key. */
export type KvEvent = PutEvent | DeleteEvent;

/** A write of a key. */
export interface PutEvent {
  /** The kind of event. */
  readonly kind: "put";
  /** The new record. */
  readonly record: KvRecord;
  /** The previous record, or null. */
  readonly before: KvRecord | null;
  /**
   * Set if the value in `before` is left empty, because the revision's earlier events already carry
   * 1 MiB of previous records, or because the watch asked for no previous values.
   */
  readonly isBeforeCut?: true;
}

/** The deletion of a key, by a client or because its lease ended. */
export interface DeleteEvent {
  /** The kind of event. */
  readonly kind: "delete";
  /** The key. */
  readonly key: Key;
  /** The previous record. */
  readonly before: KvRecord;
  /**
   * Set if the value in `before` is left empty, because the revision's earlier events already carry
   * 1 MiB of previous records, or because the watch asked for no previous values.
   */
  readonly isBeforeCut?: true;
}

/** The parts of the state that events are computed from. */
interface EventSourceState extends ReadableKeys {
  readonly changes: Pick<ChangeLog, "keysAt">;
}

/**
 * Returns the events of `revision`, ordered by key. Each is computed on demand. The state may
 * change meanwhile, as long as it keeps the revision. Previous values are included only up to a
 * total of about 1 MiB, since one range deletion may remove gigabytes.
 *
 * @param isWanted Whether to return the event of a key.
 * @throws {InvariantViolation} if the revision is compacted or in the future
 */
export function* eventsAt(
  source: EventSourceState,
  revision: number,
  { isWanted }: { readonly isWanted: (key: Key) => boolean },
): Generator<KvEvent, undefined> {
  const left = { beforeBytes: LIMITS.listBytesMax };
  requireEventsReadable(source, revision);
  for (const key of source.changes.keysAt(revision).filter(isWanted)) {
    requireEventsReadable(source, revision);
    yield buildKeyEvent(source, key, { revision, left });
  }
}

function requireEventsReadable(source: EventSourceState, revision: number): void {
  invariant(
    revision > source.compactRevision && revision <= source.revision,
    "events are read only for a revision that is neither compacted nor in the future",
    () => ({ revision, compactRevision: source.compactRevision }),
  );
}

/**
 * Returns the event of a key that `revision` changed. `left.beforeBytes` is the remaining budget
 * for previous values: the size of the previous record is subtracted from it, and once it is used
 * up the previous value is left empty.
 */
export function buildKeyEvent(
  { records, history }: Pick<ReadableKeys, "records" | "history">,
  key: Key,
  { revision, left }: { readonly revision: number; readonly left: { beforeBytes: number } },
): KvEvent {
  const live = records.get(key);
  const isLive = live !== undefined && live.modRevision <= revision;
  const last = isLive ? undefined : history.last(key, revision);
  const put = isLive ? live : last?.record.modRevision === revision ? last.record : undefined;
  // This revision changed the key, so it replaced or deleted the version from the revision before.
  const ended = put === undefined ? last?.record : history.at(key, revision - 1);
  const isCut = left.beforeBytes <= 0;
  left.beforeBytes -= ended?.contentBytes ?? 0;
  const before = ended === undefined ? null : ended.toRecord({ keysOnly: isCut });
  const cut = isCut && before !== null ? { isBeforeCut: true } as const : {};
  if (put !== undefined) return { kind: "put", record: put.toRecord(), before, ...cut };
  invariant(before !== null, "a deleted key has a previous record");
  return { kind: "delete", key, before, ...cut };
}

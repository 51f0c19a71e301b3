// Differences between revisions. They cost as much as the changes in between, whatever the size of
// the store.

import {
  type ChangeJson,
  type ChangesAnswer,
  CompactedFailure,
  type DiffAnswer,
} from "@raftkv/core/api";
import type { Key, KeyRange, KvReader } from "@raftkv/core/kv";
import { keyText } from "../../json/kv_json.ts";
import { keyOfEvent } from "../watch_message.ts";
import type { Scan } from "./scan.ts";

/** Two readable revisions, the earlier one first. */
interface RevisionInterval {
  readonly from: number;
  readonly to: number;
}

/** How many of its changed keys each revision shows in a list of revisions. */
const KEYS_SHOWN_PER_REVISION = 5;

/** Counts the keys that differ between two revisions, and returns `limit` of them in order. */
export async function readDiff(
  scan: Scan,
  range: KeyRange,
  { from, to, limit }: RevisionInterval & { readonly limit: number },
): Promise<DiffAnswer> {
  const { view } = scan;
  const keys: Key[] = [];
  let count = 0;
  for await (const { revision, events } of scan.revisions(range, { from, to })) {
    for (const event of events) {
      // Count each key at exactly one of its events, so that no set of keys is needed: the event
      // that wrote its version at `to`, or, if the key is gone by then, the event that ended its
      // version at `from`.
      const last = await scan.get(keyOfEvent(event), { revision: to, keysOnly: true });
      const counts = last === undefined
        ? event.before !== null && event.before.modRevision <= from
        : last.modRevision === revision;
      if (counts && ++count <= limit) keys.push(keyOfEvent(event));
    }
  }
  const changes: ChangeJson[] = [];
  for (const key of keys.sort()) {
    changes.push(await modRevisionsBeforeAndAfter(scan, key, { from, to }));
  }
  return { changes, count, ...revisionWithTime(view, to) };
}

/** Returns the last `limit` revisions up to `to` that changed the range. */
export async function readChanges(
  scan: Scan,
  range: KeyRange,
  { to, limit }: { readonly to: number; readonly limit: number },
): Promise<ChangesAnswer> {
  const { view } = scan;
  const revisions: DiffAnswer[] = [];
  const kept = { from: view.compactRevision, to };
  try {
    for await (const { revision, events } of scan.revisions(range, kept)) {
      if (revisions.length === limit) return { revisions, next: revision, revision: to };
      const changes = events.slice(0, KEYS_SHOWN_PER_REVISION).map((event) => ({
        key: keyText(keyOfEvent(event)),
        before: event.before?.modRevision ?? 0,
        after: event.kind === "put" ? revision : 0,
      }));
      revisions.push({ changes, count: events.length, ...revisionWithTime(view, revision) });
    }
  } catch (error) {
    // The history was compacted during the scan, so the list ends here.
    if (!(error instanceof CompactedFailure)) throw error;
  }
  return { revisions, next: null, revision: to };
}

/** Returns a revision with its time, if that is known. */
export function revisionWithTime(
  { times }: Pick<KvReader, "times">,
  revision: number,
): { readonly revision: number; readonly timeMs?: number } {
  const timeMs = times.timeOf(revision);
  return timeMs === undefined ? { revision } : { revision, timeMs };
}

async function modRevisionsBeforeAndAfter(
  scan: Scan,
  key: Key,
  { from, to }: RevisionInterval,
): Promise<ChangeJson> {
  const at = async (revision: number) =>
    (await scan.get(key, { revision, keysOnly: true }))?.modRevision ?? 0;
  return { key: keyText(key), before: await at(from), after: await at(to) };
}

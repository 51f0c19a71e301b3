// The watch of a prefix, an extension of KV Connect. It is a range watch of the store in the protocol's
// format, so it sends every change, and a slow client catches up from the history.

import type { KvEvent } from "@raftkv/core/kv";
import { type KvEntry, WATCH_OUTPUT } from "@raftkv/core/kv-connect";
import { keyOfEvent } from "../operations/watch_message.ts";
import { MultiWatchSession, type WatchFormat } from "../service/watches/range_watch.ts";
import { type Steps, workUnitsForBytes } from "../steps.ts";
import type { KeysWatch } from "../websocket/deno_kv_watches.ts";
import { type DatabaseCall, readLinearizably } from "./call.ts";
import { revisionOf, toKvEntry, versionstampOf } from "./entries.ts";

/** The time after which an idle watch gets a message. */
export const KEEP_ALIVE_INTERVAL_MS = 5_000;

const COMPACTED = WATCH_OUTPUT.encode({ isCompacted: true });

/**
 * Opens a watch of the changes below a prefix that follow a versionstamp.
 *
 * @throws {ApiError} if it is malformed, or its first read fails
 */
export async function openPrefixWatch(
  call: DatabaseCall,
  { prefix, after }: { readonly prefix: string; readonly after: string },
): Promise<KeysWatch> {
  const { node: { service }, caller, database } = call;
  const range = database.rangeOf(`${prefix}\0`, `${prefix}\xff`);
  const start = revisionOf(after);
  const needs = [{ kind: "range", mode: "read", range }] as const;
  const latest = await readLinearizably(call, { needs, respond: ({ revision }) => revision });
  const session = new MultiWatchSession(service, caller, formatOf(call));
  const watch = { ...range, id: 0, session, next: start + 1, ...EVERY_CHANGE };
  session.add(watch);
  service.monitor.streamedWatches++;
  const close = () => void (session.close() && service.monitor.streamedWatches--);
  // A versionstamp that the store has not reached is that of another store.
  let first: Uint8Array | null = start > latest ? COMPACTED : progressOf(start);
  return {
    async next() {
      const parts = first === null ? await nextParts() : [first];
      first = null;
      if (parts === null || parts[0] === COMPACTED) close();
      return parts;
    },
    close,
  };

  async function nextParts(): Promise<readonly Uint8Array[] | null> {
    const notice = await session.next(KEEP_ALIVE_INTERVAL_MS);
    if (notice.kind === "events") return [...notice.messages, progressOf(notice.revision)];
    if (notice.kind === "compacted") return [COMPACTED];
    // A node without a leader may miss writes. The client opens the watch again, and then also learns
    // of a permission that it has lost.
    const isServed = notice.kind === "idle" && service.servingLeaderId !== null;
    return isServed ? [progressOf(session.revisionOf(watch))] : null;
  }
}

const EVERY_CHANGE = { kinds: ["put", "delete"], previous: "none", isCurrent: false } as const;

function progressOf(revision: number): Uint8Array {
  return WATCH_OUTPUT.encode({ through: versionstampOf(revision) });
}

function formatOf(call: DatabaseCall): WatchFormat<Uint8Array> {
  return {
    nameOf: () => `kv connect ${call.isDenoClient} ${call.takesJson}`,
    isBatched: true,
    *build(events: readonly KvEvent[], revision: number): Steps<Uint8Array> {
      const changes: KvEntry[] = [];
      for (const event of events) {
        const key = call.database.tupleOf(keyOfEvent(event));
        yield workUnitsForBytes(keyOfEvent(event).length);
        if (key === null) continue;
        changes.push(
          event.kind === "put"
            ? yield* toKvEntry(key, event.record, call)
            : { key, versionstamp: versionstampOf(revision) },
        );
      }
      return WATCH_OUTPUT.encode({ changes });
    },
  };
}

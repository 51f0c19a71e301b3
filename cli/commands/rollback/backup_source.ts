// Reads the past of a prefix from a backup. A backup has the history of its time, so it can show any
// moment of the hour before it.

import { type Client, type PastEntry, RawValue } from "@raftkv/client";
import { LIMITS } from "@raftkv/core";
import { escapeBytes } from "@raftkv/core/codec";
import { type Key, keyFromBytes, type KvRecord, type KvView, prefixEnd } from "@raftkv/core/kv";
import type { ScheduledBackup, StoreBackups } from "@raftkv/server/backup-files";
import type { CliContext } from "../../context.ts";
import { CommandFailure } from "../../failures.ts";
import { describeTime, type Moment, type Point, pointOf } from "../../parse/moment.ts";
import { loadStoreBackup } from "../snapshot/backup_file.ts";
import { storesIn } from "../snapshot/list.ts";

/** The keys of a prefix at one revision of a backup. */
export interface BackupSource {
  /** The file. */
  readonly from: string;
  readonly revision: number;
  /** The time of the state, if it is known. */
  readonly timeMs: number | undefined;
  readonly entries: Iterable<PastEntry>;
}

/**
 * Returns the latest state up to a moment that a backup has, or one of the backups in a directory.
 *
 * @throws {CommandFailure} if all of them begin later
 */
export async function backupSource(
  { context, client }: { readonly context: CliContext; readonly client: Client },
  { path, prefix, moment = { revision: Infinity } }: {
    readonly path: string;
    readonly prefix: string;
    readonly moment: Moment | undefined;
  },
): Promise<BackupSource> {
  const point = await pointOf(client, moment);
  const { clusterId, storeId = null } = await client.status();
  for await (const from of candidatesFor(path, { point, running: { clusterId, storeId } })) {
    const { summary: { header }, machine } = await loadStoreBackup(context, from);
    const view = machine.view();
    const isAfterEnd = "revision" in point
      ? point.revision >= header.revision
      : point.timeMs >= header.takenAtMs;
    const revision = isAfterEnd ? header.revision : revisionIn(view, point);
    if (revision === undefined) continue;
    // A store that began anew after a loss has the same cluster id, and gives the same ids to other leases.
    const isOwn =
      mayBeOf({ clusterId, storeId }, { ...header.identity, storeId: machine.storeId }) &&
      header.revision <= (await client.revisionAt({})).revision;
    const timeMs = isAfterEnd ? header.takenAtMs : view.times.timeOf(revision);
    return { from, revision, timeMs, entries: entriesOf(view, { prefix, revision, isOwn }) };
  }
  const what = "revision" in point ? `revision ${point.revision}` : describeTime(point.timeMs);
  const message =
    `Cannot read ${what} from "${path}": Its history begins later; use an older backup`;
  throw new CommandFailure(message, { code: "compacted" });
}

type StoreIds = Pick<ScheduledBackup, "clusterId" | "storeId">;

/** Whether a backup is of a store, or of its cluster from a time without the id of a store. */
function mayBeOf(store: StoreIds, { clusterId, storeId }: StoreIds): boolean {
  return clusterId === store.clusterId && (storeId === null || storeId === store.storeId);
}

/**
 * Yields the files that may have the point: those of the running store, then those of the one before it.
 *
 * @throws {CommandFailure} if several stores came before it
 */
async function* candidatesFor(
  path: string,
  { point, running }: { readonly point: Point; readonly running: StoreIds },
): AsyncGenerator<string> {
  const found = path === "-" ? null : await Deno.stat(path).catch(() => null);
  if (found?.isDirectory !== true) return yield path;
  const stores = (await storesIn(path)).toSorted((a, b) => a.beginMs - b.beginMs);
  const own = stores.filter(({ latest }) => mayBeOf(running, latest));
  yield* around(point, own);
  const beginMs = own[0]?.beginMs ?? Infinity;
  const earlier = stores.filter((store) => !own.includes(store) && store.endMs <= beginMs);
  const isOne = earlier.every(({ latest }) => mayBeOf(earlier.at(-1)!.latest, latest));
  if (isOne) return yield* around(point, earlier);
  const names = earlier.map(({ name }) => name).join(", ");
  const message = `Cannot choose a backup in "${path}": It has those of the earlier stores ` +
    `${names}; name a file from raftkv snapshot list`;
  throw new CommandFailure(message, { code: "several_stores" });
}

/** Returns the first backup after the point, whose history may reach back to it, then the one before. */
function around(point: Point, stores: readonly StoreBackups[]): readonly string[] {
  const backups = stores.flatMap((store) => store.backups);
  const before = backups.findLastIndex(({ revision, takenAtMs }) =>
    "revision" in point ? revision < point.revision : takenAtMs < point.timeMs
  );
  return [backups[before + 1], backups[before]].flatMap((backup) => backup?.path ?? []);
}

function revisionIn({ times, compactRevision }: KvView, point: Point): number | undefined {
  if ("timeMs" in point) return times.revisionAt(point.timeMs);
  return point.revision >= compactRevision ? point.revision : undefined;
}

/** @param range `isOwn`: whether the backup is of the running cluster, whose lease ids it then shares. */
function* entriesOf(
  view: KvView,
  { prefix, revision, isOwn }: { prefix: string; revision: number; isOwn: boolean },
): Generator<PastEntry> {
  const start = keyFromBytes(new TextEncoder().encode(prefix));
  const size = { limit: LIMITS.listItemsMax, bytesMax: LIMITS.listBytesMax };
  let after: Key | null | undefined;
  while (after !== null) {
    const place = after === undefined ? {} : { after };
    const page = view.range({ start, end: prefixEnd(start), revision, ...size, ...place });
    for (const record of page.records) {
      const lease = record.lease === undefined ? undefined : isOwn ? `${record.lease}` : null;
      yield { key: escapeBytes(record.key), raw: rawOf(record), lease };
    }
    after = page.next;
  }
}

/** Returns a value as a node sends it. */
function rawOf({ value, encoding }: KvRecord): RawValue {
  if (encoding === "bytes") return new RawValue(`"${value.toBase64()}"`, "base64");
  const text = decoder.decode(value);
  return new RawValue(encoding === "text" ? JSON.stringify(text) : text);
}

const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

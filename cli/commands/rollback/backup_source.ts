/**
 * Reads the past of a prefix from a backup. A backup has the history of its time, so it can show any
 * moment of the hour before it.
 *
 * @module
 */

import { type Client, type PastEntry, RawValue } from "@raftkv/client";
import { LIMITS } from "@raftkv/core";
import { escapeBytes } from "@raftkv/core/codec";
import { type Key, keyFromBytes, type KvRecord, type KvView, prefixEnd } from "@raftkv/core/kv";
import type { CliContext } from "../../context.ts";
import { CommandFailure } from "../../failures.ts";
import { describeTime, type Moment } from "../../parse/moment.ts";
import { loadBackup } from "../snapshot/backup_file.ts";
import { backupsIn } from "../snapshot/list.ts";

/** The keys of a prefix at one revision of a backup. */
export interface BackupSource {
  /** The file. */
  readonly from: string;
  readonly revision: number;
  /** The time of the state, if it is known. */
  readonly timeMs: number | undefined;
  readonly entries: Iterable<PastEntry>;
}

type Point = Exclude<Moment, { readonly agoMs: number }>;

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
  const point = "agoMs" in moment
    ? { timeMs: (await client.revisionAt({})).timeMs - moment.agoMs }
    : moment;
  for (const from of await candidatesFor(path, point)) {
    const { summary: { header }, machine } = await loadBackup(context, from);
    const view = machine.view();
    const isAfterEnd = "revision" in point
      ? point.revision >= header.revision
      : point.timeMs >= header.takenAtMs;
    const revision = isAfterEnd ? header.revision : revisionIn(view, point);
    if (revision === undefined) continue;
    // A store that began anew after a loss has the same id, and gives the same ids to other leases.
    const isOwn = header.identity.clusterId === (await client.status()).clusterId &&
      header.revision <= (await client.revisionAt({})).revision;
    const timeMs = isAfterEnd ? header.takenAtMs : view.times.timeOf(revision);
    return { from, revision, timeMs, entries: entriesOf(view, { prefix, revision, isOwn }) };
  }
  const what = "revision" in point ? `revision ${point.revision}` : describeTime(point.timeMs);
  const message =
    `Cannot read ${what} from "${path}": Its history begins later; use an older backup`;
  throw new CommandFailure(message, { code: "compacted" });
}

/** Returns the first backup after the point, whose history may reach back to it, then the one before. */
async function candidatesFor(path: string, point: Point): Promise<readonly string[]> {
  const found = path === "-" ? null : await Deno.stat(path).catch(() => null);
  if (found?.isDirectory !== true) return [path];
  const backups = await backupsIn(path);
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

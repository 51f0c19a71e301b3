// Reads the earlier state of a prefix from a backup. A backup includes the store's history, so it
// can show any revision that was not yet compacted, normally those of the hour before it.

import { type Client, type PastEntry, RawValue } from "@raftkv/client";
import { LIMITS } from "@raftkv/core";
import { escapeBytes } from "@raftkv/core/codec";
import {
  backupGroupsForRollback,
  backupsOfPreviousStore,
  mayBeBackupOf,
  type StoreIdentity,
} from "@raftkv/core/identity";
import { type Key, keyFromBytes, type KvReader, type KvRecord, prefixEnd } from "@raftkv/core/kv";
import type { StoreBackups } from "@raftkv/server/backup-files";
import type { Invocation } from "../../command.ts";
import { CommandFailure, UsageError } from "../../failures.ts";
import {
  type AbsoluteRevisionOrTime,
  describeTime,
  resolveRelativeTime,
  type RevisionOrTime,
} from "../../parse/revision_or_time.ts";
import { isTarget, loadKvMachineBackup } from "../snapshot/backup_file.ts";
import {
  allCorruptFailure,
  describeStores,
  IntactBackupFinder,
  readTarget,
  selectStore,
  severalStoresFailure,
} from "../snapshot/backup_target.ts";

/** The keys of a prefix at one revision of a backup. */
interface BackupSource {
  /** The path of the backup file. */
  readonly from: string;
  readonly revision: number;
  /** The time at which the store had this state, if it is known. */
  readonly timeMs: number | undefined;
  readonly entries: Iterable<PastEntry>;
  /** The corrupt backup files that were skipped, if any. */
  readonly damaged: readonly string[] | undefined;
  /** The stores whose backups were passed over, if any. */
  readonly otherStores: readonly string[] | undefined;
}

/**
 * A backup file to try. `others` lists the other stores with backups in its target, and is empty
 * with `--store`.
 */
interface CandidateBackup {
  readonly from: string;
  readonly others: readonly StoreBackups[];
}

/**
 * Returns the keys of a prefix as they were at `when`, or at the end of the backup if that is
 * earlier. `path` is a backup file, or a directory or a bucket to choose from.
 *
 * @throws {CommandFailure} if the history of every backup begins later
 */
export async function loadPrefixFromBackup(
  { invocation, client }: {
    readonly invocation: Invocation<never, "store">;
    readonly client: Client;
  },
  { path, prefix, when = { revision: Infinity } }: {
    readonly path: string;
    readonly prefix: string;
    readonly when: RevisionOrTime | undefined;
  },
): Promise<BackupSource> {
  const point = await resolveRelativeTime(client, when);
  const { clusterId, storeId = null } = await client.status();
  const running = { clusterId, storeId };
  const checker = new IntactBackupFinder(invocation);
  for await (
    const { from, others } of findCandidateBackups(path, { invocation, point, running, checker })
  ) {
    const { summary: { header }, machine } = await loadKvMachineBackup(invocation.context, from);
    const isAfterEnd = "revision" in point
      ? point.revision >= header.revision
      : point.timeMs >= header.takenAtMs;
    const revision = isAfterEnd ? header.revision : resolveRevisionInBackup(machine, point);
    if (revision === undefined) continue;
    // A store that began anew after a loss has the same cluster id, and gives the same ids to other leases.
    const isOwn = mayBeBackupOf(running, { ...header.identity, storeId: machine.storeId }) &&
      header.revision <= (await client.revisionAt({})).revision;
    const timeMs = isAfterEnd ? header.takenAtMs : machine.times.timeOf(revision);
    const entries = readPrefixAtRevision(machine, { prefix, revision, isOwn });
    if (others.length > 0) {
      await invocation.output.note(
        `passed over the backups of other stores; choose one with --store\n${
          describeStores(others)
        }`,
      );
    }
    const otherStores = others.length === 0 ? undefined : others.map(({ name }) => name);
    return { from, revision, timeMs, entries, damaged: checker.damaged, otherStores };
  }
  const what = "revision" in point ? `revision ${point.revision}` : describeTime(point.timeMs);
  const message =
    `Cannot read ${what} from "${path}": Its history begins later; use an older backup`;
  throw new CommandFailure(message, { code: "compacted" });
}

/**
 * Yields the backup files that may contain `point`: first those of the running store, then those of
 * the store before it.
 *
 * @throws {CommandFailure} if all are corrupt, or the operator must choose a store
 */
async function* findCandidateBackups(
  path: string,
  { invocation, point, running, checker }: {
    readonly invocation: Invocation<never, "store">;
    readonly point: AbsoluteRevisionOrTime;
    readonly running: StoreIdentity;
    readonly checker: IntactBackupFinder;
  },
): AsyncGenerator<CandidateBackup> {
  const name = invocation.flags.get("store");
  if (!await isTarget(path)) {
    if (name !== undefined) {
      throw new UsageError(`Cannot use --store: "${path}" is neither a directory nor a bucket`);
    }
    return yield { from: path, others: [] };
  }
  const contents = await readTarget(invocation, path);
  const all = contents.stores;
  const own = name === undefined
    ? backupGroupsForRollback(all, running)
    : (await selectStore(contents, name)).stores;
  const earlier = name === undefined ? backupsOfPreviousStore(own, all) : [];
  let hasIntact = false;
  for (const stores of [own, earlier]) {
    const others = name === undefined ? all.filter((store) => !stores.includes(store)) : [];
    for await (const from of intactBackupsAround(point, stores, checker)) {
      hasIntact = true;
      yield { from, others };
    }
  }
  if (name === undefined && own.length + earlier.length < all.length) {
    throw severalStoresFailure(path, all);
  }
  if (!hasIntact) throw allCorruptFailure(path);
}

/**
 * Yields the first intact backup at or after `point`, whose history may reach back to it, and then
 * the last intact backup before `point`.
 */
async function* intactBackupsAround(
  point: AbsoluteRevisionOrTime,
  stores: readonly StoreBackups[],
  checker: IntactBackupFinder,
): AsyncGenerator<string> {
  const backups = stores.flatMap((store) => store.backups);
  const beforeCount = 1 +
    backups.findLastIndex(({ revision, takenAtMs }) =>
      "revision" in point ? revision < point.revision : takenAtMs < point.timeMs
    );
  const after = await checker.firstIntact(backups.slice(beforeCount));
  if (after !== null) yield after.path;
  const before = await checker.firstIntact(backups.slice(0, beforeCount).reverse());
  if (before !== null) yield before.path;
}

function resolveRevisionInBackup(
  { times, compactRevision }: KvReader,
  point: AbsoluteRevisionOrTime,
): number | undefined {
  if ("timeMs" in point) return times.revisionAt(point.timeMs);
  return point.revision >= compactRevision ? point.revision : undefined;
}

/** @param range `isOwn`: whether the backup is of the running cluster, whose lease ids it then shares. */
function* readPrefixAtRevision(
  store: KvReader,
  { prefix, revision, isOwn }: { prefix: string; revision: number; isOwn: boolean },
): Generator<PastEntry> {
  const start = keyFromBytes(new TextEncoder().encode(prefix));
  const size = { limit: LIMITS.listItemsMax, bytesMax: LIMITS.listBytesMax };
  let after: Key | null | undefined;
  while (after !== null) {
    const place = after === undefined ? {} : { after };
    const page = store.range({ start, end: prefixEnd(start), revision, ...size, ...place });
    for (const record of page.records) {
      const lease = record.lease === undefined ? undefined : isOwn ? `${record.lease}` : null;
      yield { key: escapeBytes(record.key), raw: rawValueOfRecord(record), lease };
    }
    after = page.next;
  }
}

/** Returns a value as a node sends it. */
function rawValueOfRecord({ value, encoding }: KvRecord): RawValue {
  if (encoding === "bytes") return new RawValue(`"${value.toBase64()}"`, "base64");
  const text = decoder.decode(value);
  return new RawValue(encoding === "text" ? JSON.stringify(text) : text);
}

const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

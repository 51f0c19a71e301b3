// Reads the earlier state of a prefix from a backup. A backup includes the store's history, so it
// can show any revision that was not yet compacted, normally those of the hour before it. In a
// target, the log after a backup gives the later ones.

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
import {
  chainFrom,
  type History,
  replayLog,
  type RestorePlan,
  type StoreBackups,
} from "@raftkv/server/backup-files";
import { BackupDamagedError } from "@raftkv/storage/backup";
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
  /** The path of the backup file, or the target if its log was needed too. */
  readonly from: string;
  /** The history in that target. */
  readonly store?: string;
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
  /** The histories in its target. */
  readonly histories: readonly History[];
}

/**
 * Returns the keys of a prefix as they were at `when`, or at the end of the backup and its log
 * if that is earlier. `path` is a backup file, or a directory or a bucket to choose from.
 *
 * @throws {CommandFailure} if the history of every backup begins later
 */
export async function loadPrefixFromBackup(
  { invocation, client }: {
    readonly invocation: Invocation<never, "store">;
    readonly client: Client;
  },
  { path, prefix, when }: {
    readonly path: string;
    readonly prefix: string;
    readonly when: RevisionOrTime | undefined;
  },
): Promise<BackupSource> {
  const point = await resolveRelativeTime(client, when ?? { revision: Infinity });
  const { clusterId, storeId = null } = await client.status();
  const running = { clusterId, storeId };
  const checker = new IntactBackupFinder(invocation);
  const candidates = findCandidateBackups(path, { invocation, point, running, checker });
  for await (const { from, others, histories } of candidates) {
    const { summary: { header }, machine } = await loadKvMachineBackup(invocation.context, from);
    // Without --to, the log would bring back the very mistake.
    const log = when && endsBy(point, machine)
      ? planLogUpTo(point, { from, histories })
      : undefined;
    const endMs = log ? (await replayLog(machine, log)).timeMs : header.takenAtMs;
    const isAfterEnd = "revision" in point
      ? point.revision >= machine.revision
      : point.timeMs >= endMs;
    const revision = isAfterEnd ? machine.revision : resolveRevisionInBackup(machine, point);
    if (revision === undefined) continue;
    // A store that began anew after a loss has the same cluster id, and gives the same ids to other leases.
    const isOwn = mayBeBackupOf(running, { ...header.identity, storeId: machine.storeId }) &&
      machine.revision <= (await client.revisionAt({})).revision;
    const timeMs = isAfterEnd ? endMs : machine.times.timeOf(revision);
    const entries = readPrefixAtRevision(machine, { prefix, revision, isOwn });
    if (others.length > 0) {
      await invocation.output.note(
        `passed over the backups of other stores; choose one with --store\n${
          describeStores(others)
        }`,
      );
    }
    const otherStores = others.length === 0 ? undefined : others.map(({ name }) => name);
    const source = log ? { from: path, store: log.history.name } : { from };
    return { ...source, revision, timeMs, entries, damaged: checker.damaged, otherStores };
  }
  const what = "revision" in point ? `revision ${point.revision}` : describeTime(point.timeMs);
  const message =
    `Cannot read ${what} from "${path}": Its history begins later; use an older backup`;
  throw new CommandFailure(message, { code: "compacted" });
}

/** Whether a state has no change after `point`. The date of its backup may be of a wrong clock. */
function endsBy(point: AbsoluteRevisionOrTime, { revision, times }: KvReader): boolean {
  return "revision" in point
    ? point.revision > revision
    : times.revisionAt(point.timeMs) === revision;
}

/**
 * Plans the replay of the log that follows a backup towards `point`, if it has any.
 *
 * @throws {BackupDamagedError} if a piece on the way is missing
 */
function planLogUpTo(
  point: AbsoluteRevisionOrTime,
  { from, histories }: Pick<CandidateBackup, "from" | "histories">,
): RestorePlan | undefined {
  const [history, rival] = histories.filter(({ bases }) => bases.some(({ path }) => path === from));
  const base = history?.bases.find(({ path }) => path === from);
  // Only the operator chooses between two histories.
  if (history === undefined || base === undefined || rival !== undefined) return undefined;
  const chain = chainFrom(base, history.pieces);
  const last = chain.findIndex(({ revision, timeMs }) =>
    "revision" in point ? revision >= point.revision : timeMs > point.timeMs
  );
  const isLater = ({ index }: { index: number }) => index > (chain.at(-1) ?? base).index;
  const [nextPiece, nextBase] = [history.pieces.find(isLater), history.bases.find(isLater)];
  // Rotation deletes the log between two backups as a whole.
  if (last < 0 && nextPiece !== undefined && nextPiece.index <= (nextBase?.index ?? Infinity)) {
    const reason =
      "The log that comes before it is missing: Choose a moment from raftkv snapshot list";
    throw new BackupDamagedError({ file: nextPiece.path, offsetBytes: 0, reason });
  }
  const pieces = last < 0 ? chain : chain.slice(0, last + 1);
  const momentMs = "timeMs" in point ? point.timeMs : Infinity;
  return pieces.length === 0 ? undefined : { history, base, pieces, momentMs };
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
    return yield { from: path, others: [], histories: [] };
  }
  const contents = await readTarget(invocation, path);
  const all = contents.stores;
  const { stores: selected, histories } = name === undefined
    ? contents
    : await selectStore(contents, name);
  const own = name === undefined ? backupGroupsForRollback(all, running) : selected;
  const earlier = name === undefined ? backupsOfPreviousStore(own, all) : [];
  let hasIntact = false;
  for (const stores of [own, earlier]) {
    const others = name === undefined ? all.filter((store) => !stores.includes(store)) : [];
    for await (const from of intactBackupsAround(point, stores, checker)) {
      hasIntact = true;
      yield { from, others, histories };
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

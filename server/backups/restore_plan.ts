// Chooses the files from which a moment is restored. It never settles for an older state than the one
// that was asked for.

import { BackupDamagedError } from "@raftkv/storage/backup";
import type { RestoreSource } from "../config/restore_setting.ts";
import {
  type Base,
  baseOf,
  describeSpan,
  type History,
  readHistories,
  spansOf,
  storeNamesIn,
  type TargetListing,
} from "./catalog.ts";
import { readHeader } from "./files.ts";
import { chainFrom, type ChainPoint, type LogPiece } from "./log_chain.ts";
import type { BackupTarget } from "./target.ts";

/** The backups do not hold what was asked for, or the operator must choose. */
export class RestoreChoiceError extends Error {
  /** Always `RestoreChoiceError`. */
  override readonly name = "RestoreChoiceError";
}

/** The way to one state. */
export interface RestorePlan {
  /** The history that has the state. */
  readonly history: History;
  /** The backup to load. */
  readonly base: Base;
  /** The pieces to replay after it. */
  readonly pieces: readonly LogPiece[];
  /** The replay ends before the first entry with a later date; infinity for the latest state. */
  readonly momentMs: number;
}

/**
 * Returns the one history of a target that a name stands for; null if it has none.
 *
 * @throws {RestoreChoiceError} if there are several
 */
export async function findHistory(listing: TargetListing, name: string): Promise<History | null> {
  const histories = await readHistories(listing, name);
  if (histories.length <= 1) return histories[0] ?? null;
  const choices = histories.map((each) => `${each.name} (${describeMoments(each)})`);
  throw new RestoreChoiceError(
    `The store ${name} has several histories, since a disk was rolled back or copied: Choose one ` +
      `of ${choices.join(", ")}`,
  );
}

/** Returns the history that consists of one backup file. */
export async function historyOfFile(target: BackupTarget, path: string): Promise<History> {
  const bases = [baseOf(path, await readHeader(target, path))];
  return { name: path, target, bases, pieces: [], unreadable: [] };
}

/** Returns the error for a store that none of the targets has. */
export function noSuchStoreError(
  { name }: Pick<RestoreSource, "name">,
  listings: readonly TargetListing[],
): RestoreChoiceError {
  const places = listings.map((listing) =>
    `"${listing.target.location}" has ${storeNamesIn(listing).join(", ") || "none"}`
  );
  return new RestoreChoiceError(
    `There are no backups of the store ${name}: ${places.join(", and ")}`,
  );
}

/** Returns the newest state of a history; undefined if none of its backups can be read. */
export function tipOf({ bases, pieces }: History): Base | LogPiece | undefined {
  return [...bases, ...pieces].sort((a, b) => a.index - b.index).at(-1);
}

/**
 * Plans the restore of a moment, or of the latest state.
 *
 * @throws {RestoreChoiceError} if the moment is not kept
 * @throws {BackupDamagedError} if a piece before the latest state is missing
 * @throws the error of a backup that is needed, and cannot be read
 */
export function planRestore(history: History, momentMs: number | null): RestorePlan {
  const untilMs = momentMs ?? Infinity;
  const base = baseBefore(history, untilMs);
  const chain = base === undefined ? [] : chainFrom(base, history.pieces);
  const reaching = chain.findIndex(({ timeMs }) => timeMs > untilMs);
  const pieces = reaching < 0 ? chain : chain.slice(0, reaching + 1);
  const plan = base && { history, base, pieces, momentMs: untilMs };
  const end: ChainPoint | undefined = chain.at(-1) ?? base;
  // A backup without further changes shows that the state has lasted until its date.
  const hasLasted = ({ timeMs, index, revision }: ChainPoint) =>
    timeMs >= untilMs && (index <= end!.index || revision === end!.revision);
  if (plan && [...pieces, ...history.bases].some(hasLasted)) return plan;

  const isLater = (point: ChainPoint) => point.index > (end?.index ?? 0);
  const [nextBase, nextPiece] = [history.bases.find(isLater), history.pieces.find(isLater)];
  const unread = history.unreadable.findLast(({ revision }) => revision > (end?.revision ?? 0));
  const isSkipped = unread !== undefined && unread.revision < (nextBase?.revision ?? Infinity);
  if (isSkipped && (unread.takenAtMs <= untilMs || !plan)) throw unread.error;
  // A later backup of the same revision shows that no key has changed in between.
  const isComplete = nextBase === undefined
    ? nextPiece === undefined && !isSkipped
    : nextBase.revision === end?.revision;
  if (plan && isComplete) return plan;
  const kept = `These moments can be restored: ${describeMoments(history)}`;
  if (momentMs !== null) {
    const moment = new Date(momentMs).toISOString();
    throw new RestoreChoiceError(`The store ${history.name} is not kept as of ${moment}. ${kept}`);
  }
  const lacking = end === undefined ? "backup" : `log after entry ${end.index}`;
  const reason = `The ${lacking} that comes before it is missing. ${kept}`;
  throw new BackupDamagedError({ file: nextPiece!.path, offsetBytes: 0, reason });
}

/** Returns the backup from which the log leads to a moment. */
function baseBefore({ bases, pieces }: History, untilMs: number): Base | undefined {
  const isBefore = ({ timeMs }: ChainPoint) => timeMs <= untilMs;
  if (bases.every(isBefore) && pieces.every(isBefore)) return bases.at(-1);
  // A clock that was behind may have given a later state an early date, so the closest date counts.
  const earlier = bases.filter(isBefore);
  let base = earlier.toSorted((a, b) => a.timeMs - b.timeMs).at(-1);
  // Two members may back up the same revision, and the log may continue only the one with the earlier date.
  for (const other of earlier) {
    const end = chainFrom(base!, pieces).at(-1) ?? base!;
    if (isBefore(end) && other.index > end.index && other.revision === end.revision) base = other;
  }
  return base;
}

function describeMoments(history: History): string {
  return spansOf(history).map(describeSpan).join(", ") || "none";
}

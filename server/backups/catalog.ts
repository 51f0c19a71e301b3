// What a target can restore: the histories of its stores, and the moments of each. It only reads.

import { BackupDamagedError, type BackupHeader } from "@raftkv/storage/backup";
import { parseScheduledBackupNames, readHeader, type ScheduledBackup } from "./files.ts";
import {
  chainFrom,
  chainPointOf,
  type LogPiece,
  parsePieceNames,
  splitByHistory,
  type StoredPoint,
} from "./log_chain.ts";
import { storesOf } from "./stores.ts";
import { type BackupTarget, pathIn } from "./target.ts";

/** The files of a target, by their names alone. */
export interface TargetListing {
  /** The target. */
  readonly target: BackupTarget;
  /** Its backups, in the order of their revisions. */
  readonly backups: readonly ScheduledBackup[];
  /** The paths of the backups of which a part is missing. */
  readonly incomplete: ReadonlySet<string>;
  /** The pieces of its log, in the order of their first entries. */
  readonly pieces: readonly LogPiece[];
}

/** A backup whose header could be read. */
export interface Base extends StoredPoint {
  /** Its header. */
  readonly header: BackupHeader;
  /** Whether a node has marked it as `.lost`. */
  readonly isOfLostHistory?: boolean;
}

/** One line of states of a store. A store has several if a disk was rolled back or cloned. */
export interface History {
  /** The name of the store, followed by a dot and the last epoch if it has several histories. */
  readonly name: string;
  /** The target that has it. */
  readonly target: BackupTarget;
  /** Its backups, oldest first. */
  readonly bases: readonly Base[];
  /** Its pieces, in the order of their first entries. */
  readonly pieces: readonly LogPiece[];
  /** The backups of the store whose headers cannot be read, and why. */
  readonly unreadable: readonly (ScheduledBackup & { readonly error: unknown })[];
}

/** Lists a target. */
export async function listTarget(target: BackupTarget): Promise<TargetListing> {
  // The log comes first, so that the backup before each listed piece is listed too.
  const pieces = parsePieceNames(await target.list("log/"), target.location);
  const files = await target.list("");
  const backups = parseScheduledBackupNames(files.map(({ name }) => name), target.location);
  const incomplete = files.filter((file) => file.isIncomplete).map(({ name }) =>
    pathIn(target.location, name)
  );
  return { target, backups, incomplete: new Set(incomplete), pieces };
}

/** Returns the names of the stores in a listing, without those of their histories. */
export function storeNamesIn(
  { backups, pieces }: Pick<TargetListing, "backups" | "pieces">,
): string[] {
  const names = storesOf(backups).map(({ name, latest }) => latest.storeId ?? name);
  return [...new Set([...names, ...pieces.map(({ storeId }) => storeId)])];
}

/**
 * Returns the histories that a name stands for: all of the store `ID`, those with backups that are
 * marked for `ID.lost`, and for `ID.EPOCH` the one that ends in that epoch.
 */
export async function readHistories(listing: TargetListing, name: string): Promise<History[]> {
  const { target } = listing;
  const [store = name, suffix] = name.startsWith("unknown-") ? [] : name.split(".");
  const backups = storesOf(listing.backups)
    .filter((group) => (group.latest.storeId ?? group.name) === store)
    .flatMap((group) => group.backups);
  const pieces = listing.pieces.filter(({ storeId }) => storeId === store);
  const bases: Base[] = [];
  const unreadable: History["unreadable"][number][] = [];
  for (const backup of backups) {
    if (listing.incomplete.has(backup.path)) {
      const damage = { file: backup.path, offsetBytes: 0, reason: "One of its objects is missing" };
      unreadable.push({ ...backup, error: new BackupDamagedError(damage) });
      continue;
    }
    await readHeader(target, backup.path).then(
      (header) => bases.push({ ...backup, ...baseOf(backup.path, header) }),
      (error) => unreadable.push({ ...backup, error }),
    );
  }
  const lines = splitIntoLines([...bases, ...pieces]);
  if (lines.length === 0 && unreadable.length > 0) lines.push({ epoch: null, points: new Set() });
  return lines.map(({ epoch, points }) => ({
    name: lines.length === 1 ? store : `${store}.${epoch}`,
    epoch,
    target,
    bases: bases.filter((base) => points.has(base)).sort((a, b) => a.index - b.index),
    pieces: pieces.filter((piece) => points.has(piece)),
    unreadable,
  })).filter(({ epoch, bases }) =>
    suffix === undefined ||
    (suffix === "lost" ? bases.some((base) => base.isOfLostHistory) : suffix === epoch)
  );
}

/** Describes a backup file by its header. */
export function baseOf(path: string, header: BackupHeader): Base {
  const { point, revision, takenAtMs: timeMs } = header;
  return { ...chainPointOf(point, { revision, timeMs }), path, header };
}

/**
 * Groups points by the tips that they lead to. One that is older than anything known of a history
 * counts as its past, unless a node has marked it as lost.
 */
function splitIntoLines(all: readonly (Base | LogPiece)[]) {
  const lines: { epoch: string | null; points: Set<Base | LogPiece> }[] = [];
  const newestFirst = all.toSorted((a, b) => b.index - a.index);
  const isLost = (point: Base | LogPiece) => "header" in point && point.isOfLostHistory === true;
  for (const tip of newestFirst) {
    if (lines.some(({ points }) => points.has(tip))) continue;
    const points = new Set([tip]);
    for (let next: typeof tip | undefined = tip, rest = newestFirst; next !== undefined;) {
      const { own, foreign } = splitByHistory<Base | LogPiece>(next, rest);
      for (const point of [next, ...own]) points.add(point);
      rest = rest.filter((point) =>
        !points.has(point) && !foreign.has(point) && point.index <= tip.index && !isLost(point)
      );
      next = rest[0];
    }
    lines.push({ epoch: tip.epoch, points });
  }
  return lines;
}

/** A stretch of time in which each moment can be restored. */
interface Span {
  /** Its first moment, in milliseconds since 1970. */
  readonly fromMs: number;
  /** Its last known moment. The last span of a history also serves all later ones. */
  readonly toMs: number;
  /** The revision at its end. */
  readonly revision: number;
}

/** Returns the moments of a history that can be restored, oldest first. */
export function spansOf({ bases, pieces }: History): Span[] {
  const spans: (Span & { readonly index: number })[] = [];
  for (const base of bases) {
    const { index, revision, timeMs } = chainFrom(base, pieces).at(-1) ?? base;
    const last = spans.at(-1);
    const continues = last !== undefined &&
      (base.index <= last.index || base.revision === last.revision);
    const toMs = Math.max(timeMs, base.timeMs, continues ? last.toMs : 0);
    spans.splice(continues ? -1 : Infinity, 1, {
      fromMs: continues ? last.fromMs : base.timeMs,
      toMs,
      revision,
      index,
    });
  }
  return spans.map(({ fromMs, toMs, revision }) => ({ fromMs, toMs, revision }));
}

/** Describes a span, with timestamps that `--restore` takes. */
export function describeSpan({ fromMs, toMs }: Span): string {
  const [from, to] = [fromMs, toMs].map((timeMs) => new Date(timeMs).toISOString());
  return from === to ? from! : `${from} to ${to}`;
}

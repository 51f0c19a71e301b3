// How the pieces of the log and the backups in a target fit together, by their names and headers alone.
//
// An epoch is a term of one history: a digest of its number, and of the index and time of its first
// entry. An epoch and an index thus identify a committed state, as a term and an index do in one log.
// A piece holds committed entries of one epoch, and names the epoch of the entry before them.
//
// So pieces need no lock and no conditional write. Two writers, or a repeated request, store equal
// entries twice. A disk that was rolled back begins another epoch, and so another history.

import { createHash } from "node:crypto";
import type { CommitWithTermHistory } from "@raftkv/core/identity";
import type { TermStart } from "@raftkv/core/raft";
import { pathIn, type StoredFile } from "./target.ts";

/** A committed state of a store. */
export interface ChainPoint {
  /** The index of its last entry. */
  readonly index: number;
  /** The epoch of that entry; null in a backup without a history of its terms. */
  readonly epoch: string | null;
  /** Its revision. For a piece that ends in the middle of an upload, a lower bound. */
  readonly revision: number;
  /** The date of its last entry, or of its backup, in milliseconds since 1970. */
  readonly timeMs: number;
  /** The states that it is known to follow: the last index of each epoch. */
  readonly ancestors: readonly { readonly epoch: string; readonly index: number }[];
  /** The lowest index of which its ancestors tell. */
  readonly floor: number;
}

/** A state that a file in a target ends with. */
export interface StoredPoint extends ChainPoint, Omit<StoredFile, "name"> {
  /** The path of the file. */
  readonly path: string;
}

/** A piece of the log, as its name describes it. It holds the entries after `floor`, up to `index`. */
export interface LogPiece extends StoredPoint {
  /** The cluster of its store. */
  readonly clusterId: string;
  /** The id of its store. */
  readonly storeId: string;
  /** The size of its content. */
  readonly sizeBytes: number;
}

/** Returns the epoch of a term. */
export function epochOf({ term, index, timeMs }: TermStart): string {
  return createHash("sha256").update(`${term} ${index} ${timeMs}`).digest("hex").slice(0, 12);
}

/** Returns the place in the chain of a backup or a running store. */
export function chainPointOf(
  { last, history }: CommitWithTermHistory,
  state: Pick<ChainPoint, "revision" | "timeMs">,
): ChainPoint {
  const terms = history?.terms ?? [];
  const ancestors = terms.map((start, at) => ({
    epoch: epochOf(start),
    index: (terms[at + 1]?.index ?? last.index + 1) - 1,
  }));
  const { revision, timeMs } = state;
  const [epoch, floor] = [ancestors.at(-1)?.epoch ?? null, terms[0]?.index ?? last.index];
  return { index: last.index, epoch, revision, timeMs, ancestors, floor };
}

/** Returns the name of a new piece after `previous`. Its `nonce` sets it apart from an equal one. */
export function pieceNameOf(
  piece: Omit<LogPiece, "path" | "ancestors" | "floor">,
  { previous, nonce }: { readonly previous: ChainPoint; readonly nonce: string },
): string {
  const { clusterId, storeId, timeMs, revision, index, epoch, sizeBytes } = piece;
  const range = `${previous.index}-${previous.epoch}-${index}-${epoch}`;
  return `raftkv-${clusterId}-${storeId}-${range}-${timeMs}-${revision}-${sizeBytes}-${nonce}.log`;
}

const PIECE_NAME_PATTERN =
  /^raftkv-(\w+)-(\w{16})-(\d{1,16})-(\w{12})-(\d{1,16})-(\w{12})-(\d{1,15})-(\d{1,16})-(\d+)-\w+\.log$/;

/** Returns the pieces among the files of a target's log, in the order of their first entries. */
export function parsePieceNames(files: readonly StoredFile[], location: string): LogPiece[] {
  return files.flatMap(({ name, ...facts }) => {
    const [, clusterId, storeId, floor, parent, index, epoch, timeMs, revision, sizeBytes] =
      PIECE_NAME_PATTERN.exec(name) ?? [];
    return clusterId === undefined ? [] : {
      ...facts,
      path: pathIn(location, `log/${name}`),
      clusterId,
      storeId: storeId!,
      index: Number(index),
      epoch: epoch!,
      revision: Number(revision),
      timeMs: Number(timeMs),
      ancestors: [{ epoch: parent!, index: Number(floor) }],
      floor: Number(floor),
      sizeBytes: Number(sizeBytes),
    };
  }).sort((a, b) => a.floor - b.floor);
}

/**
 * Sorts points by their relation to `tip`: `own` ones are proved to lead to it, and `foreign` ones are
 * proved not to. The others are older than anything that is known of its history.
 */
export function splitByHistory<Point extends ChainPoint>(
  tip: ChainPoint,
  points: readonly Point[],
): { readonly own: Set<Point>; readonly foreign: Set<Point> } {
  const ends = new Map<string | null, number>();
  let floor = Infinity;
  const learn = (point: ChainPoint) => {
    floor = Math.min(floor, point.floor);
    for (const { epoch, index } of [point, ...point.ancestors]) {
      if (epoch !== null) ends.set(epoch, Math.max(index, ends.get(epoch) ?? 0));
    }
  };
  learn(tip);
  const [own, foreign] = [new Set<Point>(), new Set<Point>()];
  for (const point of points.toSorted((a, b) => b.index - a.index)) {
    if (point.index <= (ends.get(point.epoch) ?? 0)) {
      own.add(point);
      learn(point);
    } else if (point.epoch !== null && point.index >= floor) foreign.add(point);
  }
  return { own, foreign };
}

/**
 * Returns the pieces that continue a state without a gap.
 *
 * @param pieces Those of the state's history, in the order of their first entries.
 */
export function chainFrom(start: ChainPoint, pieces: readonly LogPiece[]): LogPiece[] {
  const chain: LogPiece[] = [];
  let { index } = start;
  for (const piece of start.epoch === null ? [] : pieces) {
    if (piece.floor > index) break;
    if (piece.index <= index) continue;
    chain.push(piece);
    ({ index } = piece);
  }
  return chain;
}

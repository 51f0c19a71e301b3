// The pieces of a running store's log in one target, and their retention. A node deletes a piece only if
// its own committed history proves that the piece is of it.

import {
  chainFrom,
  type ChainPoint,
  type LogPiece,
  parsePieceNames,
  splitByHistory,
  type StoredPoint,
} from "./log_chain.ts";
import type { BackupTarget } from "./target.ts";

/** The least space that a file takes on a disk. */
const BLOCK_BYTES = 4_096;

/** Lists, adds and deletes the pieces of one store. */
export class StoredLog {
  readonly #target: BackupTarget;
  readonly #onProgress: () => void;
  /** The pieces of the store, in the order of their first entries. */
  #listed: LogPiece[] = [];
  /** The pieces that are proved to be of the node's history, in the order of their first entries. */
  #own: LogPiece[] = [];
  /** The intact backups of that history, newest first. */
  #bases: readonly StoredPoint[] = [];
  /** The pieces of the same store that are proved to be of another history. */
  foreign: readonly LogPiece[] = [];
  /** The last piece of each store in the target. */
  lastByStore: ReadonlyMap<string, LogPiece> = new Map();

  constructor(target: BackupTarget, onProgress: () => void) {
    this.#target = target;
    this.#onProgress = onProgress;
  }

  /** The newest state that a restore reaches; null if there is no backup of the node's history. */
  get end(): StoredPoint | null {
    const [base] = this.#bases;
    return base === undefined ? null : chainFrom(base, this.#own).at(-1) ?? base;
  }

  /** The space that the pieces of the node's history take. */
  get sizeBytes(): number {
    return spaceOf(this.#own);
  }

  /** The space that the pieces after the newest backup take. */
  get currentBytes(): number {
    return spaceOf(this.#own.filter(({ index }) => index > (this.#bases[0]?.index ?? 0)));
  }

  /** The paths of the own backups and pieces that lead to the pieces of another history. */
  get neededByForeign(): ReadonlySet<string> {
    const paths = new Set<string>();
    let end = -1;
    for (const { floor, index } of this.foreign) {
      const base = floor > end ? this.#bases.find((each) => each.index <= floor) : undefined;
      end = Math.max(end, index);
      if (base === undefined) continue;
      const before = this.#own.filter((piece) => piece.index > base.index && piece.floor < floor);
      for (const { path } of [base, ...before]) paths.add(path);
    }
    return paths;
  }

  /** Lists the pieces of a store, and returns them. Call `update` next. */
  async list(storeId: string): Promise<readonly LogPiece[]> {
    const pieces = parsePieceNames(await this.#target.list("log/"), this.#target.location);
    this.lastByStore = new Map(pieces.map((piece) => [piece.storeId, piece]));
    return this.#listed = pieces.filter((piece) => piece.storeId === storeId);
  }

  /** Sorts the pieces by history. `present` is the node's state, and `bases` are the intact backups. */
  update(present: ChainPoint, bases: readonly StoredPoint[]): void {
    const pieces = this.#listed;
    const { own, foreign } = splitByHistory(present, [...bases, ...pieces]);
    this.#bases = bases.filter((base) => own.has(base)).sort((a, b) => b.index - a.index);
    this.#own = pieces.filter((piece) => own.has(piece));
    this.foreign = pieces.filter((piece) => foreign.has(piece));
  }

  /** Records a piece that the node has stored. */
  add(piece: LogPiece): void {
    for (const pieces of [this.#listed, this.#own]) {
      pieces.splice(pieces.findLastIndex(({ floor }) => floor <= piece.floor) + 1, 0, piece);
    }
  }

  /**
   * Deletes the pieces before the newest backup that follow no backup, and the oldest of the others until
   * the log fits into `bytesMax`. The log between two backups goes as a whole.
   *
   * @param options With `keepsOrphans`, there may be further backups, which the node cannot read.
   */
  async trim(bytesMax: number, { keepsOrphans = false } = {}): Promise<void> {
    if (this.#bases.length === 0 || (keepsOrphans && this.sizeBytes <= bytesMax)) return;
    const kept = new Set<LogPiece>();
    let [sizeBytes, nextIndex] = [0, Infinity];
    for (const base of this.#bases) {
      const endIndex = nextIndex === Infinity
        ? Infinity
        : chainFrom(base, this.#own).at(-1)?.index ?? 0;
      // Equal pieces all stay, or two members could each delete the one that the other keeps.
      const span = this.#own.filter((piece) =>
        piece.index > base.index && piece.floor < Math.min(endIndex, nextIndex) && !kept.has(piece)
      );
      sizeBytes += spaceOf(span);
      if (sizeBytes > bytesMax && nextIndex < Infinity) break;
      for (const piece of span) kept.add(piece);
      nextIndex = base.index;
    }
    const needed = this.neededByForeign;
    await this.#remove(this.#own.filter((piece) => !kept.has(piece) && !needed.has(piece.path)));
  }

  /** Deletes all pieces of the node's history, so that only the backups remain. */
  clear(): Promise<void> {
    return this.#remove(this.#bases.length === 0 ? [] : this.#own);
  }

  /** Deletes from the newest on, so that the rest still follows its backup if this stops early. */
  async #remove(pieces: readonly LogPiece[]): Promise<void> {
    if (pieces.length === 0) return;
    // A power cut must not undo the change of the backups that has made these pieces needless.
    await this.#target.sync();
    const removed = new Set<LogPiece>();
    try {
      for (const piece of pieces.toReversed()) {
        await this.#target.remove(piece.path);
        removed.add(piece);
        this.#onProgress();
      }
    } finally {
      this.#listed = this.#listed.filter((piece) => !removed.has(piece));
      this.#own = this.#own.filter((piece) => !removed.has(piece));
    }
  }
}

function spaceOf(pieces: readonly LogPiece[]): number {
  return pieces.reduce((sum, { sizeBytes }) => sum + Math.ceil(sizeBytes / BLOCK_BYTES), 0) *
    BLOCK_BYTES;
}

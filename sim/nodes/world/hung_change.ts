// The fault in which one operation on the data directory hangs, while the rest of the disk works.

/**
 * The operations that can hang, as a verb and the beginning of a file name. `.` is the directory itself.
 * They cover each row of the list in server/flow/disk_operations.ts, except the reads.
 */
export const HUNG_CHANGES = [
  "sync wal-",
  "create wal.new",
  "sync wal.new",
  "rename wal.new",
  "remove wal-",
  "create snapshot.saving",
  "sync snapshot.saving",
  "rename snapshot.saving",
  "remove snapshot-",
  "sync snapshot.staged",
  "sync .",
  "sync applied.new",
  "sync reserve.part",
  "create scratch",
  "write scratch",
  "sync scratch",
  "truncate scratch",
] as const;

/** One of {@linkcode HUNG_CHANGES}. */
export type HungChangeKind = typeof HUNG_CHANGES[number];

/** Picks the next operation of one kind. That one hangs for as long as the drive has this fault. */
export class HungChange {
  /** Whether an operation has been picked. */
  hasStruck = false;
  readonly #start: string;

  constructor(kind: HungChangeKind, directory: string) {
    this.#start = kind.replace(" ", ` ${directory}/`);
  }

  /** Returns whether this operation, a verb and a path, is the one to hang. */
  maybeStrike(change: string): boolean {
    if (this.hasStruck || !change.startsWith(this.#start)) return false;
    return this.hasStruck = true;
  }
}

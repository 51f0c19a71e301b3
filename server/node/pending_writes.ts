// Tracks the disk writes that a replica is waiting for, so that the monitor can detect a hung disk.
// Each consists of several operations, which server/flow/disk_operations.ts lists.

/** A batch of the log, a received chunk of a snapshot, or the installation of a snapshot. */
type DiskWriteKind = "batch" | "chunk" | "install";

/**
 * Tracks the pending disk writes, at most one of each kind. Each step of progress gets a new
 * number, so an unchanged `oldest` means that a write is stuck.
 */
export class PendingDiskWrites {
  readonly #steps: Record<DiskWriteKind, number> = {
    batch: Infinity,
    chunk: Infinity,
    install: Infinity,
  };
  #lastStep = 0;

  /** The number of the step that has been pending longest; null if none is. */
  get oldest(): number | null {
    const step = Math.min(...Object.values(this.#steps));
    return step === Infinity ? null : step;
  }

  /** Whether a write of this kind is pending. */
  has(kind: DiskWriteKind): boolean {
    return this.#steps[kind] !== Infinity;
  }

  /** Records that a write has begun, or has advanced. */
  onStep(kind: DiskWriteKind): void {
    this.#steps[kind] = ++this.#lastStep;
  }

  /** Records that a write has ended. */
  onEnd(kind: DiskWriteKind): void {
    this.#steps[kind] = Infinity;
  }
}

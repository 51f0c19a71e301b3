// Decides when a node takes a snapshot and how much log it keeps. The "distance" between two
// snapshots is the number of bytes of log that are applied between them.

import { LIMITS } from "../../limits.ts";
import { type Entry, entrySizeBytes } from "../../raft/entry.ts";
import { INDEX_ZERO, type LogIndex } from "../../raft/ids.ts";
import type { Instant } from "../../raft/instant.ts";
import type { Random } from "../../random.ts";
import type { SnapshotDemand } from "../../raft/snapshot/snapshot_demand.ts";
import type { ReplicaOptions } from "../options.ts";
import type { SnapshotMeta } from "../../raft/snapshot/snapshot.ts";

/**
 * The minimum distance between snapshots is multiplied by this while a follower still needs the data
 * that the next snapshot would delete.
 */
const DISTANCE_FACTOR_WHILE_SENDING = 4;

/**
 * The distance between the snapshots of a large state, as a fraction of its size. A disk holds up to
 * three snapshots, two distances, and what is logged while a snapshot is written. That makes five times
 * the state.
 */
const DISTANCE_TO_STATE_RATIOS = { onDisk: 0.75, inMemory: 0.25 };

/**
 * While the disk has room, the bytes of an entry beyond this size count only for a fraction of the
 * distance. A start replays them many times faster than the same bytes of small entries.
 */
const FULLY_COUNTED_ENTRY_BYTES = 1_024;
const LARGE_ENTRY_BYTE_WEIGHT = 1 / 4;

/** The disk has room while its free space is this multiple of the next snapshot and the log since. */
const FREE_TO_NEEDED_BYTES_RATIO_MIN = 4;

/** While a snapshot is written, the log may grow by this fraction of the bytes written so far. */
const LOG_GROWTH_PER_SNAPSHOT_BYTE = 0.5;

/**
 * The next snapshot begins after a random fraction of the distance, between this value and 1. All
 * nodes apply the same log, and would otherwise write their snapshots at the same time.
 */
const JITTERED_DISTANCE_FRACTION_MIN = 0.75;

/**
 * If earlier runs left more log than this multiple of the distance, a snapshot has been put off for
 * too long.
 */
const RECOVERED_LOG_TO_DISTANCE_RATIO_MAX = 1.25;

/** On a nearly full disk, an early snapshot must free this many times its own size. */
const FREED_TO_SNAPSHOT_SIZE_RATIO_MIN = 1.25;

/** A snapshot that did not fit is tried again when the state has shrunk to this fraction. */
const RETRY_WHEN_SHRUNK_TO_FRACTION = 0.9;

/**
 * A snapshot that did not fit is tried again after this time: an operator may have freed space. A
 * leader refuses writes until then.
 */
export const SNAPSHOT_RETRY_MS = 5_000;

/**
 * How long a full disk waits for a snapshot to free space, before the state machine is asked to
 * shrink.
 */
const FULL_DISK_STATE_SHRINK_DELAY_MS = 2_000;

/**
 * A stored snapshot is oversized if it exceeds `STORED_TO_NEXT_SIZE_RATIO_MAX` times the expected size of the next
 * one, plus the minimum distance divided by `DISTANCE_TO_OVERSIZE_SLACK_RATIO`. It then contains mostly
 * deleted data.
 */
const STORED_TO_NEXT_SIZE_RATIO_MAX = 2;
const DISTANCE_TO_OVERSIZE_SLACK_RATIO = 4;

/**
 * Decides when a snapshot is due, mainly by the size of the log since the last one. Unless it runs
 * out of space, the disk keeps the log from the second newest snapshot on: if the newest one is
 * corrupt, the older one and the log still contain everything.
 */
export class SnapshotPolicy {
  readonly #logBytesMin: number;
  readonly #random: Random;
  #bytesSince: number;
  /** The part of `#bytesSince` that does not count while the disk has room. */
  #discountBytes = 0;
  #freeDiskBytes: (() => number) | undefined;
  #stateRatio = DISTANCE_TO_STATE_RATIOS.onDisk;
  /** By how much the log may run ahead of the snapshots, so that a burst of writes need not wait. */
  #marginBytes: number;
  /** How much of the snapshot in progress is written. */
  #writtenBytes = 0;
  /** Fraction of the distance after which the next snapshot begins; null until it is chosen. */
  #distanceFraction: number | null = null;
  #newest: SnapshotMeta | null;
  #olderBytes = 0;
  #saving = false;
  /**
   * Whether the last snapshot failed the check that it can be restored. Another one of the same
   * state would fail too.
   */
  #wasUnloadable = false;
  /**
   * Bytes of applied log that the newest snapshot does not cover: now, and when the snapshot in
   * progress began.
   */
  #uncovered = { bytes: 0, bytesAtBegin: 0 };
  /**
   * The last log index that earlier runs left, and the applied bytes between the newest snapshot
   * and that index.
   */
  #inherited = { index: INDEX_ZERO, bytes: 0 };
  /** Size of the state machine in the newest snapshot, and in the one that is being saved. */
  #machineBytes = { newest: 0, begun: 0 };
  #sizeOfMachine: () => number = () => 0;
  /** Since when the disk has been too full for log batches; infinity while it is not. */
  #diskFullSinceMs = Infinity;
  /**
   * How many snapshots in a row did not fit on the disk. `#triedBytes` is the expected size of the
   * last attempt.
   */
  #failures = 0;
  #triedBytes = 0;
  #failedAtMs = 0;

  /**
   * @param logBytesMin Minimum distance between snapshots in bytes of applied log. A large state waits for
   *   most of its own size, so that snapshots cost little more than what was written.
   * @param random Chooses how much earlier each snapshot begins.
   */
  constructor(logBytesMin: number, newest: SnapshotMeta | null, random: Random) {
    this.#logBytesMin = logBytesMin;
    this.#newest = newest;
    this.#bytesSince = 0;
    this.#marginBytes = logBytesMin / 2;
    this.#random = random;
  }

  /** Adapts the distances to where the log is kept. */
  fitTo(
    options: Pick<
      ReplicaOptions<unknown>,
      "isStorageInMemory" | "logMemoryBytes" | "freeDiskBytes"
    >,
  ): void {
    this.#freeDiskBytes = options.freeDiskBytes;
    const { isStorageInMemory = false, logMemoryBytes = LIMITS.logMemoryBytes } = options;
    if (isStorageInMemory) this.#stateRatio = DISTANCE_TO_STATE_RATIOS.inMemory;
    this.#marginBytes = Math.max(this.#marginBytes, logMemoryBytes);
  }

  /**
   * Returns by how many bytes the log may grow before writers must wait for the snapshot in progress,
   * or for the state machine. It is negative if the log has grown too much.
   *
   * @param unappliedBytes The size of the entries that are not applied yet.
   */
  logRoomBytes(unappliedBytes: number): number {
    // Without a snapshot in progress, the applied entries are within one distance.
    const aheadBytes = this.#saving
      ? this.#bytesSince - LOG_GROWTH_PER_SNAPSHOT_BYTE * this.#writtenBytes
      : 0;
    return this.#marginBytes - aheadBytes - unappliedBytes;
  }

  /** Notes how much of the snapshot in progress is written. */
  onProgress(writtenBytes: number): void {
    this.#writtenBytes = writtenBytes;
  }

  #distanceBytes(isOlderOnItsWay: boolean): number {
    return Math.max(
      this.#logBytesMin * (isOlderOnItsWay ? DISTANCE_FACTOR_WHILE_SENDING : 1),
      this.#stateRatio * (this.#newest?.sizeBytes ?? 0),
    );
  }

  /**
   * Whether the disk holds far more than the state needs: either an oversized snapshot, or a long
   * log that earlier runs left without taking the snapshot that was due.
   */
  get wastesSpace(): boolean {
    return this.#isOversized ||
      this.#counted(this.#inherited.bytes) >
        RECOVERED_LOG_TO_DISTANCE_RATIO_MAX * this.#distanceBytes(false);
  }

  /** Notes the last entry of the log that the node found at its start. */
  onRecovered(lastIndex: LogIndex): void {
    this.#inherited.index = lastIndex;
  }

  /** Counts an applied entry. */
  onApplied(entry: Entry): void {
    const sizeBytes = entrySizeBytes(entry);
    this.#bytesSince += sizeBytes;
    this.#discountBytes += (1 - LARGE_ENTRY_BYTE_WEIGHT) *
      Math.max(0, sizeBytes - FULLY_COUNTED_ENTRY_BYTES);
    this.#uncovered.bytes += sizeBytes;
    if (entry.index <= this.#inherited.index) this.#inherited.bytes += sizeBytes;
  }

  /**
   * Whether a snapshot should begin now.
   *
   * @param demand The needs of followers. A follower that is receiving the second newest snapshot,
   *   or the entries after it, would have to start over after each new snapshot, perhaps for ever.
   *   So the next snapshot then waits for `DISTANCE_FACTOR_WHILE_SENDING` times the minimum distance. A
   *   follower that needs a new snapshot gets it at once, even if others must start again.
   */
  isDue({ isOlderOnItsWay, isNeeded }: SnapshotDemand, { monotonicMs }: Instant): boolean {
    if (this.#saving) return false;
    if (isNeeded || this.#freesSpace(monotonicMs)) return true;
    const distanceBytes = this.#distanceBytes(isOlderOnItsWay);
    if (this.#bytesSince < distanceBytes * JITTERED_DISTANCE_FRACTION_MIN) return false;
    this.#distanceFraction ??= 1 - (1 - JITTERED_DISTANCE_FRACTION_MIN) * this.#random();
    return this.#counted(this.#bytesSince) >= distanceBytes * this.#distanceFraction;
  }

  /** Returns how much the log since the last snapshot counts toward the distance. */
  #counted(logBytes: number): number {
    const neededBytes = FREE_TO_NEEDED_BYTES_RATIO_MIN * (this.#nextBytes + this.#bytesSince);
    const hasRoom = !this.isShortOfRoom && (this.#freeDiskBytes?.() ?? 0) > neededBytes;
    // A start takes at most twice as long: it replays large entries twice as fast as it loads a snapshot.
    const discountBytesMax = this.#distanceBytes(false) + 2 * (this.#newest?.sizeBytes ?? 0);
    return hasRoom ? logBytes - Math.min(this.#discountBytes, discountBytesMax) : logBytes;
  }

  /**
   * The expected size of the next snapshot: the size of the newest one, adjusted by how much the
   * state machine has grown or shrunk since.
   */
  get #nextBytes(): number {
    const newestBytes = this.#newest?.sizeBytes ?? 0;
    return Math.max(0, newestBytes + this.#sizeOfMachine() - this.#machineBytes.newest);
  }

  /**
   * Whether a snapshot should begin early to free disk space. None does if the newest one covers all
   * applied entries, or the last one could not be restored.
   * - A snapshot that did not fit is retried at once, since storage has deleted what it could.
   *   After that, it is retried when the state has shrunk, and periodically.
   * - If the disk is too full for log batches, a snapshot begins if it frees clearly more than it
   *   takes. It replaces the newest snapshot and the log since.
   * - An oversized snapshot is replaced even if the disk has space.
   */
  #freesSpace(nowMs: number): boolean {
    if (this.#uncovered.bytes === 0 || this.#wasUnloadable) return false;
    if (this.#failures === 1) return true;
    const sizeBytes = this.#nextBytes;
    if (this.#failures > 1) {
      return sizeBytes < RETRY_WHEN_SHRUNK_TO_FRACTION * this.#triedBytes ||
        nowMs >= this.#failedAtMs + SNAPSHOT_RETRY_MS;
    }
    const newestBytes = this.#newest?.sizeBytes ?? 0;
    const freedBytes = newestBytes + this.#uncovered.bytes;
    if (
      this.#diskFullSinceMs < Infinity && freedBytes > FREED_TO_SNAPSHOT_SIZE_RATIO_MIN * sizeBytes
    ) {
      return true;
    }
    return this.#isOversized;
  }

  /** Whether a stored snapshot is far larger than the next one would be. */
  get #isOversized(): boolean {
    return Math.max(this.#newest?.sizeBytes ?? 0, this.#olderBytes) >
      STORED_TO_NEXT_SIZE_RATIO_MAX * this.#nextBytes +
        this.#logBytesMin / DISTANCE_TO_OVERSIZE_SLACK_RATIO;
  }

  /**
   * Sets the state machine whose size the policy tracks. It must currently hold the state of the
   * newest snapshot.
   */
  measure(machine: { readonly sizeBytes?: number }): void {
    this.#sizeOfMachine = () => machine.sizeBytes ?? 0;
    this.#machineBytes.newest = this.#sizeOfMachine();
  }

  /** Whether the state must shrink, since a snapshot does not fit or did not free enough space. */
  mustShrinkState(nowMs: number): boolean {
    return this.#failures > 1 || nowMs > this.#diskFullSinceMs + FULL_DISK_STATE_SHRINK_DELAY_MS;
  }

  /** Whether the disk is full, or its free space is needed for the next snapshot. */
  get isShortOfRoom(): boolean {
    return this.#diskFullSinceMs < Infinity || this.#failures > 0;
  }

  /** Handles a disk that became full for batches, or has free space again. */
  onDiskSpaceChanged(isShort: boolean, nowMs: number): void {
    this.#diskFullSinceMs = isShort ? nowMs : Infinity;
    // A snapshot that did not fit may fit now. Until it does, the node refuses writes.
    if (!isShort) this.#failures = Math.min(this.#failures, 1);
  }

  /** Notes that a snapshot of the present state begins. */
  onBegin(): void {
    this.#triedBytes = this.#nextBytes;
    this.#machineBytes.begun = this.#sizeOfMachine();
    this.#saving = true;
    this.#wasUnloadable = false;
    this.#uncovered.bytesAtBegin = this.#uncovered.bytes;
    this.#bytesSince = this.#discountBytes = 0;
    this.#writtenBytes = 0;
    this.#distanceFraction = null;
  }

  /**
   * Handles a durable snapshot.
   *
   * @returns The last log entry that can be deleted.
   */
  onSaved(meta: SnapshotMeta): LogIndex {
    this.#saving = false;
    this.#failures = 0;
    this.#uncovered.bytes -= this.#uncovered.bytesAtBegin;
    this.#uncovered.bytesAtBegin = 0;
    this.#inherited.bytes = 0;
    const older = this.#newest?.last.index ?? INDEX_ZERO;
    if (meta.last.index <= older) return older;
    this.#olderBytes = this.#newest?.sizeBytes ?? 0;
    this.#newest = meta;
    this.#machineBytes.newest = this.#machineBytes.begun;
    return older;
  }

  /**
   * Handles a snapshot that did not fit on the disk.
   *
   * @returns The last log entry that can be deleted if storage has no older snapshot.
   */
  onFailed(nowMs: number): LogIndex {
    this.#failedAtMs = nowMs;
    this.#saving = false;
    this.#failures++;
    return this.#newest?.last.index ?? INDEX_ZERO;
  }

  /**
   * Handles a snapshot that the state machine could not restore. The next one is due after the
   * usual distance.
   */
  onUnloadable(): void {
    this.#saving = false;
    this.#failures = 0;
    this.#wasUnloadable = true;
  }

  /** Handles a snapshot that must begin again. */
  onInterrupted(): void {
    this.#saving = false;
    this.#bytesSince = Infinity;
  }

  /** Handles a received snapshot that replaced the state. */
  onInstalled(meta: SnapshotMeta): void {
    this.#olderBytes = this.#newest?.sizeBytes ?? 0;
    this.#newest = meta;
    this.#bytesSince = this.#discountBytes = 0;
    this.#uncovered = { bytes: 0, bytesAtBegin: 0 };
    this.#inherited.bytes = 0;
    this.#machineBytes.newest = this.#sizeOfMachine();
    this.#failures = 0;
  }
}

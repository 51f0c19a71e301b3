// Keeps the store and its views within one budget of memory.
//
// A view keeps the blocks that the store retires while it is open. What the state leaves of the
// budget is theirs. Beyond that, in this order:
//
// 1. Their blocks are spilled to the scratch file, oldest first. Nobody waits for that.
// 2. If the file is absent, slow, failing or out of room, they soon exceed the budget by its slack.
//    The views of readers then fail, oldest first.
// 3. The view of the node's own snapshot is vital, and does not fail for that. If it alone keeps too
//    much, the node applies no entry until the file has caught up or the snapshot is complete.
//
// If the file loses blocks of the vital view, or does not return them in time, the snapshot begins again
// without the file. Nothing is spilled while a read of the file has stalled.

import { errorMessageOf } from "@raftkv/core";
import { ApiError } from "@raftkv/core/api";
import type { Block, KvStateMachine, RegisteredView } from "@raftkv/core/kv";
import type { Clock, Disk } from "../host/host.ts";
import { type FileReads, STALL_THRESHOLD_MS } from "./disk_reads.ts";
import { ScratchFile } from "./scratch_file.ts";

/** The memory of a store and its views. */
export interface StoreMemoryLimits {
  /** The memory that the state and its views take together before blocks are spilled. */
  readonly budgetBytes: number;
  /** By how much they may exceed the budget while blocks are being written. */
  readonly slackBytes: number;
}

/** The data directory, as the place of the scratch file. */
interface ScratchDirectory {
  readonly path: string;
  /** Returns how much of its disk the log and the snapshots will not need. */
  readonly spareBytes: () => Promise<number>;
  /** Whether the log or a snapshot has found the disk full. */
  readonly isFull: () => boolean;
  /** Is told of the reads of the file. */
  readonly reads: FileReads;
  /** Whether one of those has stalled. */
  readonly isStalled: () => boolean;
}

interface ViewBudgetOptions extends StoreMemoryLimits {
  readonly host: { readonly clock: Clock; readonly disk: Pick<Disk, "openUnnamed"> };
  readonly machine: KvStateMachine;
  /** Null if the node has no scratch file. */
  readonly directory: ScratchDirectory | null;
  /** Called when the node may apply entries again. */
  readonly onResumed: () => void;
  /** Called for each view that fails, with a sentence that says why. */
  readonly onFailure: (reason: string) => void;
}

/**
 * The scratch file may take this many times the size of the store. A view needs up to one store
 * and its dead records, so that always holds two views, and usually three.
 */
export const SCRATCH_BYTES_PER_STORE_BYTE = 3;

/** The most that one write takes. A busy node completes one write in each turn of its event loop. */
const WRITE_BYTES_MAX = 4_194_304;

/** After a write has failed or found no room, the next one waits this long. */
const WRITE_RETRY_MS = 1_000;

/** A reader's view fails if the file takes this long to return what it needs next. No writer waits. */
const READER_LOAD_MS_MAX = 30_000;

/**
 * The time that a load of the node's own snapshot may take. Any excess shortens the deadline of the next
 * ones, and quicker loads restore it. Otherwise reads just within the deadline would starve the writers.
 * A load is at most 128 reads, which take a quarter of this time at 3 ms each.
 */
const TOLERABLE_LOAD_MS = 250;

const SLOW_FILE_REASON = "Its scratch file does not keep up with the writes";
const HUNG_FILE_REASON = "Its scratch file does not respond in time";
const NO_ROOM_REASON = "Its scratch file has no room";
const MANY_READS_REASON = "Too many long reads run at once";

/** Spills blocks, fails views and holds back entries, so that a store stays within its memory. */
export class ViewBudget {
  readonly #options: ViewBudgetOptions;
  readonly #machine: KvStateMachine;
  readonly #file: ScratchFile | null;
  /** The pending write or truncation of the file. */
  #operation: Promise<void> | null = null;
  #retryAtMs = 0;
  /** Why blocks are not spilled in time, as far as that is known. */
  #obstacle: string;
  /** The largest size of the store since the file was empty. */
  #storeBytesMax = 0;
  /** The last vital view whose blocks were to be spilled, and the one that has replaced it after a failure. */
  #vital: RegisteredView | undefined;
  #vitalAfterFailure: RegisteredView | undefined;
  /** By how much each view's loads have exceeded `TOLERABLE_LOAD_MS`. Only a vital view fails for it. */
  readonly #lateMs = new WeakMap<RegisteredView, number>();
  #isClosed = false;

  constructor(options: ViewBudgetOptions) {
    const { host, machine, directory, slackBytes } = this.#options = options;
    this.#machine = machine;
    machine.budgetBytes = options.budgetBytes;
    machine.views.onLoad = (view, load) => this.#limitLoad(view, load);
    this.#obstacle = directory === null
      ? "A scratch file needs a directory and --allow-sys=statfs"
      : SLOW_FILE_REASON;
    this.#file = directory && new ScratchFile({
      open: (readerCount) => host.disk.openUnnamed(directory.path, readerCount),
      clock: host.clock,
      reads: directory.reads,
      spareBytes: directory.spareBytes,
      unsyncedBytesMax: slackBytes,
      onUnreadable: (reason) =>
        this.#failure(`Cannot read the scratch file in its data directory: ${reason}`),
    });
  }

  /** The space that the scratch file takes on the disk. */
  get scratchBytes(): number {
    return this.#file?.sizeBytes ?? 0;
  }

  /** Enforces the budget. The node calls it after each cycle. */
  enforce(): void {
    if (this.#isClosed) return;
    const machine = this.#machine;
    const { views } = machine;
    const { slackBytes } = this.#options;
    if (this.#excessBytes > 0) this.#maybeSpill();
    else if (this.#file?.canShrink) this.#maybeShrink();
    while (this.#excessBytes > slackBytes) {
      const ofBlocks = views.oldestReaderOf("memory");
      const reader = ofBlocks ?? views.oldestReaderOfHeap(slackBytes / 2);
      if (reader === undefined) break;
      reader.fail(this.#failure(reader === ofBlocks ? this.#obstacle : MANY_READS_REASON));
    }
    const wasShort = machine.isShortOfMemory;
    machine.isShortOfMemory = this.#excessBytes > slackBytes && views.vital !== undefined;
    if (wasShort && !machine.isShortOfMemory) this.#options.onResumed();
  }

  /** The periodic check: gives the disk back to the log. */
  review(): void {
    this.#file?.dropUnwantedReads();
    if (this.scratchBytes === 0 || !this.#options.directory!.isFull()) return;
    for (const view of this.#machine.views.viewsInFile()) view.fail(this.#failure(NO_ROOM_REASON));
  }

  /** Ends the views that need the file, and closes it. The replica has stopped. */
  async close(): Promise<void> {
    this.#isClosed = true;
    for (const view of this.#machine.views.viewsInFile()) view.fail(new ApiError("stopping"));
    await this.#operation;
    await this.#file?.close();
  }

  /**
   * By how much the views exceed their part of the budget. They may always keep one copy of the
   * heap's tables, which cannot be spilled, so that a backup of a full store can succeed.
   */
  get #excessBytes(): number {
    const { views: { keptBytes, keptHeapBytes }, residentBytes, heapBytes } = this.#machine;
    const spareBytes = this.#options.budgetBytes - residentBytes;
    return keptBytes - Math.max(spareBytes, Math.min(keptHeapBytes, heapBytes));
  }

  /** Ends a view that the file keeps waiting. A timer does it, since a stopping node runs no reviews. */
  #limitLoad(view: RegisteredView, load: Promise<void>): void {
    const { clock } = this.#options.host;
    const lateMs = this.#lateMs.get(view) ?? 0;
    const dueMs = clock.nowMs() + TOLERABLE_LOAD_MS;
    const timer = clock.setTimer(
      view.isVital ? STALL_THRESHOLD_MS - lateMs : READER_LOAD_MS_MAX,
      () => view.fail(this.#failure(HUNG_FILE_REASON)),
    );
    void load.then(() => {
      timer.cancel();
      this.#lateMs.set(view, Math.max(0, lateMs + clock.nowMs() - dueMs));
    });
  }

  #maybeSpill(): void {
    const { host: { clock }, directory } = this.#options;
    const { views, sizeBytes } = this.#machine;
    if (this.#file === null || this.#operation !== null || clock.nowMs() < this.#retryAtMs) return;
    if (directory!.isFull()) return void (this.#obstacle = NO_ROOM_REASON);
    if (this.#isRepeatingSnapshot()) return;
    if (directory!.isStalled()) return void (this.#obstacle = HUNG_FILE_REASON);
    const blocks: Block[] = [];
    let leftBytes = Math.min(this.#excessBytes, WRITE_BYTES_MAX);
    for (const block of views.spillable()) {
      blocks.push(block);
      if ((leftBytes -= block.sizeBytes) <= 0) break;
    }
    if (blocks.length === 0) return;
    this.#storeBytesMax = Math.max(this.scratchBytes === 0 ? 0 : this.#storeBytesMax, sizeBytes);
    this.#begin(this.#spill(this.#file, blocks));
  }

  /** Whether the snapshot in progress replaces a failed one. It must not depend on the file again. */
  #isRepeatingSnapshot(): boolean {
    const { vital } = this.#machine.views;
    if (vital === undefined) return false;
    if (this.#vital?.failure) this.#vitalAfterFailure = vital;
    this.#vital = vital;
    return vital === this.#vitalAfterFailure;
  }

  async #spill(file: ScratchFile, blocks: readonly Block[]): Promise<void> {
    const { views } = this.#machine;
    const bytesMax = SCRATCH_BYTES_PER_STORE_BYTE * this.#storeBytesMax + WRITE_BYTES_MAX;
    const copies = await file.write(blocks, bytesMax);
    if (copies !== null) {
      this.#obstacle = SLOW_FILE_REASON;
      return copies.forEach((copy, at) => views.onSpilled(blocks[at]!, copy));
    }
    const oldest = views.oldestReaderOf("file");
    if (oldest !== undefined) oldest.fail(this.#failure(NO_ROOM_REASON));
    else this.#pause(NO_ROOM_REASON);
  }

  #maybeShrink(): void {
    if (this.#operation !== null || this.#options.host.clock.nowMs() < this.#retryAtMs) return;
    this.#begin(this.#file!.shrink());
  }

  #begin(operation: Promise<void>): void {
    this.#operation = operation
      .catch((error) =>
        this.#pause(`Cannot write the scratch file in its data directory: ${errorMessageOf(error)}`)
      )
      .then(() => {
        this.#operation = null;
        this.enforce();
      });
  }

  #pause(obstacle: string): void {
    this.#obstacle = obstacle;
    this.#retryAtMs = this.#options.host.clock.nowMs() + WRITE_RETRY_MS;
  }

  #failure(reason: string): ApiError {
    this.#options.onFailure(reason);
    const message = `The node cannot keep the old state that this read needs: ${reason}.`;
    return new ApiError("overloaded", message, "not_applied");
  }
}

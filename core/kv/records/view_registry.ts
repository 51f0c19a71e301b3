// The open views of a store, and the memory that only they need.
//
// A view costs nothing when it is opened. Later it keeps the blocks that the arena has retired, and
// its version of the tables on the heap. This file counts both, and frees a block as soon as no open
// view needs it. The host enforces the limits between entries (server/flow/view_budget.ts): it spills
// blocks, ends the views of readers, or lets the writers wait.

import { invariant } from "../../assert.ts";
import { Block, type RegisteredView, type SpilledBlock } from "./block.ts";

/** The place of an open view among the others. */
export interface ViewEntry {
  readonly id: number;
  readonly view: RegisteredView;
  /** The view needs only blocks with a lower number. */
  readonly blockNumberEnd: number;
  /** The size of the heap's tables when the view was opened, as far as it holds them. */
  readonly heapBytes: number;
  /** The registry's count of replaced heap memory when the view was opened. */
  readonly replacedBytes: number;
  /** The retired blocks that this view needs, and no newer one. */
  readonly blocks: Block[];
  older: ViewEntry | null;
  newer: ViewEntry | null;
}

/** A change copies a node of an index that a view shares, which has about this size. */
const HEAP_BYTES_PER_CHANGE = 1_024;

/** Owns the blocks of a store's arenas, and keeps each retired one while an open view needs it. */
export class ViewRegistry {
  /** All blocks that are not freed. */
  readonly #blocks = new Map<number, Block>();
  /** The retired blocks that views need, in memory and in the file, each oldest first. */
  readonly #inMemory = new Set<Block>();
  readonly #inFile = new Set<Block>();
  /** Retired blocks that no view needs, and that the present entry may still read. */
  #unneeded: Block[] = [];
  #oldest: ViewEntry | null = null;
  #newest: ViewEntry | null = null;
  #blockNumberNext = 0;
  #viewIdNext = 0;
  #inMemoryBytes = 0;
  #replacedBytes = 0;
  /** The heap memory that all views but the newest keep. */
  #olderHeapBytes = 0;
  /** The size of the chunks that views have read from the file, or are reading. */
  loadedBytes = 0;
  /** Called when a view begins to read from the file. `load` resolves when it has its chunks, or ends. */
  onLoad: (view: RegisteredView, load: Promise<void>) => void = () => {};

  /**
   * The memory that only views need. Their part of the heap is an estimate, which charges each
   * replaced byte to the newest view at that time.
   */
  get keptBytes(): number {
    return this.#inMemoryBytes + this.loadedBytes + this.keptHeapBytes;
  }

  /** The part of `keptBytes` that is on the heap. */
  get keptHeapBytes(): number {
    return this.#olderHeapBytes + (this.#newest === null ? 0 : this.#heapBytesOf(this.#newest));
  }

  /** The number of views that were ever opened. It is the id of the next one. */
  get openedCount(): number {
    return this.#viewIdNext;
  }

  /** The view of the node's own snapshot, if one is being saved. */
  get vital(): RegisteredView | undefined {
    return this.entries().find(({ view }) => view.isVital)?.view;
  }

  /** Yields the open views, oldest first. */
  *entries(): Generator<ViewEntry, undefined> {
    for (let entry = this.#oldest; entry !== null; entry = entry.newer) yield entry;
  }

  /** Allocates a block for an arena. */
  addBlock(sizeBytes: number): Block {
    const block = new Block(this.#blockNumberNext++, sizeBytes);
    this.#blocks.set(block.number, block);
    return block;
  }

  /** Returns a block that an open view needs. */
  block(number: number): Block {
    const block = this.#blocks.get(number);
    invariant(block !== undefined, "a view reads only blocks that it keeps", () => ({ number }));
    return block;
  }

  /** Takes a block in which the state has no record any more. */
  retire(block: Block): void {
    block.retiredBeforeView = this.#viewIdNext;
    if (this.#newest === null || !needs(this.#newest, block)) {
      return void this.#unneeded.push(block);
    }
    this.#newest.blocks.push(block);
    this.#inMemory.add(block);
    this.#inMemoryBytes += block.sizeBytes;
  }

  /** Frees the retired blocks that no view needs. No record of theirs may be in use. */
  freeUnneeded(): void {
    if (this.#unneeded.length === 0) return;
    for (const block of this.#unneeded) this.#free(block);
    this.#unneeded = [];
  }

  /** Counts a change of the tables on the heap, which may also replace `otherBytes` of them. */
  onChange(otherBytes = 0): void {
    this.#replacedBytes += HEAP_BYTES_PER_CHANGE + otherBytes;
  }

  /** Registers a view of the present state. */
  open(view: RegisteredView, heapBytes: number): ViewEntry {
    const older = this.#newest;
    const entry = this.#newest = {
      id: this.#viewIdNext++,
      view,
      blockNumberEnd: this.#blockNumberNext,
      heapBytes,
      replacedBytes: this.#replacedBytes,
      blocks: [],
      older,
      newer: null,
    };
    if (older === null) this.#oldest = entry;
    else older.newer = entry;
    this.#olderHeapBytes += this.#fixedHeapBytesOf(older);
    return entry;
  }

  /** Removes a view, and frees the blocks that no other needs. */
  close(entry: ViewEntry): void {
    const { older, newer } = entry;
    this.#olderHeapBytes -= this.#fixedHeapBytesOf(older) + this.#fixedHeapBytesOf(entry);
    if (older === null) this.#oldest = newer;
    else older.newer = newer;
    if (newer === null) this.#newest = older;
    else newer.older = older;
    this.#olderHeapBytes += this.#fixedHeapBytesOf(older);
    for (const block of entry.blocks.splice(0)) {
      if (older !== null && needs(older, block)) older.blocks.push(block);
      else this.#free(block);
    }
  }

  /** Returns the blocks that may be spilled, oldest first. */
  spillable(): IteratorObject<Block> {
    return this.#inMemory.values().filter(({ borrowers }) => borrowers === 0);
  }

  /** Replaces a block's memory by its copy, unless it was freed or lent while that was written. */
  onSpilled(block: Block, copy: SpilledBlock): void {
    if (block.borrowers > 0 || !this.#inMemory.delete(block)) return copy.free();
    this.#inMemoryBytes -= block.sizeBytes;
    this.#inFile.add(block);
    block.spilled = copy;
    block.freeMemory();
  }

  /** Returns the views that need a spilled block, oldest first. */
  viewsInFile(): RegisteredView[] {
    const blocks = [...this.#inFile];
    return this.entries().filter((entry) => blocks.some((block) => needs(entry, block)))
      .map(({ view }) => view).toArray();
  }

  /**
   * Returns the oldest view whose end helps to free memory, or space in the file: it needs a block
   * there that no vital view needs. Undefined if there is none.
   */
  oldestReaderOf(place: "memory" | "file"): RegisteredView | undefined {
    const vital = this.entries().filter(({ view }) => view.isVital).toArray();
    const block = (place === "memory" ? this.#inMemory : this.#inFile).values()
      .find((each) => !vital.some((entry) => needs(entry, each)));
    return block && this.entries().find((entry) => needs(entry, block))?.view;
  }

  /**
   * Returns the oldest view that is not vital and keeps memory besides blocks, if such views keep
   * more than `bytesMax` of that together.
   */
  oldestReaderOfHeap(bytesMax: number): RegisteredView | undefined {
    const bytesOf = (entry: ViewEntry) => this.#heapBytesOf(entry) + entry.view.loadedBytes;
    const readers = this.entries().filter(({ view }) => !view.isVital).toArray();
    const totalBytes = readers.reduce((sum, entry) => sum + bytesOf(entry), 0);
    return totalBytes > bytesMax ? readers.find((entry) => bytesOf(entry) > 0)?.view : undefined;
  }

  #heapBytesOf({ heapBytes, replacedBytes, newer }: ViewEntry): number {
    return Math.min(heapBytes, (newer?.replacedBytes ?? this.#replacedBytes) - replacedBytes);
  }

  /** A view's part of `#olderHeapBytes`. That of the newest one still grows, and is left out. */
  #fixedHeapBytesOf(entry: ViewEntry | null): number {
    return entry === null || entry.newer === null ? 0 : this.#heapBytesOf(entry);
  }

  #free(block: Block): void {
    if (this.#inMemory.delete(block)) this.#inMemoryBytes -= block.sizeBytes;
    this.#inFile.delete(block);
    this.#blocks.delete(block.number);
    block.spilled?.free();
    block.freeMemory();
  }
}

/** Whether a view was opened between the allocation and the retirement of a block. */
function needs({ id, blockNumberEnd }: ViewEntry, block: Block): boolean {
  return block.number < blockNumberEnd && id < block.retiredBeforeView;
}

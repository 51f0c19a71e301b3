// Schedules the reads of the scratch file. Deno runs the reads of one file handle one at a time, and
// on a network disk each takes milliseconds whatever its size. So the file has several handles, and
// writers wait only for the node's own snapshot: that may use them all, and all other views share one.

import { allocateTransientBytes, freeIfTransient } from "@raftkv/core/codec";
import type { RegisteredView } from "@raftkv/core/kv";
import type { ReadHandle } from "../host/host.ts";
import type { FileReads } from "./disk_reads.ts";

/** A range of bytes in the file. */
export interface Extent {
  readonly start: number;
  readonly end: number;
}

/** Extents that one call reads, together with the gaps between them. */
interface Piece {
  readonly extents: readonly Extent[];
  readonly view: RegisteredView;
  readonly result: PromiseWithResolvers<Uint8Array[]>;
}

/** The number of handles of the file, and so of the threads that a hung disk can block. */
export const READ_HANDLE_COUNT = 8;

/**
 * Extents that are at most this far apart are read with one call. Reading such a gap takes about as
 * long as another call would, both from the page cache and from a network disk.
 */
const SKIPPED_BYTES_MAX = 131_072;

/** Reads extents of a file for views. */
export class ScratchReader {
  readonly #idle: ReadHandle[];
  readonly #reads: FileReads;
  #vitalQueue: Piece[] = [];
  #otherQueue: Piece[] = [];
  #isReadingForOther = false;
  readonly #running = new Set<Promise<void>>();

  constructor(handles: readonly ReadHandle[], reads: FileReads) {
    this.#idle = [...handles];
    this.#reads = reads;
  }

  /** Resolves when the reads that have begun have ended. */
  get settled(): Promise<unknown> {
    return Promise.all(this.#running);
  }

  /**
   * Returns the bytes of extents, which must be in order and within one block. They are short if the
   * file ends early. The promise may never settle if the view ends.
   */
  async read(extents: readonly Extent[], view: RegisteredView): Promise<Uint8Array[]> {
    const pieces = nearbyGroupsOf(extents)
      .map((group): Piece => ({ extents: group, view, result: Promise.withResolvers() }));
    (view.isVital ? this.#vitalQueue : this.#otherQueue).push(...pieces);
    this.#beginNext();
    return (await Promise.all(pieces.map(({ result }) => result.promise))).flat();
  }

  /** Drops the reads that wait for views which have ended. They would pile up behind a hung read. */
  dropUnwanted(): void {
    this.#vitalQueue = this.#vitalQueue.filter(({ view }) => view.isOpen);
    this.#otherQueue = this.#otherQueue.filter(({ view }) => view.isOpen);
  }

  #beginNext(): void {
    while (this.#idle.length > 0) {
      const vital = this.#vitalQueue.shift();
      const piece = vital ?? (this.#isReadingForOther ? undefined : this.#otherQueue.shift());
      if (piece === undefined) return;
      if (!piece.view.isOpen) continue;
      const handle = this.#idle.pop()!;
      if (vital === undefined) this.#isReadingForOther = true;
      const { resolve, reject } = piece.result;
      const running = this.#reads.track(readExtents(handle, piece.extents)).then(resolve, reject)
        .then(() => {
          this.#running.delete(running);
          this.#idle.push(handle);
          if (vital === undefined) this.#isReadingForOther = false;
          this.#beginNext();
        });
      this.#running.add(running);
    }
  }
}

function nearbyGroupsOf(extents: readonly Extent[]): Extent[][] {
  const groups: Extent[][] = [];
  for (const extent of extents) {
    const group = groups.at(-1);
    const isNear = group !== undefined && extent.start - group.at(-1)!.end <= SKIPPED_BYTES_MAX;
    if (isNear) group.push(extent);
    else groups.push([extent]);
  }
  return groups;
}

/** The buffer of the call belongs to it until it returns, however late that is. */
async function readExtents(handle: ReadHandle, extents: readonly Extent[]): Promise<Uint8Array[]> {
  const offset = extents[0]!.start;
  const space = allocateTransientBytes(extents.at(-1)!.end - offset);
  try {
    const bytes = space.subarray(0, await handle.readAt(offset, space));
    return extents.map(({ start, end }) => bytes.slice(start - offset, end - offset));
  } finally {
    freeIfTransient(space);
  }
}

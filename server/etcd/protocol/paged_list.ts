// A list of a response that is read page by page while the response is encoded.

import type { PageValues } from "@raftkv/core/kv";

/** The value of a repeated field that is too long to be in memory. */
export class PagedList<Item> {
  /**
   * Reads the items from the start. Each call returns the same ones, or with `lengths` any of the same
   * encoded size. A page may be empty, and is valid only until the next one is read.
   */
  readonly read: (values: PageValues) => Iterable<readonly Item[]>;
  /** How many items are in memory at a time while the list is read. */
  readonly heldCount: number;

  constructor(read: PagedList<Item>["read"], heldCount: number) {
    this.read = read;
    this.heldCount = heldCount;
  }
}

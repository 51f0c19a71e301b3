// An ordered table of rows of numbers, optionally with a key and a value each. The rows are packed
// in pages outside the heap, so the garbage collector sees a few objects for each page and none for a
// row.

import { type Key, KEY_FIRST } from "../records/key.ts";
import { type RowLayout, RowPage } from "./row_page.ts";

/** A page is split before it gets more rows than this. */
const PAGE_ROWS_MAX = 128;
/** A page is split before its keys get larger than this, since each change moves half of them. */
const PAGE_KEY_BYTES_MAX = 32_768;
/** A page with fewer rows than this after a deletion is merged with a neighbour, if both fit in one. */
const PAGE_ROWS_MIN = 32;

/**
 * Rows in the order of their first number, and then of their second number or their key. The table
 * has one cursor: `seek` places it, and the other methods act on the row there. After `insert` or
 * `delete`, it must be placed again.
 */
export class RowTable {
  readonly #layout: RowLayout;
  /** No page is empty, unless it is the only one. */
  #pages: RowPage[] = [];
  #size = 0;
  #heapBytes = 0;
  /** The cursor's page, and its row there. That may be the end of the page, where a row can be inserted. */
  #index = 0;
  #row = 0;

  constructor(layout: RowLayout) {
    this.#layout = layout;
  }

  /** The number of rows. */
  get size(): number {
    return this.#size;
  }

  /** An estimate of the memory of the pages, without old ones that only views keep. */
  get heapBytes(): number {
    return this.#heapBytes;
  }

  /** The first number of the first row, or infinity if there is none. */
  get lowest(): number {
    return this.#size === 0 ? Infinity : this.#pages[0]!.cell(0, 0);
  }

  /**
   * Places the cursor at a position, and returns whether a row is exactly there. `second` may be
   * left out only if no two rows have the same first number.
   */
  seek(first: number, second?: number | Key): boolean {
    if (this.#size === 0) {
      this.#index = this.#row = 0;
      return false;
    }
    this.#index = this.#pageIndexOf(first, second);
    const page = this.#pages[this.#index]!;
    let low = 0;
    for (let high = page.size; low < high;) {
      const middle = (low + high) >>> 1;
      const order = page.compare(middle, first, second);
      if (order === 0) {
        this.#row = middle;
        return true;
      }
      if (order < 0) low = middle + 1;
      else high = middle;
    }
    this.#row = low;
    return false;
  }

  /** Places the cursor at the first row at or after a position. Returns whether there is one. */
  seekFrom(first: number, second?: number | Key): boolean {
    return this.seek(first, second) || this.#leavePageEnd();
  }

  /** Moves the cursor to the next row. Returns whether there is one. */
  next(): boolean {
    this.#row++;
    return this.#leavePageEnd();
  }

  /** Returns a number of the row at the cursor. */
  cell(column: number): number {
    return this.#pages[this.#index]!.cell(this.#row, column);
  }

  /** Returns the key of the row at the cursor. */
  key(): Key {
    return this.#pages[this.#index]!.key(this.#row);
  }

  /** Changes a number of the row at the cursor. It must not be one by which the rows are ordered. */
  setCell(column: number, value: number): void {
    this.#writablePage().setCell(this.#row, column, value);
  }

  /** Returns the value of the row at the cursor. */
  value(): string {
    return this.#pages[this.#index]!.value(this.#row);
  }

  /** Returns the size of the value of the row at the cursor. */
  valueBytes(): number {
    return this.#pages[this.#index]!.valueBytes(this.#row);
  }

  /** Replaces the value of the row at the cursor by one of the same size. */
  setValue(value: string): void {
    this.#writablePage().setValue(this.#row, value);
  }

  /** Inserts a row at the position at which `seek` has just found none. */
  insert(
    numbers: readonly number[],
    { key = KEY_FIRST, value = "" }: { key?: Key; value?: string } = {},
  ): void {
    if (this.#pages.length === 0) this.#replace(0, 0, [this.#emptyPage()]);
    const bytes = key.length + value.length;
    let page = this.#pages[this.#index]!;
    if (page.size > 1 && !fitsInPage(page.size + 1, page.keyBytes + bytes)) page = this.#split();
    if (page.isShared || !page.hasRoomFor(bytes)) page = this.#grow(bytes);
    page.insert(this.#row, numbers, { key, value });
    this.#size++;
  }

  /** Deletes `count` rows from the cursor on. They must exist. */
  delete(count = 1): void {
    const firstIndex = this.#index;
    for (let left = count; left > 0;) {
      this.#leavePageEnd();
      const { size } = this.#pages[this.#index]!;
      const rows = Math.min(left, size - this.#row);
      left -= rows;
      this.#size -= rows;
      if (rows === size && this.#pages.length > 1) this.#replace(this.#index, 1, []);
      else this.#writablePage().delete(this.#row, this.#row + rows);
    }
    if (this.#index > firstIndex) this.#shrink(this.#index);
    this.#shrink(firstIndex);
  }

  /**
   * Returns a copy that shares the pages, in a time proportional to their number. Whichever table
   * changes a shared page copies it first.
   */
  copy(): RowTable {
    for (const page of this.#pages) page.isShared = true;
    const copy = new RowTable(this.#layout);
    copy.#pages = this.#pages.slice();
    copy.#size = this.#size;
    copy.#heapBytes = this.#heapBytes;
    return copy;
  }

  /** Returns the last page that begins at or before a position, or else the first page. */
  #pageIndexOf(first: number, second: number | Key | undefined): number {
    const pages = this.#pages;
    let low = 0;
    let high = pages.length - 1;
    // Most searches end in the same page as the one before, so that is tried first.
    const last = Math.min(this.#index, high);
    if (last > 0 && pages[last]!.compare(0, first, second) > 0) high = last - 1;
    else if (last === high || pages[last + 1]!.compare(0, first, second) > 0) return last;
    else low = last + 1;
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      if (pages[middle]!.compare(0, first, second) > 0) high = middle - 1;
      else low = middle;
    }
    return low;
  }

  /** Moves a cursor at the end of a page to the next page. Returns whether it is at a row. */
  #leavePageEnd(): boolean {
    if (this.#size > 0 && this.#row < this.#pages[this.#index]!.size) return true;
    if (this.#index + 1 >= this.#pages.length) return false;
    this.#index++;
    this.#row = 0;
    return true;
  }

  #writablePage(): RowPage {
    const page = this.#pages[this.#index]!;
    if (page.isShared) this.#replace(this.#index, 1, [this.#slice(page, 0, page.size)]);
    return this.#pages[this.#index]!;
  }

  /**
   * Halves the cursor's page, and returns the cursor's half. At the end of the table it begins a new
   * page instead, so that ascending rows leave full pages.
   */
  #split(): RowPage {
    const index = this.#index;
    const page = this.#pages[index]!;
    const isAtEnd = index === this.#pages.length - 1 && this.#row === page.size;
    const cut = isAtEnd ? page.size : page.size >>> 1;
    const left = isAtEnd && !page.isSparse ? page : this.#slice(page, 0, cut);
    this.#replace(index, 1, [left, this.#slice(page, cut, page.size)]);
    if (this.#row > cut || isAtEnd) {
      this.#index++;
      this.#row -= cut;
    }
    return this.#pages[this.#index]!;
  }

  /**
   * Replaces the cursor's page by one with room for another row and an eighth more. A page at the
   * end of a larger table, where most rows are added, gets its full size at once.
   */
  #grow(addedKeyBytes: number): RowPage {
    const page = this.#pages[this.#index]!;
    const isLast = this.#index > 0 && this.#index === this.#pages.length - 1;
    const size = page.size + 1;
    const rows = isLast ? PAGE_ROWS_MAX : Math.min(size + (size >>> 3) + 2, PAGE_ROWS_MAX);
    const neededBytes = page.keyBytes + addedKeyBytes;
    const likelyBytes = Math.min(Math.ceil(neededBytes / size * (rows + 2)), PAGE_KEY_BYTES_MAX);
    const grown = new RowPage(this.#layout, { rows, keyBytes: Math.max(neededBytes, likelyBytes) });
    grown.append(page, 0, page.size);
    this.#replace(this.#index, 1, [grown]);
    return grown;
  }

  /**
   * Gives back the unused memory of a page. The first and the last page keep their room, since rows
   * mostly leave at one end and arrive at the other.
   */
  #shrink(index: number): void {
    if (index === 0 || index >= this.#pages.length - 1) return;
    const page = this.#pages[index]!;
    if (page.size < PAGE_ROWS_MIN && (this.#maybeMerge(index - 1) || this.#maybeMerge(index))) {
      return;
    }
    if (page.isSparse) this.#replace(index, 1, [this.#slice(page, 0, page.size)]);
  }

  /** Merges a page with the next one if both fit in one. Returns whether it did. */
  #maybeMerge(index: number): boolean {
    const [left, right] = [this.#pages[index]!, this.#pages[index + 1]!];
    const room = { rows: left.size + right.size, keyBytes: left.keyBytes + right.keyBytes };
    // A merged page that is nearly full would soon be split again.
    if (!fitsInPage(room.rows * 1.25, room.keyBytes * 1.25)) return false;
    const merged = new RowPage(this.#layout, room);
    merged.append(left, 0, left.size);
    merged.append(right, 0, right.size);
    this.#replace(index, 2, [merged]);
    return true;
  }

  #emptyPage(): RowPage {
    return new RowPage(this.#layout, { rows: 0, keyBytes: 0 });
  }

  /** Returns a new page with some rows of another, and no unused room. */
  #slice(page: RowPage, from: number, to: number): RowPage {
    const keyBytes = page.keyOffset(to) - page.keyOffset(from);
    const slice = new RowPage(this.#layout, { rows: to - from, keyBytes });
    slice.append(page, from, to);
    return slice;
  }

  #replace(index: number, count: number, pages: readonly RowPage[]): void {
    for (const page of pages) this.#heapBytes += page.heapBytes;
    for (const page of this.#pages.splice(index, count, ...pages)) {
      this.#heapBytes -= page.heapBytes;
    }
  }
}

function fitsInPage(rows: number, keyBytes: number): boolean {
  return rows <= PAGE_ROWS_MAX && keyBytes <= PAGE_KEY_BYTES_MAX;
}

// A page of a `RowTable`: rows of numbers, and optionally a key and a value for each, packed in one buffer.

import { copyBinaryString, toBinaryString } from "../../codec/byte_string.ts";
import type { Key } from "../records/key.ts";

/** The layout of a table's rows. */
export interface RowLayout {
  /** How many numbers a row has. */
  readonly columns: number;
  /** Whether each row also has a key. */
  readonly hasKeys?: boolean;
  /**
   * Whether each key is followed by a value, a binary string. It counts as part of the key in sizes
   * and offsets, but not in the order of the rows.
   */
  readonly hasValues?: boolean;
}

/** The room of a page, or what it needs. */
interface PageRoom {
  readonly rows: number;
  readonly keyBytes: number;
}

/** The heap memory of a page's own object, its buffer's object and its two typed arrays. */
const PAGE_OVERHEAD_BYTES = 384;

/** Consecutive rows. The caller keeps them in order, and ensures that a new row has room. */
export class RowPage {
  /** The number of rows. */
  size = 0;
  /** Whether a view refers to the page, which then must not change. */
  isShared = false;
  /** The numbers of each row, then the size of its value and the end of its key, if it has those. */
  readonly #cells: Float64Array;
  /** The keys in the order of their rows, without gaps. */
  readonly #keys: Uint8Array;
  readonly #width: number;
  readonly #hasKeys: boolean;
  readonly #hasValues: boolean;

  constructor(
    { columns, hasKeys = false, hasValues = false }: RowLayout,
    { rows, keyBytes }: PageRoom,
  ) {
    this.#width = columns + Number(hasValues) + Number(hasKeys);
    this.#hasValues = hasValues;
    this.#hasKeys = hasKeys;
    const cellBytes = rows * this.#width * Float64Array.BYTES_PER_ELEMENT;
    const buffer = new ArrayBuffer(cellBytes + keyBytes);
    this.#cells = new Float64Array(buffer, 0, rows * this.#width);
    this.#keys = new Uint8Array(buffer, cellBytes);
  }

  /** The memory of the page, including its unused room. */
  get heapBytes(): number {
    return PAGE_OVERHEAD_BYTES + this.#cells.byteLength + this.#keys.length;
  }

  /** The total size of the keys. */
  get keyBytes(): number {
    return this.keyOffset(this.size);
  }

  /** Whether the page has room for over a quarter more than it holds, and a few rows besides. */
  get isSparse(): boolean {
    const usedBytes = this.size * this.#width * Float64Array.BYTES_PER_ELEMENT + this.keyBytes;
    return this.#cells.byteLength + this.#keys.length > usedBytes * (1.25 + 8 / this.size);
  }

  /** Whether one more row with a key of this size fits. */
  hasRoomFor(keyBytes: number): boolean {
    return this.size * this.#width < this.#cells.length &&
      this.keyBytes + keyBytes <= this.#keys.length;
  }

  /** Returns the total size of the keys before a row. */
  keyOffset(row: number): number {
    return row === 0 || !this.#hasKeys ? 0 : this.#cells[row * this.#width - 1]! | 0;
  }

  cell(row: number, column: number): number {
    return this.#cells[row * this.#width + column]!;
  }

  setCell(row: number, column: number, value: number): void {
    this.#cells[row * this.#width + column] = value;
  }

  key(row: number): Key {
    return toBinaryString(this.#keys, this.keyOffset(row), this.#valueOffset(row)) as Key;
  }

  value(row: number): string {
    return toBinaryString(this.#keys, this.#valueOffset(row), this.keyOffset(row + 1));
  }

  valueBytes(row: number): number {
    return this.#hasValues ? this.#cells[(row + 1) * this.#width - 2]! | 0 : 0;
  }

  /** Replaces a row's value by one of the same size. */
  setValue(row: number, value: string): void {
    copyBinaryString(value, this.#keys, { offset: this.#valueOffset(row) });
  }

  /**
   * Returns a negative number, 0 or a positive number if a row is before, at or after a position.
   * `second` is compared with the row's second number, or with its key.
   */
  compare(row: number, first: number, second: number | Key | undefined): number {
    const order = this.cell(row, 0) - first;
    if (order !== 0 || second === undefined) return order;
    if (typeof second === "number") return this.cell(row, 1) - second;
    const keys = this.#keys;
    const start = this.keyOffset(row);
    const length = this.#valueOffset(row) - start;
    for (let i = 0, end = Math.min(length, second.length); i < end; i++) {
      const difference = keys[start + i]! - second.charCodeAt(i);
      if (difference !== 0) return difference;
    }
    return length - second.length;
  }

  /** Inserts a row before `row`. */
  insert(
    row: number,
    numbers: readonly number[],
    { key, value }: { key: Key; value: string },
  ): void {
    const bytes = key.length + value.length;
    const at = row * this.#width;
    const offset = this.keyOffset(row);
    if (row < this.size) {
      if (this.#hasKeys) this.#keys.copyWithin(offset + bytes, offset, this.keyBytes);
      this.#cells.copyWithin(at + this.#width, at, this.size * this.#width);
    }
    this.size++;
    for (let i = 0; i < numbers.length; i++) this.#cells[at + i] = numbers[i]!;
    if (!this.#hasKeys) return;
    if (this.#hasValues) this.#cells[at + numbers.length] = value.length;
    this.#cells[at + this.#width - 1] = offset;
    copyBinaryString(key, this.#keys, { offset });
    this.#shiftKeyEnds(row, bytes);
    this.setValue(row, value);
  }

  /** Deletes the rows from `from` to before `to`. */
  delete(from: number, to: number): void {
    const start = this.keyOffset(from);
    const end = this.keyOffset(to);
    if (this.#hasKeys) this.#keys.copyWithin(start, end, this.keyBytes);
    this.#cells.copyWithin(from * this.#width, to * this.#width, this.size * this.#width);
    this.size -= to - from;
    this.#shiftKeyEnds(from, start - end);
  }

  /** Appends the rows of another page from `from` to before `to`. */
  append(source: RowPage, from: number, to: number): void {
    const { size, keyBytes } = this;
    const width = this.#width;
    const start = source.keyOffset(from);
    this.#cells.set(source.#cells.subarray(from * width, to * width), size * width);
    if (this.#hasKeys) this.#keys.set(source.#keys.subarray(start, source.keyOffset(to)), keyBytes);
    this.size += to - from;
    this.#shiftKeyEnds(size, keyBytes - start);
  }

  #valueOffset(row: number): number {
    return this.keyOffset(row + 1) - this.valueBytes(row);
  }

  #shiftKeyEnds(fromRow: number, bytes: number): void {
    if (bytes === 0) return;
    const cells = this.#cells;
    const width = this.#width;
    for (let at = (fromRow + 1) * width - 1, end = this.size * width; at < end; at += width) {
      cells[at]! += bytes;
    }
  }
}

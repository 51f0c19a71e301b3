// The author of each key's last change.

import { HEAP_OVERHEAD_BYTES_BY_ITEM } from "../memory/overhead.ts";
import type { Key } from "../records/key.ts";
import type { PairVisitor, TreeReader } from "../records/tree.ts";
import { RowTable } from "../rows/row_table.ts";

/** Who made a change, and when, as the audit records it. */
export interface Author {
  /**
   * The date of the change in milliseconds since 1970: the leader's clock, unless a quorum's clocks
   * contradict it.
   */
  readonly timeMs: number;
  /** The name of the token; empty without one. */
  readonly token: string;
  /** The IP address of the client. */
  readonly address: string;
  /** The id of the request. */
  readonly requestId: string;
}

/** The first number of every row. It is the same in all, so that their keys decide their order. */
const GROUP = 0;
const TIME_MS_COLUMN = 1;
/** The bytes before the texts of a packed author: the lengths of its address and its request id. */
const LENGTH_BYTES = 2;

/** Maps each key to the author of its last change. Neither takes an object or a string of its own. */
export class AuthorTable {
  readonly #rows = new RowTable({ columns: 2, hasKeys: true, hasValues: true });
  #memoryBytes = 0;

  /**
   * The bytes that the keys and authors count against the quota. It depends on the log alone, and is more than
   * they take.
   */
  get memoryBytes(): number {
    return this.#memoryBytes;
  }

  /** An estimate of the memory that the table really takes, without what only views keep. */
  get heapBytes(): number {
    return this.#rows.heapBytes;
  }

  /** Returns the author of a key, or undefined. */
  get(key: Key): Author | undefined {
    return this.#rows.seek(GROUP, key) ? authorAtCursor(this.#rows) : undefined;
  }

  /** Sets the author of a key. Its address and request id have at most 255 characters each. */
  set(key: Key, { timeMs, token, address, requestId }: Author): void {
    const rows = this.#rows;
    const value = String.fromCharCode(address.length, requestId.length) + address + requestId +
      token;
    if (rows.seek(GROUP, key)) {
      if (rows.valueBytes() === value.length) {
        rows.setCell(TIME_MS_COLUMN, timeMs);
        return rows.setValue(value);
      }
      this.#deleteAtCursor(key);
      rows.seek(GROUP, key);
    }
    rows.insert([GROUP, timeMs], { key, value });
    this.#memoryBytes += countedBytesOf(key, value.length);
  }

  /** Deletes the authors of keys, where they have one. */
  deleteAll(keys: readonly Key[]): void {
    // Sorted keys thus leave from the end of each page, with less shifting.
    for (const key of keys.toReversed()) {
      if (this.#rows.seek(GROUP, key)) this.#deleteAtCursor(key);
    }
  }

  /** Returns a view of the present authors. Later changes do not affect it. */
  view(): Pick<TreeReader<Author>, "size" | "scan"> {
    const rows = this.#rows.copy();
    const scan = (start: Key, visit: PairVisitor<Author>) => {
      let has = rows.seekFrom(GROUP, start);
      while (has) has = visit(rows.key(), authorAtCursor(rows)) && rows.next();
    };
    return { size: rows.size, scan };
  }

  #deleteAtCursor(key: Key): void {
    this.#memoryBytes -= countedBytesOf(key, this.#rows.valueBytes());
    this.#rows.delete();
  }
}

function authorAtCursor(rows: RowTable): Author {
  const value = rows.value();
  const addressEnd = LENGTH_BYTES + value.charCodeAt(0);
  const requestIdEnd = addressEnd + value.charCodeAt(1);
  return {
    timeMs: rows.cell(TIME_MS_COLUMN),
    token: value.slice(requestIdEnd),
    address: value.slice(LENGTH_BYTES, addressEnd),
    requestId: value.slice(addressEnd, requestIdEnd),
  };
}

function countedBytesOf(key: Key, valueBytes: number): number {
  return HEAP_OVERHEAD_BYTES_BY_ITEM.author + key.length + valueBytes - LENGTH_BYTES;
}

// The author of each key's last change.

import { HEAP_OVERHEAD_BYTES_BY_ITEM } from "../memory/overhead.ts";
import type { Key } from "../records/key.ts";
import { Tree } from "../records/tree.ts";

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

/** Maps each key to the author of its last change, and counts their memory. */
export class AuthorTable extends Tree<Author> {
  #authorBytes = 0;

  /**
   * The memory of keys and authors. An author is counted once for each key, even if keys share the
   * object, because they do not share it after a restore.
   */
  override get memoryBytes(): number {
    return super.memoryBytes + this.#authorBytes;
  }

  override set(key: Key, author: Author): void {
    this.#authorBytes += authorMemoryBytesOf(author) - authorMemoryBytesOf(this.get(key));
    super.set(key, author);
  }

  override delete(key: Key): boolean {
    this.#authorBytes -= authorMemoryBytesOf(this.get(key));
    return super.delete(key);
  }
}

function authorMemoryBytesOf(author: Author | undefined): number {
  if (author === undefined) return 0;
  const { token, address, requestId } = author;
  return HEAP_OVERHEAD_BYTES_BY_ITEM.author + token.length + address.length + requestId.length;
}

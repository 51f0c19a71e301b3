// The author of each key's last change.

import { OVERHEAD_BYTES } from "../memory/overhead.ts";
import type { Key } from "../records/key.ts";
import { Tree } from "../records/tree.ts";

/** The origin of a change. */
export interface Author {
  /** The leader's wall clock. */
  readonly timeMs: number;
  /** The name of the token; empty without one. */
  readonly token: string;
  /** The IP address of the client. */
  readonly address: string;
  /** The id of the request. */
  readonly requestId: string;
}

/** Authors by key. */
export class AuthorTable extends Tree<Author> {
  #authorBytes = 0;

  /** The memory of keys and authors. Each key counts its author, since a restored table shares none. */
  override get memoryBytes(): number {
    return super.memoryBytes + this.#authorBytes;
  }

  override set(key: Key, author: Author): void {
    this.#authorBytes += sizeBytesOf(author) - sizeBytesOf(this.get(key));
    super.set(key, author);
  }

  override delete(key: Key): boolean {
    this.#authorBytes -= sizeBytesOf(this.get(key));
    return super.delete(key);
  }
}

function sizeBytesOf(author: Author | undefined): number {
  if (author === undefined) return 0;
  const { token, address, requestId } = author;
  return OVERHEAD_BYTES.author + token.length + address.length + requestId.length;
}

// Remembers the URLs that the settings or another node named for members. The log may have an old URL of
// a member that has moved, so a node tries these too.

import type { Member } from "@raftkv/core/raft";

/** The most URLs to remember. No cluster has that many members. */
const URLS_MAX = 64;

/**
 * Remembers the alternative URLs of members that were most recently learned from the settings or
 * from other nodes.
 */
export class AlternativeMemberUrls {
  /** Keyed by id and URL, with the newest last. */
  readonly #named = new Map<string, Member>();

  /** The URLs of all members, the newest last. */
  get all(): string[] {
    return Array.from(this.#named.values(), ({ url }) => url);
  }

  /** Notes a member's URL as the newest. */
  add(member: Member): void {
    const key = `${member.id} ${member.url}`;
    this.#named.delete(key);
    this.#named.set(key, member);
    const [oldest = key] = this.#named.keys();
    if (this.#named.size > URLS_MAX) this.#named.delete(oldest);
  }

  /** Returns the URLs of a member besides the given one, the newest first. */
  othersOf(member: Member): string[] {
    return [...this.#named.values()]
      .filter(({ id, url }) => id === member.id && url !== member.url)
      .map(({ url }) => url)
      .reverse();
  }
}

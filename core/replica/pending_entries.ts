/**
 * The entries that this node has appended as a leader and not applied yet, with those who wait for them.
 * An entry stays when its client gives up, since that client is about to send a copy.
 *
 * @module
 */

import { PendingMap } from "../pending_map.ts";
import type { LogIndex, LogPosition, Term } from "../raft/ids.ts";
import type { Origin } from "./forwarding_queue.ts";

/** A command, and the hash that its copies share. The hash is null if it has no request key. */
export interface HashedCommand {
  readonly payload: Uint8Array;
  readonly hash: number | null;
}

/** An entry that is not applied yet. */
export interface PendingEntry extends HashedCommand {
  readonly term: Term;
  /** The request that the leader appended. */
  readonly first: Origin;
  /** The requests that have not ended: the first one and its copies. */
  waiting: Origin[];
}

/** The pending entries by index and by hash. */
export class PendingEntries {
  readonly #byIndex = new PendingMap<LogIndex, PendingEntry>();
  readonly #byHash = new PendingMap<number, PendingEntry>();
  #waitingCount = 0;

  /** The number of requests that wait for an entry. */
  get waitingCount(): number {
    return this.#waitingCount;
  }

  /** Adds an entry at a free index. */
  add({ index, term }: LogPosition, first: Origin, { payload, hash }: HashedCommand): void {
    const entry = { term, payload, hash, first, waiting: [first] };
    this.#byIndex.set(index, entry);
    this.#waitingCount++;
    if (hash !== null && this.find(hash, term) === undefined) this.#byHash.set(hash, entry);
  }

  /** Returns the first entry of a term with this hash. Those of earlier terms may have left the log. */
  find(hash: number, term: Term): PendingEntry | undefined {
    const entry = this.#byHash.get(hash);
    return entry?.term === term ? entry : undefined;
  }

  /** Lets a copy wait for an entry. */
  join(entry: PendingEntry, copy: Origin): void {
    entry.waiting.push(copy);
    this.#waitingCount++;
  }

  /** Removes the entry at `index`, and returns it. */
  take(index: LogIndex): PendingEntry | undefined {
    const entry = this.#byIndex.take(index);
    if (entry === undefined) return undefined;
    const { hash, waiting } = entry;
    if (hash !== null && this.#byHash.get(hash) === entry) this.#byHash.take(hash);
    this.#waitingCount -= waiting.length;
    return entry;
  }

  /** Removes the entries up to `index`, and returns their requests. */
  takeUpTo(index: LogIndex): readonly Origin[] {
    return this.#byIndex.entries().flatMap(([at]) => at > index ? [] : this.take(at)!.waiting);
  }

  /** Removes the requests that wait no longer, and returns them. Their entries stay. */
  takeRequests(hasEnded: (origin: Origin) => boolean): readonly Origin[] {
    const ended: Origin[] = [];
    if (this.#waitingCount === 0) return ended;
    for (const [, entry] of this.#byIndex.entries()) {
      if (!entry.waiting.some(hasEnded)) continue;
      for (const origin of entry.waiting) if (hasEnded(origin)) ended.push(origin);
      entry.waiting = entry.waiting.filter((origin) => !hasEnded(origin));
    }
    this.#waitingCount -= ended.length;
    return ended;
  }
}

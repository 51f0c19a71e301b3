// The entries that this node has appended as the leader but not applied yet, with the requests that
// wait for them. An entry is still tracked after its client has timed out, since that client is
// about to retry. Such a retry is called a copy, and waits for the same entry.

import { invariant } from "../../assert.ts";
import { PendingMap } from "../../pending_map.ts";
import type { LogIndex, LogPosition, Term } from "../../raft/ids.ts";
import type { Origin, RequestWithOrigin } from "./origin.ts";

/** A command with its sender. */
type Command = RequestWithOrigin<Uint8Array>;

/** An entry that is not applied yet. */
interface PendingEntry {
  readonly term: Term;
  /** The hash by which retries of this command are recognized; null if they cannot be recognized. */
  readonly hash: number | null;
  /** The request that the leader appended. */
  readonly first: Command;
  /** The requests that still wait for this entry: the original and its retries. */
  waiting: Command[];
}

/** The pending entries by index and by hash. All of them are from the same term. */
export class PendingEntries {
  readonly #byIndex = new PendingMap<LogIndex, PendingEntry>();
  readonly #byHash = new PendingMap<number, PendingEntry>();
  #term = 0;
  #waitingCount = 0;

  /** The number of requests that wait for an entry. */
  get waitingCount(): number {
    return this.#waitingCount;
  }

  /** Whether a client of this node waits for an entry. */
  get hasClient(): boolean {
    return this.#byIndex.entries().some(([, { waiting }]) =>
      waiting.some(({ origin }) => origin.kind === "client")
    );
  }

  /** Whether there are entries of a term before `term`. */
  isBefore(term: Term): boolean {
    return this.#term < term && this.#byIndex.size > 0;
  }

  /**
   * Tracks a newly appended entry. No other pending entry may have its index, or be from an earlier
   * term.
   */
  add({ index, term }: LogPosition, first: Command, hash: number | null): void {
    invariant(!this.isBefore(term), "a leader appends once its earlier entries are decided");
    invariant(this.#byIndex.get(index) === undefined, "an index has one pending entry");
    const entry = { term, hash, first, waiting: [first] };
    this.#term = term;
    this.#byIndex.set(index, entry);
    this.#waitingCount++;
    if (hash !== null && this.find(hash) === undefined) this.#byHash.set(hash, entry);
  }

  /** Returns the first entry with this hash. */
  find(hash: number): PendingEntry | undefined {
    return this.#byHash.get(hash);
  }

  /** Makes a retry of a command wait for the original's entry, instead of being appended again. */
  join(entry: PendingEntry, copy: Command): void {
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
  takeUpTo(index: number): readonly Command[] {
    return this.#byIndex.entries().flatMap(([at]) => at > index ? [] : this.take(at)!.waiting);
  }

  /**
   * Removes the requests for which `hasEnded` is true, and returns their origins. Their entries
   * stay.
   */
  takeRequests(hasEnded: (origin: Origin) => boolean): readonly Origin[] {
    const ended: Origin[] = [];
    if (this.#waitingCount === 0) return ended;
    for (const [, entry] of this.#byIndex.entries()) {
      if (!entry.waiting.some(({ origin }) => hasEnded(origin))) continue;
      for (const { origin } of entry.waiting) if (hasEnded(origin)) ended.push(origin);
      entry.waiting = entry.waiting.filter(({ origin }) => !hasEnded(origin));
    }
    this.#waitingCount -= ended.length;
    return ended;
  }
}

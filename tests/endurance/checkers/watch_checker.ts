// The checker of a watch: its events are true, ordered, unique and complete.

import { assert } from "@std/assert";
import type { DeleteEvent, PutEvent } from "@raftkv/client";
import { digestOf, type Ledger } from "./ledger.ts";

/** The keys of a watch, and its first revision. */
export interface Watched {
  readonly matches: (key: string) => boolean;
  readonly from: number;
}

/** The events of one watch so far. */
export class WatchChecker {
  readonly #ledger: Ledger;
  readonly #watched: Watched;
  readonly #seen = new Set<string>();
  /** The `version` of each key in its last event; 0 after a deletion. */
  readonly #versions = new Map<string, number>();
  #revision: number;

  constructor(ledger: Ledger, watched: Watched) {
    this.#ledger = ledger;
    this.#watched = watched;
    this.#revision = watched.from;
  }

  /** Checks the next event. */
  onEvent(event: PutEvent | DeleteEvent): void {
    const { revision } = event;
    const { key, version } = event.type === "put" ? event.entry : { key: event.key, version: 0 };
    const place = `${key} at ${revision}`;
    assert(this.#watched.matches(key), `A watch of other keys got ${place}`);
    assert(revision >= this.#revision, `A watch got ${place} after ${this.#revision}`);
    assert(!this.#seen.has(place), `A watch got ${place} twice`);
    const before = this.#versions.get(key);
    const follows = before === undefined || (version === 0 ? before > 0 : version === before + 1);
    assert(follows, `A watch missed an event before ${place}`);
    if (event.type === "put") {
      this.#ledger.witness(key, { digest: digestOf(event.entry.bytes), revision });
    }
    this.#revision = revision;
    this.#seen.add(place);
    this.#versions.set(key, version);
  }

  /** Checks that no acknowledged put before the revision of the last event is missing. */
  onEnd(): void {
    const { matches, from } = this.#watched;
    for (const { key, revision } of this.#ledger.puts(matches)) {
      if (revision < from || revision >= this.#revision) continue;
      assert(this.#seen.has(`${key} at ${revision}`), `A watch missed ${key} at ${revision}`);
    }
  }
}

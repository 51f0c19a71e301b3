// I27: A watch delivers only changes that happened, in order, each once, and without gaps.
//
// Each write that the ledger (`ledger.ts`) knows must have its event. The events of a key must have
// consecutive versions, which reveals gaps even among expiries and writes of unknown outcome.
// The workloads create one checker for each watch.
//
// A violation:
// 1. A watch receives revision 5, and its node crashes.
// 2. A watched key changes at revision 6.
// 3. The watch resumes on another node, and receives revision 7 next.
//
// Exceptions:
// - Events are required only up to the revision that the watch has reached. The checker does not
//   ask why a watch was reset or cancelled.

import type { Value } from "@raftkv/client";
import type { WatchedChange, WatchMessage } from "../../clients/store_client.ts";
import { check } from "./failures.ts";
import { digestOf, type WriteLedger } from "./ledger.ts";

/** The keys of a watch, and the revision after which its events begin. */
interface WatchedKeysAndStart {
  readonly matches: (key: string) => boolean;
  readonly after: number;
}

/**
 * Checks the messages of one watch as they arrive. It checks that none is missing when
 * `WriteLedger.settle` is called.
 */
export class WatchChecker {
  /** The revision up to which the watch claims to have delivered all events. */
  revision: number;
  readonly #ledger: WriteLedger;
  readonly #watched: WatchedKeysAndStart;
  readonly #seen = new Set<string>();
  /** The `version` of each key in its last event. */
  readonly #versions = new Map<string, number>();

  constructor(ledger: WriteLedger, watched: WatchedKeysAndStart) {
    this.#ledger = ledger;
    this.#watched = watched;
    this.revision = watched.after;
    ledger.checkAtEnd(() => this.#checkComplete());
  }

  /** Checks the next message. */
  onMessage(message: WatchMessage): void {
    if (message.kind === "change") this.#onChange(message);
    else this.revision = Math.max(this.revision, message.revision);
  }

  /** Checks the next change of a watch whose events have no versions. A deletion has no value. */
  onUnversioned(
    { key, value, revision }: Pick<WatchedChange, "key" | "revision"> & { readonly value?: Value },
  ): void {
    this.#checkOrder({ key, revision });
    if (value !== undefined) this.#ledger.checkSeen(key, { digest: digestOf(value), revision });
  }

  #checkOrder({ key, revision }: Pick<WatchedChange, "key" | "revision">): void {
    const place = `${key} at ${revision}`;
    check.watch(this.#watched.matches(key), `A watch of other keys got ${place}`);
    check.watch(!this.#seen.has(place), `A watch got ${place} twice`);
    check.watch(revision > this.revision, `A watch got ${place} after all of ${this.revision}`);
    this.revision = revision - 1;
    this.#seen.add(place);
  }

  #onChange({ key, value, version, revision }: WatchedChange): void {
    this.#checkOrder({ key, revision });
    const before = this.#versions.get(key);
    const follows = before === undefined || (version === 0 ? before > 0 : version === before + 1);
    check.watch(follows, `A watch missed an event before ${key} at ${revision}`);
    if (version > 0) this.#ledger.checkSeen(key, { digest: digestOf(value), revision, version });
    this.#versions.set(key, version);
  }

  #checkComplete(): void {
    const { matches, after } = this.#watched;
    for (const { key, revision } of this.#ledger.changes(matches)) {
      if (revision <= after || revision > this.revision) continue;
      const place = `${key} at ${revision}`;
      check.watch(this.#seen.has(place), `A watch after revision ${after} missed ${place}`);
    }
  }
}

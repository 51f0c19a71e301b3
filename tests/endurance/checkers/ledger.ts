// The record of what clients were told, and the checker of every read.
//
// The revision in an acknowledgement orders the writes of a key, so that no search for an order is
// needed. A write without a known outcome stays open: it may take effect at any later revision,
// also after writes that began later, until `Ledger.settle` closes it.

import { createHash } from "node:crypto";
import { assert, fail } from "@std/assert";
import type { StoredEntry, Value } from "@raftkv/client";
import { isNotApplied } from "./failures.ts";

/** The effect of a write on one key. */
export interface Change {
  readonly key: string;
  /** The new value; a change without one deletes the key. */
  readonly value?: Value;
  /** The shortest time that the key lives; it does not expire if not given. */
  readonly ttlMs?: number;
}

/** A value as a reader saw it. */
export interface Version {
  readonly digest: string;
  readonly revision: number;
}

/** Existing keys and their values. */
export type Contents = ReadonlyMap<string, Version>;

interface Write {
  /** Null for a deletion. */
  readonly digest: string | null;
  readonly expiresAtMs: number;
  /** The revision of the acknowledgement, or the reason why there is none. */
  outcome: number | "open" | "refused";
  /** The revision at which a reader saw it while no other write could explain that. */
  seenAt?: number;
}

interface KeyHistory {
  readonly writes: Write[];
  /** The latest revision of the key that a client knows of. No later read may be older. */
  floor: number;
}

/** Returns size and hash of a value as the store keeps it. */
export function digestOf(value: Value): string {
  const bytes = value instanceof Uint8Array
    ? value
    : new TextEncoder().encode(typeof value === "string" ? value : JSON.stringify(value));
  return `${bytes.length} bytes #${createHash("sha256").update(bytes).digest("hex").slice(0, 12)}`;
}

/** Returns the contents that the entries of a response show. */
export function contentsOf(entries: readonly (StoredEntry | null)[]): Contents {
  return new Map(
    entries.filter((entry) => entry !== null).map((
      { key, bytes, modRevision },
    ) => [key, { digest: digestOf(bytes), revision: modRevision }]),
  );
}

/** All writes since the last settlement. Its methods throw for an answer that they cannot explain. */
export class Ledger {
  readonly #histories = new Map<string, KeyHistory>();

  /** Lets the next write of these changes take effect again, as Deno's own client may. */
  allowRepetitions(changes: readonly Change[]): void {
    // A version that two open writes explain binds neither, so they explain any number.
    for (const change of [...changes, ...changes]) this.#open(change);
  }

  /** Notes a write and its outcome. `send` returns the revision, or null if a condition failed. */
  async write<Revision extends number | null>(
    changes: readonly Change[],
    send: () => Promise<Revision>,
  ): Promise<Revision> {
    const opened = changes.map((change) => this.#open(change));
    const close = (outcome: number | "refused") => opened.forEach((close) => close(outcome));
    const revision = await send().catch((error) => {
      if (isNotApplied(error)) close("refused");
      throw error;
    });
    close(revision ?? "refused");
    return revision;
  }

  /** Checks a linearizable read of some keys, or of all keys with a prefix. */
  async read(
    selection: readonly string[] | { readonly prefix: string },
    send: () => Promise<Contents>,
  ): Promise<Contents> {
    const keys = "prefix" in selection
      ? [...this.#histories.keys()].filter((key) => key.startsWith(selection.prefix))
      : selection;
    const floors = new Map(keys.map((key) => [key, this.#historyOf(key).floor]));
    const contents = await send();
    for (const [key, floor] of floors) {
      const found = contents.get(key);
      const isFresh = found === undefined ? this.#mayBeGone(key, floor) : found.revision >= floor;
      if (!isFresh) this.#fail(key, { found, problem: `the write of revision ${floor} is lost` });
    }
    for (const [key, found] of contents) this.witness(key, found);
    return contents;
  }

  /** Checks a value of any age: some write must have stored it at that revision. */
  witness(key: string, found: Version): void {
    const history = this.#historyOf(key);
    const [write, other] = sourcesOf(history, found);
    if (write === undefined) this.#fail(key, { found, problem: "no write explains it" });
    if (other === undefined) write.seenAt = found.revision;
    history.floor = Math.max(history.floor, found.revision);
  }

  /** Iterates over the acknowledged writes that stored a value. */
  *puts(matches: (key: string) => boolean): Generator<{ key: string; revision: number }> {
    for (const [key, { writes }] of this.#histories) {
      if (!matches(key)) continue;
      for (const { digest, outcome } of writes) {
        if (digest !== null && typeof outcome === "number") yield { key, revision: outcome };
      }
    }
  }

  /** Takes checked contents as the only truth. No request may be under way, not even in a node. */
  settle(contents: Contents): void {
    for (const [key, history] of this.#histories) {
      const found = contents.get(key);
      if (found === undefined) {
        this.#histories.delete(key);
        continue;
      }
      const expiresAtMs = Math.min(...sourcesOf(history, found).map((each) => each.expiresAtMs));
      const write = { digest: found.digest, outcome: found.revision, expiresAtMs };
      this.#histories.set(key, { writes: [write], floor: found.revision });
    }
  }

  /** Notes an open write; returns the function that closes it. */
  #open({ key, value, ttlMs = Infinity }: Change): (outcome: number | "refused") => void {
    const history = this.#historyOf(key);
    const { floor } = history;
    const digest = value === undefined ? null : digestOf(value);
    const write: Write = { digest, expiresAtMs: Date.now() + ttlMs, outcome: "open" };
    history.writes.push(write);
    return (outcome) => {
      write.outcome = outcome;
      const { seenAt = outcome } = write;
      assert(seenAt === outcome, `A write of ${key} was seen at ${seenAt}, but is ${outcome}`);
      if (outcome === "refused") return;
      // The deletion of a missing key makes no revision.
      const isInOrder = digest === null ? outcome >= floor : outcome > floor;
      assert(isInOrder, `A write of ${key} got revision ${outcome} after ${floor}`);
      history.floor = Math.max(history.floor, outcome);
    };
  }

  #mayBeGone(key: string, floor: number): boolean {
    const nowMs = Date.now();
    return floor === 0 ||
      this.#historyOf(key).writes.some(({ digest, expiresAtMs, outcome }) =>
        (digest === null || expiresAtMs <= nowMs) &&
        (outcome === "open" || (outcome !== "refused" && outcome >= floor))
      );
  }

  #historyOf(key: string): KeyHistory {
    const history = this.#histories.get(key) ?? { writes: [], floor: 0 };
    this.#histories.set(key, history);
    return history;
  }

  #fail(key: string, { found, problem }: { found: Version | undefined; problem: string }): never {
    const seen = found === undefined ? "missing" : `${found.digest} at ${found.revision}`;
    const writes = this.#historyOf(key).writes.slice(-8)
      .map(({ digest, outcome }) => `\n  ${digest ?? "deletion"}: ${outcome}`).join("");
    fail(`Key ${key.slice(0, 80)} is ${seen}: ${problem}; its last writes:${writes}`);
  }
}

/** Returns the writes that may have stored a version. Each write takes effect at most once. */
function sourcesOf({ writes }: KeyHistory, found: Version): Write[] {
  return writes.filter(({ digest, outcome, seenAt = found.revision }) =>
    digest === found.digest && (outcome === "open" ? seenAt : outcome) === found.revision
  );
}

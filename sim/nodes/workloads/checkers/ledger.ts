// I20 to I24, I28: Every read agrees with what the clients were told. No acknowledged write is
// lost, no value is invented, and no write takes effect twice. A refused write stays invisible, and
// a key does not expire early.
//
// Workloads send their writes and reads through a `WriteLedger`, which records each write with its
// outcome, and checks each read against those records. The revision in an acknowledgement orders
// the writes of a key, so no search for a linearization is needed.
//
// A violation:
// 1. A write of a key is acknowledged at revision 7.
// 2. A client then begins a linearizable read of that key.
// 3. The read returns the value of revision 5.
//
// Exceptions:
// - A write whose outcome is unknown stays "open" until `WriteLedger.settle` is called. It may take
//   effect at any later revision, even after writes that began later.
// - A key that expires at a date may expire early once wrong clocks may have determined the store's
//   date. That requires wrong clocks on as many hosts as half the voters.

import { createHash } from "node:crypto";
import type { StoredEntry, Value } from "@raftkv/client";
import type { InvariantKey, Mark } from "../../rules.ts";
import { BrokenRule, check, isNotApplied } from "./failures.ts";

/** The effect of a write on one key. */
interface KeyWriteEffect {
  readonly key: string;
  /** The new value. If it is absent, the write deletes the key. */
  readonly value?: Value;
  /** The least time for which the key must exist, in milliseconds. Default: it never expires. */
  readonly ttlMs?: number;
  /** Whether the key expires by the store's date, which may jump, rather than by a lease. */
  readonly isDated?: boolean;
}

/** A value as a reader saw it: its digest, and the revision that wrote it. */
interface ObservedValue {
  readonly digest: string;
  readonly revision: number;
  /** The number of writes since the key was created, if the reader's protocol reports that. */
  readonly version?: number;
}

/** The keys that exist, each with the digest and revision of its value. */
export type ObservedValuesByKey = ReadonlyMap<string, ObservedValue>;

/** A predicate that selects keys. */
type KeyPredicate = (key: string) => boolean;

interface Write {
  /** The digest of the written value; null for a deletion. */
  readonly digest: string | null;
  readonly expiresAtMs: number;
  readonly isDated?: boolean;
  /** The highest revision that a client knew when the write began. */
  readonly after: number;
  /**
   * The revision in the acknowledgement. It is `open` while the outcome is unknown, and `refused`
   * if the write certainly changed nothing.
   */
  outcome: number | "open" | "refused";
  /**
   * The revision at which a reader saw this write's value, if no other write could explain that.
   */
  seenAt?: number;
}

interface KeyHistory {
  readonly writes: Write[];
  /**
   * The latest revision of the key that any client knows of. A linearizable read that begins now
   * must not return an older one.
   */
  floor: number;
  /** The number of writes that may have taken effect, which is the highest possible `version`. */
  versionMax: number;
}

/** Returns the size and hash of a value, computed from the bytes that the store keeps. */
export function digestOf(value: Value): string {
  const bytes = value instanceof Uint8Array
    ? value
    : new TextEncoder().encode(typeof value === "string" ? value : JSON.stringify(value));
  return `${bytes.length} bytes #${createHash("sha256").update(bytes).digest("hex").slice(0, 12)}`;
}

/** Converts the entries of a response to `ObservedValuesByKey`. */
export function toObservedValuesByKey(
  entries: readonly (StoredEntry | null)[],
): ObservedValuesByKey {
  return new Map(
    entries.filter((entry) => entry !== null).map((
      { key, bytes, modRevision, version },
    ) => [key, { digest: digestOf(bytes), revision: modRevision, version }]),
  );
}

/**
 * Records the clients' writes since the last call of `settle`, and checks reads against them. Its
 * methods throw a `BrokenRule` for a response that the recorded writes cannot explain.
 */
export class WriteLedger {
  /** The highest revision that a client knows of. */
  revision = 0;
  /**
   * The revision at which the ledger begins. A stale read at an earlier revision may see keys that
   * an earlier set of workloads wrote, and that this ledger does not know.
   */
  firstRevision = 0;
  readonly #histories = new Map<string, KeyHistory>();
  readonly #lastChecks: (() => void)[] = [];
  readonly #nowMs: () => number;
  readonly #hasDateJumped: () => boolean;

  constructor(nowMs: () => number, { hasDateJumped = (): boolean => false } = {}) {
    this.#nowMs = nowMs;
    this.#hasDateJumped = hasDateJumped;
  }

  /**
   * Calls `send`, and records the write and its outcome. `send` returns the write's revision, or
   * null if the write changed nothing.
   */
  async write<Revision extends number | null>(
    changes: readonly KeyWriteEffect[],
    send: () => Promise<Revision>,
  ): Promise<Revision> {
    const opened = changes.map((change) => this.#open(change));
    const close = (outcome: number | null | "refused") => opened.forEach((close) => close(outcome));
    const revision = await send().catch((error) => {
      if (isNotApplied(error)) close("refused");
      throw error;
    });
    close(revision);
    return revision;
  }

  /** Calls `send` for a linearizable read of some keys or of a prefix, and checks the result. */
  async read(
    selection: readonly string[] | { readonly prefix: string },
    send: () => Promise<ObservedValuesByKey>,
  ): Promise<ObservedValuesByKey> {
    const keys = "prefix" in selection
      ? [...this.#histories.keys()].filter((key) => key.startsWith(selection.prefix))
      : selection;
    const floors = new Map(keys.map((key) => [key, this.#historyOf(key).floor]));
    const contents = await send();
    for (const [key, floor] of floors) this.#checkFresh(key, { found: contents.get(key), floor });
    for (const [key, found] of contents) this.checkSeen(key, found);
    return contents;
  }

  /**
   * Checks a value that a client saw, which may be stale: a recorded write must have stored it at
   * that revision. Later linearizable reads must not return an older value.
   */
  checkSeen(key: string, found: ObservedValue): void {
    const history = this.#historyOf(key);
    const [write, other] = writesExplainingValue(history, found);
    if (write === undefined) {
      const isRepeated = history.writes.some((each) =>
        each.digest === found.digest && revisionOf(each) > 0
      );
      this.#fail(isRepeated ? "exactlyOnce" : "phantom", {
        key,
        found,
        problem: "no write explains it",
      });
    }
    if ((found.version ?? 0) > history.versionMax) {
      this.#fail("exactlyOnce", { key, found, problem: `it has version ${found.version}` });
    }
    if (other === undefined) write.seenAt = found.revision;
    history.floor = Math.max(history.floor, found.revision);
    this.revision = Math.max(this.revision, found.revision);
  }

  /** Checks that `contents` is the complete state of the matching keys at `revision`. */
  checkAllSeen(
    contents: ObservedValuesByKey,
    { matches, revision }: { matches: KeyPredicate; revision: number },
  ): void {
    for (const [key, found] of contents) {
      check.serializable(found.revision <= revision, `${key} is later than revision ${revision}`);
      this.checkSeen(key, found);
    }
    for (const { key, revision: floor } of this.changes(matches)) {
      if (floor <= revision) this.#checkFresh(key, { found: contents.get(key), floor });
    }
  }

  /**
   * Yields the key and revision of each write to a matching key that was acknowledged, or that a
   * read saw.
   */
  *changes(matches: KeyPredicate): Generator<{ key: string; revision: number }> {
    for (const [key, { writes }] of this.#histories) {
      if (!matches(key)) continue;
      for (const revision of writes.map(revisionOf)) if (revision > 0) yield { key, revision };
    }
  }

  /** Returns the highest revision among those that `changes` yields, or 0 if there is none. */
  lastRevisionOf(matches: KeyPredicate): number {
    return this.changes(matches).reduce((last, { revision }) => Math.max(last, revision), 0);
  }

  /**
   * Yields the coverage marks that the recorded writes have reached, such as a write of unknown
   * outcome that took effect.
   */
  *marks(): Generator<Mark> {
    for (const { outcome, seenAt } of this.#histories.values().flatMap(({ writes }) => writes)) {
      if (outcome === "refused") yield "a write is reported as not applied";
      if (outcome === "open" && seenAt !== undefined) {
        yield "a write of unknown outcome took effect";
      }
    }
  }

  /** Defers a check until the next call of `settle`, when the most is known about each write. */
  checkAtEnd(run: () => void): void {
    this.#lastChecks.push(run);
  }

  /**
   * Runs the deferred checks, and then replaces the recorded writes by `contents`, which the caller
   * must have checked. No request may be in progress, not even inside a node.
   */
  settle(contents: ObservedValuesByKey): void {
    for (const run of this.#lastChecks.splice(0)) run();
    for (const [key, history] of this.#histories) {
      const found = contents.get(key);
      if (found === undefined) {
        this.#histories.delete(key);
        continue;
      }
      const expiresAtMs = Math.min(
        ...writesExplainingValue(history, found).map((each) => each.expiresAtMs),
      );
      const write = { digest: found.digest, outcome: found.revision, expiresAtMs, after: 0 };
      this.#histories.set(key, { ...history, writes: [write], floor: found.revision });
    }
  }

  /**
   * Records a write whose outcome is not known yet. Returns the function that records and checks
   * its outcome.
   */
  #open(
    { key, value, ttlMs = Infinity, isDated = false }: KeyWriteEffect,
  ): (outcome: number | null | "refused") => void {
    const history = this.#historyOf(key);
    const { floor } = history;
    const digest = value === undefined ? null : digestOf(value);
    const after = this.revision;
    const expiresAtMs = this.#nowMs() + ttlMs;
    const write: Write = { digest, expiresAtMs, isDated, after, outcome: "open" };
    history.writes.push(write);
    history.versionMax++;
    return (end) => {
      const outcome = write.outcome = end ?? "refused";
      const { seenAt = outcome } = write;
      const rule = outcome === "refused" ? "phantom" : "exactlyOnce";
      check[rule](seenAt === outcome, `A write of ${key} was seen at ${seenAt}, but is ${outcome}`);
      // A deletion that deletes nothing acts as a read that finds the key missing.
      if (end === null && digest === null) this.#checkFresh(key, { found: undefined, floor });
      if (outcome === "refused") return void history.versionMax--;
      check.serializable(outcome > after, `A write of ${key} got ${outcome} after ${after}`);
      history.floor = Math.max(history.floor, outcome);
      this.revision = Math.max(this.revision, outcome);
    };
  }

  #checkFresh(
    key: string,
    { found, floor }: { found: ObservedValue | undefined; floor: number },
  ): void {
    if (found === undefined ? this.#mayBeGone(key, floor) : found.revision >= floor) return;
    const lost = this.#historyOf(key).writes.find(({ outcome }) => outcome === floor);
    const rule = lost === undefined
      ? "fresh"
      : lost.expiresAtMs < Infinity
      ? "lease"
      : "acknowledged";
    this.#fail(rule, { key, found, problem: `the write of revision ${floor} is lost` });
  }

  /**
   * Whether the key may be missing: no write of it is known, or it may have been deleted or expired
   * at or after revision `floor`.
   */
  #mayBeGone(key: string, floor: number): boolean {
    const nowMs = this.#nowMs();
    return floor === 0 ||
      this.#historyOf(key).writes.some(({ digest, expiresAtMs, isDated, outcome }) =>
        (digest === null || expiresAtMs <= nowMs || (isDated && this.#hasDateJumped())) &&
        (outcome === "open" || (outcome !== "refused" && outcome >= floor))
      );
  }

  #historyOf(key: string): KeyHistory {
    const history = this.#histories.get(key) ?? { writes: [], floor: 0, versionMax: 0 };
    this.#histories.set(key, history);
    return history;
  }

  #fail(
    rule: InvariantKey,
    { key, found, problem }: { key: string; found: ObservedValue | undefined; problem: string },
  ): never {
    const seen = found === undefined ? "missing" : `${found.digest} at ${found.revision}`;
    const writes = this.#historyOf(key).writes.slice(-8)
      .map(({ digest, outcome }) => `\n  ${digest ?? "deletion"}: ${outcome}`).join("");
    const evidence = `Key ${key.slice(0, 80)} is ${seen}: ${problem}; its last writes:${writes}`;
    throw new BrokenRule(rule, evidence);
  }
}

/**
 * Returns the recorded writes that may have stored the value `found`. Each takes effect at most
 * once.
 */
function writesExplainingValue({ writes }: KeyHistory, found: ObservedValue): Write[] {
  return writes.filter(({ digest, after, outcome, seenAt = found.revision }) =>
    digest === found.digest && after < found.revision &&
    (outcome === "open" ? seenAt : outcome) === found.revision
  );
}

/** Returns the revision at which a write took effect; 0 if none is known. */
function revisionOf({ outcome, seenAt = 0 }: Write): number {
  return typeof outcome === "number" ? outcome : seenAt;
}

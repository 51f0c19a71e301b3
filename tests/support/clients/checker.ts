// Compares the responses that programs received with the content of the store.

import type { Violation } from "@raftkv/sim";
import type { WatchEvent } from "@raftkv/client";
import type { Change, ClientHistory } from "./history.ts";
import type { Holding, Notes, Read, Told, Write } from "./programs.ts";

/** Returns the violated guarantees. */
export function check(
  notes: Notes,
  { changes, clocksAreRight }: {
    readonly changes: ClientHistory;
    /** Whether the leaders' clocks have always been accurate; otherwise leases may end early. */
    readonly clocksAreRight: boolean;
  },
): readonly Violation[] {
  return [
    ...notes.writes.flatMap((write) => faultOfWrite(write, changes)),
    ...notes.reads.flatMap((read) => faultOfRead(read, changes)),
    ...notes.watches.flatMap((told) => faultOfWatch(told, changes)),
    ...faultsOfHoldings(notes.holdings, clocksAreRight),
  ];
}

function faultOfWrite(write: Write, { changes }: ClientHistory): readonly Violation[] {
  const { outcome, revision, value, keys, floor } = write;
  const found = changes.filter((change) => change.value === value);
  const revisions = new Set(found.map((change) => change.revision));
  const isWhole = found.length === 0 || found.length === keys.length;
  const isAsTold = outcome === "unknown" || (outcome === "applied") === revisions.has(revision);
  const isOnce = revisions.size <= 1 && (outcome !== "not_applied" || revisions.size === 0);
  const isLater = outcome !== "applied" || revision > floor;
  return isWhole && isAsTold && isOnce && isLater
    ? []
    : [violation("I22 exactly once", { write, found })];
}

function faultOfRead(read: Read, history: ClientHistory): readonly Violation[] {
  const { key, value, revision, floor } = read;
  // A response without a key names no revision: any revision since the start of the read is valid.
  const isSeen = revision === null
    ? history.valueAt(key, floor) === null ||
      history.changes.some((each) => each.key === key && each.value === null)
    : revision >= floor && history.valueAt(key, revision) === value;
  return isSeen ? [] : [violation("I24 reads see what was acknowledged", read)];
}

function faultOfWatch(told: Told, history: ClientHistory): readonly Violation[] {
  const changes = history.changes.filter(({ key }) => key.startsWith("w/"));
  let next: number | null = null;
  for (const [at, event] of told.entries()) {
    const { revision } = event;
    const behind = (from: number) =>
      changes.slice(from).findIndex((each) => each.revision > revision);
    const through = behind(0) < 0 ? changes.length : behind(0);
    const expected = next === null ? undefined : changes[next];
    const isRight = event.type === "reset"
      ? event.entries.every(({ key, value }) => history.valueAt(key, revision) === value) &&
        event.entries.length === keysAt(changes, revision)
      : event.type === "bookmark"
      ? next === null || next >= through
      : expected !== undefined && isOf(expected, event);
    if (!isRight) {
      const detail = { expected, told: told.slice(Math.max(0, at - 4), at + 1) };
      return [violation("I27 watches tell everything once, in order", detail)];
    }
    if (event.type === "put" || event.type === "delete") next = (next ?? 0) + 1;
    else next = event.type === "reset" ? through : Math.max(next ?? 0, through);
  }
  return [];
}

function keysAt(changes: readonly Change[], revision: number): number {
  const latest = new Map<string, string | null>();
  for (const { key, value, revision: at } of changes) if (at <= revision) latest.set(key, value);
  return [...latest.values()].filter((value) => value !== null).length;
}

function isOf(change: Change, event: Extract<WatchEvent, { type: "put" | "delete" }>): boolean {
  const [key, value] = event.type === "put"
    ? [event.entry.key, event.entry.value]
    : [event.key, null];
  return change.revision === event.revision && change.key === key && change.value === value;
}

/**
 * Checks that the lock never had two holders at once, and that each token is greater than all
 * earlier ones.
 */
function faultsOfHoldings(
  holdings: readonly Holding[],
  clocksAreRight: boolean,
): readonly Violation[] {
  const inOrder = holdings.toSorted((a, b) => a.token - b.token);
  return inOrder.slice(1).flatMap((holding, at) => {
    const before = inOrder[at]!;
    const isAlone = !clocksAreRight || before.toMs <= holding.fromMs;
    return isAlone && before.token < holding.token
      ? []
      : [violation("I29 a lock has one holder", { before, holding })];
  });
}

function violation(invariant: string, evidence: unknown): Violation {
  return { invariant, evidence: JSON.stringify(evidence, null, 1) };
}

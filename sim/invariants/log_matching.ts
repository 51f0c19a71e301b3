// I5: Two entries with the same index and term are equal, and so are all entries before them
// (§5.3). This holds across all disks and all time. The checker compares each written entry, and
// the term before it, with the first copy that any disk held. By induction, the logs are equal up
// to there.
//
// A violation:
// 1. A follower holds entry 4 of term 1, where the leader holds entry 4 of term 2.
// 2. The follower accepts entry 5 without comparing the previous term.
// 3. Both logs hold the same entry 5, after different entries.
//
// Exceptions:
// - The term before an entry is not compared if one of the two disks has compacted it.

import { bytesEqual } from "@raftkv/core/bytes";
import { invariant } from "@raftkv/core";
import type { Entry, LogIndex, PersistBatch } from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { GlobalLog } from "./global_log.ts";
import type { Rule } from "./rule.ts";

/** Compares each written entry with the first copy of it (I5). */
export class LogMatchingRule implements Rule {
  readonly #globalLog: GlobalLog;

  constructor(globalLog: GlobalLog) {
    this.#globalLog = globalLog;
  }

  onPersisted({ id, disk }: ObservableNode, { entries, repairs }: PersistBatch): void {
    for (const entry of entries) this.#onWritten({ id, disk }, entry);
    for (const entry of repairs) this.#onWritten({ id, disk }, entry);
  }

  #onWritten({ id, disk }: Pick<ObservableNode, "id" | "disk">, entry: Entry): void {
    const { index, term } = entry;
    const previousTerm = disk.termAt((index - 1) as LogIndex);
    const known = this.#globalLog.written(index, term);
    if (known === undefined) {
      this.#globalLog.write(entry, previousTerm);
      return;
    }
    invariant(
      isSameEntry(known.entry, entry) &&
        (previousTerm === null || known.previousTerm === null ||
          known.previousTerm === previousTerm),
      "I5 log matching: entries with equal index and term, and all before them, are equal",
      () => ({ id, index, term, previousTerm, known: known.previousTerm }),
    );
  }
}

function isSameEntry(a: Entry, b: Entry): boolean {
  if (a.kind !== b.kind || a.timeMs !== b.timeMs) return false;
  const x = a.proposal;
  const y = b.proposal;
  return x?.sender === y?.sender && x?.requestId === y?.requestId &&
    bytesEqual(a.payload, b.payload);
}

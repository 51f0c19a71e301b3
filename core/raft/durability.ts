// Tracks which part of a node's state is durable, being written, or waiting for the next batch. One
// batch is written at a time, and all changes meanwhile form the next one (group commit).
//
// The core decides which messages wait for a batch (`outbox.ts`). If the event loop decided, one
// forgotten case could lose a vote. With several batches in flight, each message would also have to
// track the batch that it depends on. One batch needs neither a timer nor a setting, but does not
// fully use a disk that benefits from a deep queue.

import { invariant } from "../assert.ts";
import {
  type BatchId,
  indexBefore,
  indexMax,
  indexMin,
  type LogIndex,
  type NodeId,
  type Term,
} from "./ids.ts";
import type { RaftLog } from "./log/log.ts";
import type { HardState, PersistBatch } from "./persist.ts";

interface BatchBeingWritten {
  readonly ticket: BatchId;
  readonly hardState: HardState | null;
  readonly repairs: readonly LogIndex[];
  /**
   * The last entry of the batch that is still in the log. A truncation during the write lowers it.
   */
  through: LogIndex;
  readonly sinceMs: number;
}

/** Tracks how much of a node's term, vote and log is on disk, and forms the next batch to write. */
export class DurabilityTracker {
  #hardState: HardState;
  /** The index up to which the log has been written to disk. */
  #written: LogIndex;
  /** The indexes up to `#written` whose entries are corrupt on disk, in ascending order. */
  #corrupt: readonly LogIndex[];
  #inFlight: BatchBeingWritten | null = null;
  #tickets = 0;
  /** The durations of the last three batches in milliseconds, the newest first. */
  readonly #writesMs: number[] = [];

  /** @param log The log as storage has recovered it. */
  constructor(hardState: HardState, log: Pick<RaftLog, "lastIndex" | "corrupt">) {
    this.#hardState = hardState;
    this.#written = log.lastIndex;
    this.#corrupt = log.corrupt.map(({ index }) => index);
  }

  /** The durable term. Only a pre-vote request or grant may be sent with a later one. */
  get term(): Term {
    return this.#hardState.term;
  }

  /** The highest index up to which every entry is durable and intact. */
  get index(): LogIndex {
    const first = this.#corrupt[0];
    return first === undefined ? this.#written : indexMin(this.#written, indexBefore(first));
  }

  /** Whether a batch is being written. */
  get isWriting(): boolean {
    return this.#inFlight !== null;
  }

  /** The time that the last finished batch took; 0 before the first. */
  get lastWriteMs(): number {
    return this.#writesMs[0] ?? 0;
  }

  /**
   * The median duration of the last three batches, which a single slow or quick batch does not
   * change.
   */
  get usualWriteMs(): number {
    return this.#writesMs.toSorted((a, b) => a - b)[1] ?? this.lastWriteMs;
  }

  /** Returns how many milliseconds the current batch has been in progress; 0 if none is. */
  writingForMs(nowMs: number): number {
    return this.#inFlight === null ? 0 : nowMs - this.#inFlight.sinceMs;
  }

  /** Whether this term and vote are durable. */
  holds(term: Term, votedFor: NodeId | null): boolean {
    return this.#hardState.term === term && this.#hardState.votedFor === votedFor;
  }

  /**
   * Stops counting the entries from index `from` on as durable, since the log was truncated there.
   */
  onTruncated(from: LogIndex): void {
    this.#written = indexMin(this.#written, indexBefore(from));
    if (this.#corrupt.length > 0) this.#corrupt = this.#corrupt.filter((index) => index < from);
    if (this.#inFlight !== null) {
      this.#inFlight.through = indexMin(this.#inFlight.through, indexBefore(from));
    }
  }

  /** Stops counting entries as durable that have turned out corrupt on disk. */
  onCorrupt(indexes: readonly LogIndex[]): void {
    this.#corrupt = [...new Set([...this.#corrupt, ...indexes])].sort((a, b) => a - b);
  }

  /**
   * Treats the log as written after a snapshot has been installed in place of it, or of its
   * beginning.
   */
  onInstalled(log: Pick<RaftLog, "base" | "lastIndex">): void {
    invariant(this.#inFlight === null, "no batch is written while a snapshot is installed");
    this.#written = log.lastIndex;
    this.#corrupt = this.#corrupt.filter((index) =>
      index > log.base.index && index <= log.lastIndex
    );
  }

  /**
   * Returns the next batch, or null if there is nothing to write or one is being written. With
   * `holdsEntries`, new entries alone are no reason for a batch.
   */
  nextBatch(
    log: RaftLog,
    current: {
      readonly hardState: HardState;
      readonly nowMs: number;
      readonly holdsEntries?: boolean;
    },
  ): PersistBatch | null {
    const { hardState, nowMs, holdsEntries = false } = current;
    if (this.#inFlight !== null) return null;
    const kept = this.holds(hardState.term, hardState.votedFor);
    const restored = this.#corrupt.filter((index) => !log.isCorrupt(index));
    if (kept && this.#written === log.lastIndex && restored.length === 0) return null;
    if (kept && holdsEntries && restored.length === 0) return null;
    const ticket = ++this.#tickets as BatchId;
    const entries = log.slice(this.#written, log.lastIndex);
    this.#inFlight = {
      ticket,
      hardState: kept ? null : hardState,
      repairs: restored,
      through: log.lastIndex,
      sinceMs: nowMs,
    };
    const repairs = restored.map((index) => log.entry(index));
    return { ticket, hardState: kept ? null : hardState, entries, repairs };
  }

  /** Returns all fields as plain data. */
  toJSON(): object {
    return {
      hardState: this.#hardState,
      written: this.#written,
      corrupt: this.#corrupt,
      inFlight: this.#inFlight,
      tickets: this.#tickets,
      writesMs: this.#writesMs,
    };
  }

  /** Records that the batch with this ticket is durable. */
  onPersisted(ticket: BatchId, nowMs: number): void {
    const written = this.#inFlight;
    invariant(
      written !== null && written.ticket === ticket,
      "a completion names the batch being written",
    );
    this.#inFlight = null;
    if (this.#writesMs.unshift(nowMs - written.sinceMs) > 3) this.#writesMs.pop();
    if (written.hardState !== null) this.#hardState = written.hardState;
    this.#written = indexMax(this.#written, written.through);
    const { repairs } = written;
    if (repairs.length > 0) {
      this.#corrupt = this.#corrupt.filter((index) => !repairs.includes(index));
    }
  }
}

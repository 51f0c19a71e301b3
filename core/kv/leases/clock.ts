// Replicated time, which the timestamps of leaders advance. Leases, sessions and the age of the history
// use it.
//
// The clocks of two leaders may differ by hours, so only differences within a term count. The time
// between the last entry of a term and the first one of the next does not count. So a lease may
// live that much longer, but a leader whose clock is wrong can neither expire it early nor keep it
// alive.
//
// Tokens and the audit need the date. The command `set_time` sets it by the clocks of a quorum, and
// replicated time advances it.
//
// The leader's date alone would let one wrong clock delete keys. A date that can only increase
// would never recover after a majority of clocks ran ahead. `set_time` expires only the deadlines
// that were set before the leader asked for the clocks, so a reading from before a correction
// cannot expire a later key. A key outlives its deadline by a heartbeat and a round trip. With one
// of three members down, the slower of the other two clocks decides.

import type { ByteReader } from "../../codec/byte_reader.ts";
import type { ByteWriter } from "../../codec/byte_writer.ts";
import type { LeaderTime } from "../../replica/state_machine.ts";
import { STATE_VERSIONS } from "../state_version.ts";

/** How far the store's date may drift from the clocks of a quorum before the leader sets it again. */
const DATE_DRIFT_FROM_QUORUM_MS_MAX = 2_000;

/**
 * A leader's timestamp is used as the date if it is within this distance of the date that a
 * quorum's clocks imply.
 */
const LEADER_TIME_TOLERANCE_MS = 3_000;

/**
 * A clock that advances with the timestamps of log entries. It never goes back, and is equal on all
 * replicas.
 */
export class ReplicatedClock {
  #nowMs = 0;
  #last: LeaderTime = { term: 0, timeMs: 0 };
  /**
   * The date from the last `set_time` command, and the replicated time at which that was applied.
   * Null before the first one.
   */
  #quorumDate: { readonly dateMs: number; readonly atMs: number } | null = null;

  /** The time in milliseconds, roughly since 1970 by the clock of the first leader. */
  get nowMs(): number {
    return this.#nowMs;
  }

  /** Whether the clocks of a quorum have ever set the date. */
  get isSet(): boolean {
    return this.#quorumDate !== null;
  }

  /**
   * The date of the last entry, in milliseconds since 1970. It is the leader's timestamp, which is
   * more precise, unless that is more than `LEADER_TIME_TOLERANCE_MS` from the date that the last
   * `set_time` implies.
   */
  get dateMs(): number {
    const { timeMs } = this.#last;
    const dateMs = this.#dateAt(this.#nowMs) ?? timeMs;
    return Math.abs(timeMs - dateMs) <= LEADER_TIME_TOLERANCE_MS ? timeMs : dateMs;
  }

  /**
   * Records a quorum's time as the date of the last applied entry. Later dates are extrapolated
   * from it.
   */
  set(dateMs: number): void {
    this.#quorumDate = { dateMs, atMs: this.#nowMs };
  }

  /**
   * Whether the date has been set, and at `now` would be within `DATE_DRIFT_FROM_QUORUM_MS_MAX` of `timeMs`, the
   * time of a quorum's clocks.
   */
  agreesWith(timeMs: number, now: LeaderTime): boolean {
    return Math.abs((this.#dateAt(this.at(now)) ?? Infinity) - timeMs) <=
      DATE_DRIFT_FROM_QUORUM_MS_MAX;
  }

  #dateAt(nowMs: number): number | null {
    return this.#quorumDate === null
      ? null
      : this.#quorumDate.dateMs + nowMs - this.#quorumDate.atMs;
  }

  /** Advances to the timestamp of an entry. */
  advance({ term, timeMs }: LeaderTime): void {
    this.#nowMs = this.at({ term, timeMs });
    this.#last = { term, timeMs };
  }

  /** Returns the time that the clock would have after an entry with this timestamp. */
  at({ term, timeMs }: LeaderTime): number {
    if (this.#last.term === 0) return timeMs;
    const passedMs = term === this.#last.term ? timeMs - this.#last.timeMs : 0;
    return this.#nowMs + Math.max(0, passedMs);
  }

  /**
   * Whether the clock has seen an entry of `term`. Only then is {@linkcode ReplicatedClock.at} exact.
   */
  knows(term: number): boolean {
    return this.#last.term === term;
  }

  /** Writes the clock, as snapshots contain it. */
  writeTo(writer: ByteWriter, version: number): void {
    writer.varint(this.#nowMs);
    writer.varint(this.#last.term);
    writer.varint(this.#last.timeMs);
    if (version < STATE_VERSIONS.deadlines) return;
    writer.flag(this.#quorumDate !== null);
    if (this.#quorumDate === null) return;
    writer.varint(this.#quorumDate.dateMs);
    writer.varint(this.#quorumDate.atMs);
  }

  /** Reads the clock that {@linkcode ReplicatedClock.writeTo} wrote. */
  static readFrom(reader: ByteReader, version: number): ReplicatedClock {
    const clock = new ReplicatedClock();
    clock.#nowMs = reader.varint();
    clock.#last = { term: reader.varint(), timeMs: reader.varint() };
    if (version >= STATE_VERSIONS.deadlines && reader.flag()) {
      clock.#quorumDate = { dateMs: reader.varint(), atMs: reader.varint() };
    }
    return clock;
  }
}

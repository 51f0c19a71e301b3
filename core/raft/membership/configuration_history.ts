// The configurations in the log. The last one applies, committed or not (thesis §4.1). If the log
// is truncated, an earlier one applies again.

import { invariant } from "../../assert.ts";
import { type Configuration, isVoter, type Member } from "./configuration.ts";
import type { LogIndex, NodeId } from "../ids.ts";
import type { SnapshotPoint } from "../snapshot/snapshot.ts";

/** A configuration and the index of its entry. */
export interface PlacedConfiguration {
  /**
   * The index of the entry. It is the snapshot's index if the configuration comes from a snapshot
   * that does not record it, and 0 for the initial configuration.
   */
  readonly index: LogIndex;
  readonly configuration: Configuration;
}

/** Returns the configuration of a snapshot, with the index of its entry if the snapshot has that. */
export function placedConfigurationOf({ last, configuration }: SnapshotPoint): PlacedConfiguration {
  return { index: configuration.index ?? last.index, configuration };
}

/** The configurations of the log in memory, and the one that applied before it. */
export class ConfigurationHistory {
  #placed: PlacedConfiguration[];

  /** Takes the configuration that applied before the log in memory. */
  constructor(first: PlacedConfiguration) {
    this.#placed = [first];
  }

  /** The configuration in force: the last one in the log. */
  get latest(): PlacedConfiguration {
    return this.#placed.at(-1) as PlacedConfiguration;
  }

  /** Returns the configuration that was in force once the entry at `index` had been appended. */
  at(index: LogIndex): Configuration {
    const found = this.#placed.findLast((placed) => placed.index <= index);
    invariant(found !== undefined, "the configuration at an applied index is known", () => index);
    return found.configuration;
  }

  /**
   * Whether `id` is a voter in the committed configuration or any later one. A removed voter may be
   * the only node with the configuration that removes it, and must lead until that is committed
   * (thesis §4.2.2).
   */
  mayVote(id: NodeId, commitIndex: LogIndex): boolean {
    return this.#since(commitIndex).some(({ configuration }) => isVoter(configuration, id));
  }

  /**
   * Returns the members of the committed configuration and of all later ones, in order of their
   * ids. A removed member stays connected until it can learn of its removal.
   */
  members(commitIndex: LogIndex): Member[] {
    const members = new Map<NodeId, Member>();
    for (const { configuration } of this.#since(commitIndex)) {
      for (const member of configuration.members) members.set(member.id, member);
    }
    return [...members.values()].sort((a, b) => a.id < b.id ? -1 : 1);
  }

  /** Adds the configuration of an appended entry. */
  append(placed: PlacedConfiguration): void {
    invariant(placed.index > this.latest.index, "configurations follow each other in the log");
    this.#placed.push(placed);
  }

  /** Adds the configuration of an entry that was corrupt and is repaired. */
  restore(placed: PlacedConfiguration): void {
    const at = this.#placed.findLastIndex(({ index }) => index < placed.index);
    invariant(at >= 0, "what is restored lies behind what is in force", () => placed.index);
    this.#placed.splice(at + 1, 0, placed);
  }

  /** Drops the configurations of entries from `from` on, which the log has dropped. */
  truncateFrom(from: LogIndex): void {
    this.#placed = this.#placed.filter((placed, at) => at === 0 || placed.index < from);
  }

  /** Drops configurations that applied only before `index`. */
  compact(index: LogIndex): void {
    const keep = this.#placed.findLastIndex((placed) => placed.index <= index);
    if (keep > 0) this.#placed = this.#placed.slice(keep);
  }

  /** Starts again from the configuration of a snapshot that replaced the log. */
  reset(first: PlacedConfiguration): void {
    this.#placed = [first];
  }

  /** Returns all fields as plain data. */
  toJSON(): readonly PlacedConfiguration[] {
    return this.#placed;
  }

  #since(commitIndex: LogIndex): PlacedConfiguration[] {
    const committed = this.#placed.findLastIndex((placed) => placed.index <= commitIndex);
    return this.#placed.slice(Math.max(0, committed));
  }
}

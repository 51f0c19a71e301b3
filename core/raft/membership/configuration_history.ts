// The configurations in the log. The last one applies, committed or not (thesis §4.1). If the log
// is truncated, an earlier one applies again.

import { invariant } from "../../assert.ts";
import { type Configuration, isVoter, type Member } from "./configuration.ts";
import type { LogIndex, NodeId } from "../ids.ts";
import type { SnapshotPoint } from "../snapshot/snapshot.ts";

/** A configuration and the index of its entry. */
interface IndexedConfiguration {
  /**
   * The index of the entry. It is the snapshot's index if the configuration comes from a snapshot
   * that does not record it, and 0 for the initial configuration.
   */
  readonly index: LogIndex;
  readonly configuration: Configuration;
}

/** Returns the configuration of a snapshot, with the index of its entry if the snapshot has that. */
export function configurationOfSnapshot(
  { last, configuration }: SnapshotPoint,
): IndexedConfiguration {
  return { index: configuration.index ?? last.index, configuration };
}

/** The configurations of the entries that are not applied, and the one in force before them. */
export class ConfigurationHistory {
  #configurations: IndexedConfiguration[];

  /** Takes the configuration that applied before those entries. */
  constructor(first: IndexedConfiguration) {
    this.#configurations = [first];
  }

  /** The configuration in force: the last one in the log. */
  get latest(): IndexedConfiguration {
    return this.#configurations.at(-1) as IndexedConfiguration;
  }

  /** Returns the configuration that was in force once the entry at `index` had been appended. */
  at(index: LogIndex): Configuration {
    const found = this.#configurations.findLast((indexed) => indexed.index <= index);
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
  append(indexed: IndexedConfiguration): void {
    invariant(indexed.index > this.latest.index, "configurations follow each other in the log");
    this.#configurations.push(indexed);
  }

  /** Adds the configuration of an entry that was corrupt and is repaired. */
  restore(indexed: IndexedConfiguration): void {
    // The configuration is still here if its entry turned out corrupt only after it left memory.
    if (this.#configurations.some(({ index }) => index === indexed.index)) return;
    const at = this.#configurations.findLastIndex(({ index }) => index < indexed.index);
    invariant(at >= 0, "what is restored lies behind what is in force", () => indexed.index);
    this.#configurations.splice(at + 1, 0, indexed);
  }

  /** Drops the configurations of entries from `from` on, which the log has dropped. */
  truncateFrom(from: LogIndex): void {
    this.#configurations = this.#configurations.filter((indexed, at) =>
      at === 0 || indexed.index < from
    );
  }

  /** Drops configurations that applied only before `index`. */
  compact(index: LogIndex): void {
    const keep = this.#configurations.findLastIndex((indexed) => indexed.index <= index);
    if (keep > 0) this.#configurations = this.#configurations.slice(keep);
  }

  /**
   * Starts again from the configuration of a snapshot that replaced the log, or its entries up to
   * `replacedIndex`.
   */
  reset(first: IndexedConfiguration, replacedIndex: number = Infinity): void {
    const later = this.#configurations.slice(1).filter(({ index }) => index > replacedIndex);
    this.#configurations = [first, ...later];
  }

  /** Returns all fields as plain data. */
  toJSON(): readonly IndexedConfiguration[] {
    return this.#configurations;
  }

  #since(commitIndex: LogIndex): IndexedConfiguration[] {
    const committed = this.#configurations.findLastIndex((indexed) => indexed.index <= commitIndex);
    return this.#configurations.slice(Math.max(0, committed));
  }
}

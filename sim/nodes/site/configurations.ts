// Tracks the Raft configurations that may decide an election, by observing all nodes. These are the
// newest committed configuration and every later one that a log has held, since a node uses a
// configuration before it commits. The checks and the operator ask it which nodes form a quorum.

import { type Configuration, isJoint, type NodeId } from "@raftkv/core/raft";

/** The current configuration of one node, with the log index from which it applies. */
export interface ObservedConfiguration {
  readonly index: number;
  readonly isCommitted: boolean;
  readonly configuration: Configuration;
}

/** The newest committed configuration, and the later ones that some log has held. */
export class ConfigurationTracker {
  #committed: ObservedConfiguration;
  readonly #uncommitted = new Map<Configuration, number>();

  constructor(first: Configuration) {
    this.#committed = { index: -1, isCommitted: true, configuration: first };
  }

  /** The newest committed configuration. */
  get committed(): Configuration {
    return this.#committed.configuration;
  }

  /**
   * Records the configuration that a node uses. Returns whether it is committed, and newer than the
   * last committed configuration that was recorded.
   */
  observe(membership: ObservedConfiguration): boolean {
    const { index, isCommitted, configuration } = membership;
    if (index <= this.#committed.index || configuration.members.length === 0) return false;
    if (!isCommitted) {
      this.#uncommitted.set(configuration, index);
      return false;
    }
    this.#committed = membership;
    for (const [each, at] of this.#uncommitted) if (at <= index) this.#uncommitted.delete(each);
    return true;
  }

  /** The newest committed configuration, followed by the later ones that are not committed. */
  get all(): readonly Configuration[] {
    return [this.committed, ...this.#uncommitted.keys()];
  }

  /** Whether a member is a voter of the committed configuration, and that is not a joint one. */
  isSettledVoter(id: NodeId | null): boolean {
    return id !== null && !isJoint(this.committed) && this.committed.voters.includes(id);
  }

  /** Whether these members are a majority of every set of voters that may decide an election. */
  isQuorum(ids: readonly (NodeId | null)[]): boolean {
    return this.all
      .flatMap(({ voters, votersOutgoing }) => [voters, votersOutgoing])
      .every((voters) =>
        voters.length === 0 || 2 * voters.filter((id) => ids.includes(id)).length > voters.length
      );
  }
}

// Detects that this node was removed from its cluster.

import { type Configuration, isJoint } from "../../raft/membership/configuration.ts";
import type { NodeId } from "../../raft/ids.ts";

/** Reads from the node's log whether the node is a member. */
export class RemovalDetector {
  readonly #id: NodeId;
  #configuration: Configuration | null = null;
  #isMember = false;
  #wasMember = false;

  constructor(id: NodeId) {
    this.#id = id;
  }

  /** Notes the current configuration. */
  note(configuration: Configuration): void {
    if (configuration === this.#configuration) return;
    this.#configuration = configuration;
    this.#isMember = configuration.members.some(({ id }) => id === this.#id);
    this.#wasMember ||= this.#isMember;
  }

  /**
   * Whether the node was a member and the current configuration, which must not be joint, does not
   * contain it. A new node is not removed: it reads older configurations before the first one that
   * contains it.
   */
  get isRemoved(): boolean {
    return this.#wasMember && !this.#isMember && this.#configuration !== null &&
      !isJoint(this.#configuration);
  }
}

// Keeps a node that has lost its data directory from bootstrapping or serving a second store with
// the same members as the original.

import type { Member } from "../../raft/membership/configuration.ts";
import type { NodeId } from "../../raft/ids.ts";
import type { Roster, RosterAnswer } from "../../identity/member_list.ts";
import { decideWhetherNodeMustStop, type Fence } from "../../identity/stop_decision.ts";
import type { Input } from "../inputs_and_outputs.ts";
import type { Replica } from "../replica.ts";

/** The node that a {@linkcode SecondStoreGuard} protects, and the callbacks of its host. */
interface SecondStoreGuardOptions {
  /** The id of the node's cluster. */
  readonly clusterId: string;
  /** Identifies the node's data directory; undefined without one. */
  readonly incarnation: string | undefined;
  /** The node's replica, from which the guard reads the current members. */
  readonly replica:
    & Pick<Replica<unknown>, "id" | "members" | "configurationIndex">
    & Partial<Pick<Replica<unknown>, "damage">>;
  /** Hands an input to the replica. */
  readonly push: (input: Input) => void;
  /**
   * Called at most once, when the node must not use its data directory any more. The host must
   * record that durably and stop the node.
   */
  readonly onFenced: (fence: Fence) => void;
}

/**
 * Filters the messages from peers to a replica, so that a node with a lost directory cannot form a
 * second store.
 *
 * A node with an empty log first asks the other members for their member lists. The guard holds
 * back all messages meanwhile, so that the node neither votes nor wins an election. A member that
 * appears later sends its member list in the handshake.
 */
export class SecondStoreGuard {
  readonly #options: SecondStoreGuardOptions;
  readonly #awaited: Set<NodeId>;
  readonly #held: Input[] = [];
  #isFenced = false;

  /** Begins to hold back messages if the node is empty. */
  constructor(options: SecondStoreGuardOptions) {
    this.#options = options;
    this.#awaited = new Set(this.membersToAsk.map(({ id }) => id));
  }

  /** This node's member list, with its own current incarnation. */
  get roster(): Roster {
    const { clusterId, incarnation, replica: { id, members } } = this.#options;
    const own = incarnation === undefined ? {} : { incarnation };
    return {
      clusterId,
      nodeId: id,
      members: members.map((member) => member.id === id ? { ...member, ...own } : member),
    };
  }

  /**
   * The members that the host must ask for their member lists. Empty once the log has a
   * configuration, or if the node is corrupt or fenced.
   */
  get membersToAsk(): readonly Member[] {
    const { id, members, configurationIndex, damage } = this.#options.replica;
    // A directory with data may have lost its configuration to corruption, so a corrupt node is not
    // empty.
    const isEmpty = configurationIndex === 0 && damage?.isWhole !== false;
    if (!isEmpty || this.#isFenced) return [];
    return members.filter((member) => member.id !== id);
  }

  /**
   * Passes a peer's message to the replica. It is held back while member lists are awaited, and
   * dropped if the node is fenced.
   */
  onMessage(input: Input): void {
    if (this.#isFenced) return;
    if (this.#awaited.size > 0) this.#held.push(input);
    else this.#options.push(input);
  }

  /**
   * Handles the member list from the URL of a member that was asked, and may fence the node.
   * `answer` is null if none came in time.
   */
  onAnswer(member: NodeId, answer: RosterAnswer | null): void {
    const verdict = answer &&
      decideWhetherNodeMustStop({
        kind: "listed_member_response",
        own: this.roster,
        member,
        answer,
      });
    if (verdict?.action === "fence") return this.fence(verdict.reason);
    this.#awaited.delete(member);
    if (this.#awaited.size === 0) this.onWaitOver();
  }

  /** Stops waiting for member lists, and delivers the messages that were held back. */
  onWaitOver(): void {
    this.#awaited.clear();
    for (const input of this.#held.splice(0)) this.onMessage(input);
  }

  /**
   * Checks the member list of an authenticated peer, and may fence the node. Returns whether the
   * two may link.
   */
  onRoster(peer: Roster): boolean {
    const own = { ...this.roster, index: this.#options.replica.configurationIndex };
    const { action, reason } = decideWhetherNodeMustStop({ kind: "handshake", own, peer });
    if (action === "fence") this.fence(reason);
    return reason === "no_proof";
  }

  /** Fences the node: the replica gets no further messages, and `onFenced` is called. */
  fence(fence: Fence): void {
    if (this.#isFenced) return;
    this.#isFenced = true;
    this.#options.onFenced(fence);
  }
}

// Stops a node that has lost its data directory, once another member proves that.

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
 * Compares the member lists of other nodes with this node's own, and fences a node that has lost its
 * directory. Such a node cannot win an election (raft/founding.ts), but would wait for ever without
 * a word. A node with an empty log asks for the lists, and every peer sends its list in the handshake.
 */
export class SecondStoreGuard {
  readonly #options: SecondStoreGuardOptions;
  #isFenced = false;

  constructor(options: SecondStoreGuardOptions) {
    this.#options = options;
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

  /** Passes a peer's message to the replica, unless the node is fenced. */
  onMessage(input: Input): void {
    if (!this.#isFenced) this.#options.push(input);
  }

  /** Handles the member list from the URL of a member that was asked, and may fence the node. */
  onAnswer(member: NodeId, answer: RosterAnswer): void {
    const own = this.roster;
    const verdict = decideWhetherNodeMustStop({
      kind: "listed_member_response",
      own,
      member,
      answer,
    });
    if (verdict.action === "fence") this.fence(verdict.reason);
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

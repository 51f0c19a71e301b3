// Keeps a node that lost its directory from founding or serving a second store.

import type { Member } from "../raft/membership/configuration.ts";
import type { NodeId } from "../raft/ids.ts";
import type { Roster, RosterAnswer } from "../identity/roster.ts";
import { type Fence, judge } from "../identity/verdict.ts";
import type { Input } from "./messages.ts";
import type { Replica } from "./replica.ts";

/** Dependencies of a guard. */
export interface SecondStoreGuardOptions {
  /** The cluster of the node. */
  readonly clusterId: string;
  /** Identifies the node's data directory; undefined without one. */
  readonly incarnation: string | undefined;
  /** The replica of the node. */
  readonly replica:
    & Pick<Replica<unknown>, "id" | "members" | "configurationIndex">
    & Partial<Pick<Replica<unknown>, "damage">>;
  /** Hands an input to the replica. */
  readonly push: (input: Input) => void;
  /** Called at most once. The host must record the fence durably and end the node. */
  readonly onFenced: (fence: Fence) => void;
}

/**
 * Stands between the peers and a replica. An empty node asks the other members for their rosters, and
 * the guard holds back all messages meanwhile, so that the node neither votes nor wins. A member that
 * appears later shows its roster in the handshake.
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

  /** The roster of the node, with its present directory. */
  get roster(): Roster {
    const { clusterId, incarnation, replica: { id, members } } = this.#options;
    const own = incarnation === undefined ? {} : { incarnation };
    return {
      clusterId,
      nodeId: id,
      members: members.map((member) => member.id === id ? { ...member, ...own } : member),
    };
  }

  /** The members that the host must ask for their rosters; none once the log names members. */
  get membersToAsk(): readonly Member[] {
    const { id, members, configurationIndex, damage } = this.#options.replica;
    // Damage may have taken the configuration from a directory that has data.
    const isEmpty = configurationIndex === 0 && damage?.isWhole !== false;
    if (!isEmpty || this.#isFenced) return [];
    return members.filter((member) => member.id !== id);
  }

  /** Passes the message of a peer on to the replica: at once, later or never. */
  onMessage(input: Input): void {
    if (this.#isFenced) return;
    if (this.#awaited.size > 0) this.#held.push(input);
    else this.#options.push(input);
  }

  /** Takes the response from the URL of a member that was asked; null if it gave none in time. */
  onAnswer(member: NodeId, answer: RosterAnswer | null): void {
    const verdict = answer && judge({ kind: "roster", own: this.roster, member, answer });
    if (verdict?.action === "fence") return this.fence(verdict.reason);
    this.#awaited.delete(member);
    if (this.#awaited.size === 0) this.onWaitOver();
  }

  /** Stops waiting for responses. */
  onWaitOver(): void {
    this.#awaited.clear();
    for (const input of this.#held.splice(0)) this.onMessage(input);
  }

  /** Takes the roster of a peer that has proven its identity. Returns whether the two may link. */
  onRoster(peer: Roster): boolean {
    const own = { ...this.roster, index: this.#options.replica.configurationIndex };
    const { action, reason } = judge({ kind: "handshake", own, peer });
    if (action === "fence") this.fence(reason);
    return reason === "no_proof";
  }

  /** Fences the node: it gets no further message. */
  fence(fence: Fence): void {
    if (this.#isFenced) return;
    this.#isFenced = true;
    this.#options.onFenced(fence);
  }
}

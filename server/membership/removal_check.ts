// Detects that a node is no longer a member of its cluster. A node that was down when it was
// removed gets no connection to any member, and no log entry that tells it. An initial member that
// has lost its directory may lead a store of its own. Both have to ask other nodes. No election
// waits for the response.

import type { Transport } from "@raftkv/core";
import {
  decideWhetherNodeMustStop,
  type IdentityDecision,
  type OwnMembership,
  type QuorumConfirmedMemberList,
  type Replica,
} from "@raftkv/core/replica";
import type { Member } from "@raftkv/core/raft";
import type { AuthenticatedDiscoveryMessage } from "@raftkv/transport";
import {
  type MembersClientOptions,
  type MembersResult,
  sendMembersRequest,
} from "./members_client.ts";
import { PEER_URL_HAS_OTHER_STORE_MESSAGE } from "./stop_errors.ts";
import type { NodeEvent } from "../monitor/node_events.ts";
import { repeat } from "../host/clock.ts";

export interface RemovalCheckOptions extends MembersClientOptions {
  readonly replica: Replica<unknown>;
  readonly transport: Pick<Transport, "isUp">;
  readonly clusterId: string;
  readonly service: { readonly storeId: string | null };
  /** Identifies the node's data directory; undefined without one. */
  readonly incarnation: string | undefined;
  /** The URL under which others reach the node. */
  readonly url: string;
  /** URLs of nodes to ask besides the members in the log. */
  readonly urls: readonly string[];
  /** The pause between two rounds of requests, in milliseconds. */
  readonly pauseMs: number;
  /** Ends the check when it is aborted. */
  readonly signal: AbortSignal;
  readonly onEvent: (event: NodeEvent) => void;
  /**
   * Called with another node's member list if it includes this node, while this node is searching
   * for a leader.
   */
  readonly onMembers: (members: readonly Member[]) => void;
  /**
   * Called with the id and URL of each node that responds while this node is searching for a
   * leader.
   */
  readonly onFound: (member: Member) => void;
  /**
   * Acts on a decision, for example by stopping the node. It may be called with the same decision
   * again until the node has stopped.
   */
  readonly onIdentityDecision: (verdict: IdentityDecision) => void;
}

/**
 * Checks whether this node is still a member. It watches its own log for a removal, and
 * periodically asks each peer that it has no link with for the member list. It does so even if it
 * has a leader, since a removed member can elect one together with a clone. A node that has had no
 * leader for a whole pause asks all its peers and the nodes in its settings.
 */
export class RemovalCheck {
  readonly #options: RemovalCheckOptions;
  /** The URLs whose responses are pending. */
  readonly #asking = new Set<string>();
  /**
   * The URLs whose last member list came from another store, and that were already reported for it.
   */
  readonly #reported = new Set<string>();
  /**
   * The peers to ask for the member list: those without a link, and those that have not responded
   * since their link opened. A new link alone proves nothing, since a member also links with a
   * removed node whose log has a later term.
   */
  #unconfirmedPeers: readonly Member[] = [];
  #roundsWithoutLeader = 0;

  constructor(options: RemovalCheckOptions) {
    this.#options = options;
  }

  /** Asks now, so that a removed member exits before its first election, and after each pause. */
  start(): void {
    const { host, pauseMs, signal } = this.#options;
    const rounds = repeat(host.clock, pauseMs, () => this.#askRound());
    signal.addEventListener("abort", () => rounds.cancel());
    this.#askRound();
  }

  /**
   * Checks the node's own log for its removal. Call it when the leader or the members have changed.
   */
  update(): void {
    const { replica, signal, onIdentityDecision } = this.#options;
    if (replica.leaderId !== null) this.#roundsWithoutLeader = 0;
    if (replica.isRemoved && !signal.aborted) {
      onIdentityDecision(decideWhetherNodeMustStop({ kind: "removed" }));
    }
  }

  /**
   * Handles a discovery message. If this node is a sole voter, and the sender records a different
   * data directory for it, reads the sender's member list linearizably, to confirm that it has a
   * quorum.
   */
  onDiscoveryMessage(
    { from: witness, url, configuration: { members } }: AuthenticatedDiscoveryMessage,
  ): void {
    if (
      decideWhetherNodeMustStop({ kind: "discovery", own: this.#own, members }).reason !==
        "needs_confirmation"
    ) {
      return;
    }
    this.#ask(url, (list) => {
      this.#options.onIdentityDecision(
        decideWhetherNodeMustStop({
          kind: "conflicting_membership",
          own: this.#own,
          witness,
          list,
        }),
      );
    });
  }

  get #isSearchingForLeader(): boolean {
    return this.#roundsWithoutLeader > 1;
  }

  get #own(): OwnMembership {
    const { clusterId, service: { storeId }, replica, url, incarnation } = this.#options;
    const { revision, commitIndex } = replica.status();
    return {
      clusterId,
      storeId,
      revision,
      self: { id: replica.id, url, incarnation },
      configuration: replica.configuration,
      index: Math.min(replica.configurationIndex, commitIndex),
      hasCorruption: replica.damage.isStateLost || replica.damage.lost.length > 0,
    };
  }

  #askRound(): void {
    const { replica, transport } = this.#options;
    if (replica.leaderId === null) this.#roundsWithoutLeader++;
    const unconfirmedIds = this.#unconfirmedPeers.map(({ id }) => id);
    // On an empty node, `pollMembersWhileEmpty` already queries the members, and `SecondStoreGuard` fences
    // the directory if necessary.
    const peers = replica.configurationIndex === 0 ? [] : replica.peers;
    this.#unconfirmedPeers = peers.filter(({ id }) =>
      !transport.isUp(id) || unconfirmedIds.includes(id)
    );
    for (const url of this.#urlsToAsk()) this.#ask(url, (list) => this.#onList(url, list));
  }

  #urlsToAsk(): readonly string[] {
    const { replica: { peers }, urls } = this.#options;
    if (this.#isSearchingForLeader) return [...peers.map(({ url }) => url), ...urls];
    return this.#unconfirmedPeers.map(({ url }) => url);
  }

  #ask(url: string, onList: (list: QuorumConfirmedMemberList) => void): void {
    const { replica, transport, signal, onFound } = this.#options;
    if (url === this.#options.url || this.#asking.has(url)) return;
    this.#asking.add(url);
    const linked = this.#unconfirmedPeers.find((peer) =>
      peer.url === url && transport.isUp(peer.id)
    );
    sendMembersRequest(url, { ...this.#options, timeoutMs: REQUEST_TIMEOUT_MS }).then((result) => {
      this.#asking.delete(url);
      if (signal.aborted) return;
      if (isConclusiveResult(result)) {
        this.#unconfirmedPeers = this.#unconfirmedPeers.filter(({ id }) => id !== linked?.id);
      }
      if (result.kind === "responded") onList(result.list);
      const from = "from" in result ? result.from : null;
      if (this.#isSearchingForLeader && from !== null && from !== replica.id) {
        onFound({ id: from, url });
      }
    }, ignoreRejection);
  }

  #onList(memberUrl: string, list: QuorumConfirmedMemberList): void {
    const { onMembers, onIdentityDecision } = this.#options;
    const verdict = decideWhetherNodeMustStop({ kind: "member_list", own: this.#own, list });
    onIdentityDecision(verdict);
    if (verdict.reason === "other_store") return this.#reportOtherStore(memberUrl);
    this.#reported.delete(memberUrl);
    if (verdict.reason !== "member" || !this.#isSearchingForLeader) return;
    onMembers(list.members);
  }

  #reportOtherStore(memberUrl: string): void {
    const { replica, transport, onEvent } = this.#options;
    const peer = replica.peers.find(({ id, url }) => url === memberUrl && !transport.isUp(id));
    if (peer === undefined || this.#reported.has(memberUrl)) return;
    this.#reported.add(memberUrl);
    onEvent({ kind: "peer_unreachable", peer: peer.id, reason: PEER_URL_HAS_OTHER_STORE_MESSAGE });
  }
}

/** Whether a result is conclusive, so that asking again would reveal nothing more. */
function isConclusiveResult(result: MembersResult): boolean {
  if (result.kind === "responded") return result.response.committed;
  return result.kind === "refused" && !result.error.retryable;
}

/** Swallows the rejection of a request for the members, which happens only when the node stops. */
function ignoreRejection(): void {}

const REQUEST_TIMEOUT_MS = 1_000;

// Finds out that the cluster has removed this node. A node that was away when it was removed gets no
// connection to any member and no log entry that says so.

import type { MembersAnswer } from "@raftkv/core/api";
import { type Member, namesOtherDirectories } from "@raftkv/core/raft";
import type { Replica } from "@raftkv/core/replica";
import { askMembers, type MembersClientOptions, membersIn } from "./members_client.ts";
import {
  type NotAMemberError,
  otherDirectoryError,
  otherStoreError,
  removedError,
} from "./not_a_member_error.ts";
import { sleep } from "../host/clock.ts";

/** Dependencies of the check. */
export interface RemovalCheckOptions extends MembersClientOptions {
  readonly replica: Pick<Replica<unknown>, "id" | "isRemoved" | "leaderId" | "peers">;
  readonly clusterId: string;
  /** Identifies the node's data directory; undefined without one. */
  readonly incarnation: string | undefined;
  /** The URL under which others reach the node. */
  readonly url: string;
  /** Whether the operator set that URL with `--advertise`. */
  readonly isAdvertised: boolean;
  /** URLs of nodes to ask besides the members in the log. */
  readonly urls: readonly string[];
  /** The time without a leader after which the node asks, in milliseconds. */
  readonly waitMs: number;
  /** Ends the check when it is aborted. */
  readonly signal: AbortSignal;
  /** Called with the members if the node is one of them. */
  readonly onMembers: (members: readonly Member[]) => void;
  /** Called with the id and URL of each node that answered. */
  readonly onFound: (member: Member) => void;
  /** Called if the node is not a member. */
  readonly onRemoved: (error: NotAMemberError) => void;
}

/**
 * Reports a removal that is in the node's own log. A node that has known no leader for a while asks the
 * members over HTTP. Their response is linearizable, and ids are never reused: a node that is not in it
 * was removed for good.
 */
export class RemovalCheck {
  readonly #options: RemovalCheckOptions;
  /** Aborted when the node has a leader. */
  #search: AbortController | null = null;

  constructor(options: RemovalCheckOptions) {
    this.#options = options;
    options.signal.addEventListener("abort", () => this.#search?.abort());
  }

  /** Starts or ends the search for members; to be called when the leader or the members changed. */
  update(): void {
    const { replica, signal, onRemoved } = this.#options;
    if (signal.aborted) return;
    if (replica.isRemoved) return onRemoved(removedError(replica.id));
    if (replica.leaderId !== null) {
      this.#search?.abort();
      this.#search = null;
    } else if (this.#search === null) {
      this.#search = new AbortController();
      // It rejects when it is aborted.
      this.#askMembers(this.#search.signal).catch(() => {});
    }
  }

  /** Asks the members again and again until one says whether this node belongs to them. */
  async #askMembers(signal: AbortSignal): Promise<void> {
    const { host, replica, waitMs, onFound } = this.#options;
    for (;;) {
      await sleep(host.clock, waitMs, signal);
      for (const url of this.#urls()) {
        const result = await askMembers(url, { ...this.#options, timeoutMs: REQUEST_MS, signal });
        signal.throwIfAborted();
        if (result.kind === "responded" && this.#isCurrent(result.response)) {
          if (!this.#isMember(result.response)) return;
          await this.#updateUrl(url, result.response);
          break;
        }
        const from = "from" in result ? result.from : null;
        if (from !== null && from !== replica.id) onFound({ id: from, url });
      }
    }
  }

  #urls(): readonly string[] {
    const { replica, urls, url: own } = this.#options;
    const all = new Set([...replica.peers.map(({ url }) => url), ...urls]);
    all.delete(own);
    return [...all];
  }

  /** Whether the response is final: another cluster may have taken over the address. */
  #isCurrent({ clusterId, committed }: MembersAnswer): boolean {
    return clusterId === this.#options.clusterId && committed;
  }

  /** Returns whether this node, with this data directory, is a member, and reports the result. */
  #isMember(response: MembersAnswer): boolean {
    const { replica: { id }, incarnation, url, onMembers, onRemoved } = this.#options;
    const own = response.members.find((member) => member.id === id);
    const isOther = own?.incarnation !== undefined && own.incarnation !== incarnation;
    const isMember = own !== undefined && !isOther;
    if (!isMember && this.#isOtherStore(response)) onRemoved(otherStoreError(id));
    else if (own === undefined) onRemoved(removedError(id));
    else if (isOther) onRemoved(otherDirectoryError(id, url));
    else onMembers(membersIn(response));
    return isMember;
  }

  /** Whether the response names other directories of the node's peers than its log. */
  #isOtherStore(response: MembersAnswer): boolean {
    return namesOtherDirectories(this.#options.replica.peers, membersIn(response));
  }

  /**
   * Has the members connect to the node's present URL. Members of the first release need this request;
   * later ones also accept a connection from the node.
   */
  async #updateUrl(memberUrl: string, { members }: MembersAnswer): Promise<void> {
    const { replica: { id }, url, isAdvertised, signal } = this.#options;
    if (!isAdvertised || members.some((member) => member.id === id && member.url === url)) return;
    const body = { move: [{ id, url }] };
    await askMembers(memberUrl, { ...this.#options, timeoutMs: REQUEST_MS, signal, body });
  }
}

const REQUEST_MS = 1_000;

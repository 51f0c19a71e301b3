// The methods of the client about the cluster: its nodes, its leader and its members.

import type {
  ClusterStatusAnswer,
  HealthAnswer,
  LeaderAnswer,
  MembersAnswer,
  MembersBody,
  ResponseOf,
} from "@raftkv/core/api";
import type { ReadOptions } from "./options.ts";
import type { RequestOptions } from "./request_options.ts";

/** The methods of a `Kv` that inspect and administer its cluster. */
export interface ClusterMethods {
  /**
   * Returns the state of all nodes, as one of them sees it. With `compare`, the members first compare
   * their contents.
   *
   * @example
   * ```ts
   * declare const kv: ClusterMethods;
   * const down = (await kv.status()).nodes.filter((node) => !node.reachable);
   * ```
   */
  status(
    options?: RequestOptions & { readonly compare?: boolean },
  ): Promise<ClusterStatusAnswer & { readonly comparison?: ResponseOf<"comparison"> }>;

  /**
   * Returns the leader; waits during an election.
   *
   * @example
   * ```ts
   * declare const kv: ClusterMethods;
   * const { id, url } = await kv.leader();
   * ```
   */
  leader(options?: RequestOptions): Promise<LeaderAnswer>;

  /**
   * Returns the members of the cluster and their roles.
   *
   * @example
   * ```ts
   * declare const kv: ClusterMethods;
   * const voters = (await kv.members()).members.filter(({ role }) => role === "voter");
   * ```
   */
  members(options?: Omit<ReadOptions, "revision">): Promise<MembersAnswer>;

  /**
   * Changes the members in one step; resolves when the change is committed. The client retries only
   * if the last attempt was refused or never sent. After an `unknown` outcome, read the members to
   * see whether the change was made.
   *
   * @example
   * ```ts
   * declare const kv: ClusterMethods;
   * await kv.changeMembers({ remove: ["n3"] });
   * ```
   */
  changeMembers(change: MembersBody, options?: RequestOptions): Promise<MembersAnswer>;

  /**
   * Transfers the leadership to a voter; if none is given, to the nearest one that keeps up.
   * Resolves to the new leader. Retries like {@linkcode ClusterMethods.changeMembers}.
   *
   * @example
   * ```ts
   * declare const kv: ClusterMethods;
   * await kv.moveLeader("n2");
   * ```
   */
  moveLeader(member?: string, options?: RequestOptions): Promise<LeaderAnswer>;

  /**
   * Returns the health of the first node that responds, even if it cannot serve requests.
   *
   * @example
   * ```ts
   * declare const kv: ClusterMethods;
   * const isUp = (await kv.health()).status === "ok";
   * ```
   */
  health(options?: RequestOptions): Promise<HealthAnswer>;
}

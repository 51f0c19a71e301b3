// The changes of members and leadership that make sense now, with their consequences.
// The leader checks each again, as it does for the command line.

import type { MembersBody, MoveLeaderBody } from "@raftkv/core/api";
import { countWithNoun } from "../format.ts";
import { type Cluster, lacksQuorum, type Member, quorumOf } from "./cluster.ts";

/** A change that the user can choose. */
interface MemberChange {
  readonly verb: string;
  readonly consequence: string;
  /**
   * The text that the user must enter: a URL, or the member's id as a confirmation. Absent if there
   * is none.
   */
  readonly asks?: "url" | "id";
  readonly request: (
    url: string,
  ) => readonly ["changeMembers", MembersBody] | readonly ["moveLeader", MoveLeaderBody];
}

/** Whether a token with these rights can change the members now. */
export function canChangeMembersNow(cluster: Cluster, rights: readonly string[]): boolean {
  const { leader, configurationIndex } = cluster;
  return rights.includes("members") && leader !== undefined && configurationIndex !== undefined &&
    !lacksQuorum(cluster);
}

/**
 * Returns the actions to offer for `member`, such as Promote or Remove. Without a member, returns the
 * actions that add one.
 */
export function offeredMemberChanges(cluster: Cluster, member?: Member): MemberChange[] {
  const { leader, voters, configurationIndex: expectedIndex = 0 } = cluster;
  const change = (body: MembersBody) => ["changeMembers", { ...body, expectedIndex }] as const;
  const start = `Start it with raftkv serve --join ${leader?.url} and --listen, and with the ` +
    "cluster's secret, if it has one, in RAFTKV_SECRET.";
  if (member === undefined) {
    return [true, false].map((voter) => ({
      verb: voter ? "Add voter" : "Add learner",
      consequence: `The node ${
        voter ? "votes once it has caught up" : "gets the log, and no vote"
      }. ${start}`,
      asks: "url",
      request: (url) => change({ add: [{ url, voter }] }),
    }));
  }
  const { id, isVoter, reachable } = member;
  const remaining = voters.filter((each) => each !== member);
  const spare = remaining.filter((each) => each.reachable).length - quorumOf(remaining.length);
  const changes: (MemberChange | false)[] = [
    isVoter && reachable && member !== leader && {
      verb: "Make leader",
      consequence: `Writes wait while ${id} takes over, and none is lost.`,
      request: () => ["moveLeader", { member: id }],
    },
    !isVoter && reachable && {
      verb: "Promote",
      consequence: `${id} becomes a voter, if it has caught up.`,
      request: () => change({ promote: [id] }),
    },
    {
      verb: "Change URL",
      consequence: `The other members connect to ${id} only at the new URL. That is not checked, ` +
        `since ${id} may start there later: until then it is unreachable.`,
      asks: "url",
      request: (url) => change({ move: [{ id, url }] }),
    },
    isVoter && {
      verb: "Replace",
      consequence: `${id} is removed once the new node has caught up. ${start}`,
      asks: "url",
      request: (url) => change({ replace: [{ id, url }] }),
    },
    spare >= 0 && {
      verb: "Remove",
      consequence: `${id} stops and cannot return. That leaves ${
        countWithNoun(remaining.length, "voter")
      }, of which ${spare || "none"} may fail.`,
      asks: "id",
      request: () => change({ remove: [id] }),
    },
  ];
  return changes.filter((each) => each !== false);
}

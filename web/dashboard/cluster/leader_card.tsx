// The leader, and the reason that it leads.

import type { JSX } from "preact";
import { countWithNoun } from "../format.ts";
import { useSession } from "../session.ts";
import { Card } from "../ui/card.tsx";
import { type Cluster, type Member, quorumOf } from "./cluster.ts";
import { describePreviousLeader } from "./events.ts";
import { playgroundUrlForNodeStop } from "./what_if.ts";

/** Explains the last election. */
export function LastElectionCard({ cluster }: { readonly cluster: Cluster }): JSX.Element {
  const { events } = useSession().node;
  const { leader, voters, nodeId: self } = cluster;
  const majority = `${quorumOf(voters.length)} of ${countWithNoun(voters.length, "voter")}`;
  const reasons = leader
    ? [
      describePreviousLeader(events, { term: leader.term!, self }),
      `A majority voted for ${leader.id} in term ${leader.term}: its log was at least as up to date as theirs.`,
      `It can lead while it reaches ${majority}, itself included.`,
    ]
    : [`A candidate needs the votes of ${majority}, and ${self} knows of none that has them.`];
  return (
    <Card id="leader" title={`Why ${leader?.id ?? "nobody"} leads`}>
      <div class="figure">
        <MemberRingDiagram cluster={cluster} />
        <div>{reasons.map((reason) => <p key={reason}>{reason}</p>)}</div>
      </div>
      <p>
        Each node appends a write to its <b>log</b>. Once a majority has it, it is{" "}
        <b>committed</b>, and then <b>applied</b> to the keys.
      </p>
      <p class="row">
        {cluster.members.filter(({ reachable }) => reachable).map(({ id }) => (
          <a key={id} href={playgroundUrlForNodeStop(cluster, id)}>What if {id} stops?</a>
        ))}
      </p>
    </Card>
  );
}

/**
 * Draws the members in a circle, with a line from the leader to each follower. It is hidden from
 * screen readers, because the table of nodes has the same information.
 */
function MemberRingDiagram(
  { cluster: { members, leader } }: { readonly cluster: Cluster },
): JSX.Element {
  const placeOf = (member: Member) => {
    const angle = 2 * Math.PI * members.indexOf(member) / members.length;
    return members.length === 1 ? "0 0" : `${46 * Math.sin(angle)} ${-46 * Math.cos(angle)}`;
  };
  return (
    <svg class="ring" viewBox="-68 -68 136 136" aria-hidden="true">
      {leader &&
        members.filter(({ leaderId }) => leaderId === leader.id).map((member) => (
          <path key={member.id} d={`M${placeOf(leader)}L${placeOf(member)}`} />
        ))}
      {members.map((member) => (
        <g
          key={member.id}
          transform={`translate(${placeOf(member)})`}
          class={member === leader ? "leader" : member.reachable ? "" : "bad"}
        >
          <circle r="19" />
          <text>{shortMemberLabel(member)}</text>
        </g>
      ))}
    </svg>
  );
}

/**
 * Shortens a member id to fit in its circle. It drops the suffix after a dot, which a member gets
 * when it rejoins after losing its disk.
 */
function shortMemberLabel({ id }: Member): string {
  const [name = id] = id.split(".");
  return name.length > 4 ? `…${name.slice(-2)}` : name;
}

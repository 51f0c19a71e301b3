// The members side by side, with what differs from the leader.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { describeAge } from "@raftkv/core/api";
import { formatInteger } from "../format.ts";
import { hrefOf } from "../route.ts";
import { useSession } from "../session.ts";
import { Card } from "../ui/card.tsx";
import { Icon } from "../ui/icon.tsx";
import { type Cluster, differenceFromLeader, type Member } from "./cluster.ts";
import { canChangeMembersNow } from "./member_changes.ts";
import { MemberDialog, type MemberDialogTarget } from "./member_dialog.tsx";

const TERM_AND_INDEX_COLUMNS = [["term", "Term"], ["lastIndex", "Log"], ["commitIndex", "Commit"], [
  "appliedIndex",
  "Applied",
]] as const;

/** Shows the table of nodes, and the changes of members that the token allows. */
export function NodeTable({ cluster }: { readonly cluster: Cluster }): JSX.Element {
  const { rights } = useSession().node.permissions;
  const [subject, setSubject] = useState<MemberDialogTarget | null>(null);
  const { members, leader } = cluster;
  const mayChange = canChangeMembersNow(cluster, rights);
  return (
    <Card
      id="nodes"
      title="Nodes"
      controls={mayChange && (
        <button type="button" onClick={() => setSubject({ cluster })}>Add member</button>
      )}
    >
      <table>
        <thead>
          <tr>
            <th>Node</th>
            <th>Role</th>
            {TERM_AND_INDEX_COLUMNS.map(([field, title]) => (
              <th key={field} class="number">{title}</th>
            ))}
            {mayChange && <th class="number">Actions</th>}
          </tr>
        </thead>
        <tbody>
          {members.map((member) => (
            <tr key={member.id}>
              <MemberRowCells member={member} leader={leader} />
              {mayChange && (
                <td class="number action">
                  <button
                    type="button"
                    aria-label={`Manage ${member.id}`}
                    onClick={() => setSubject({ cluster, member })}
                  >
                    Manage
                  </button>
                </td>
              )}
            </tr>
          ))}
        </tbody>
      </table>
      <a href={hrefOf({ page: "cluster", view: "explained" })}>How this cluster works</a>
      {subject && <MemberDialog {...subject} onClose={() => setSubject(null)} />}
    </Card>
  );
}

function MemberRowCells(
  { member, leader }: { readonly member: Member; readonly leader: Member | undefined },
): JSX.Element {
  const { id, url, role, membership, silentSince } = member;
  const icon = member === leader
    ? "leader"
    : !member.reachable
    ? "bad"
    : member.lag || member.leaderId !== leader?.id
    ? "warning"
    : "good";
  return (
    <>
      <th scope="row">
        {id}
        <small>{url.replace(/^\w+:\/\//, "")}</small>
      </th>
      <td>
        <span class="inline">
          <Icon name={icon} />
          {role?.replace("_", "-") ?? "unreachable"}
        </span>
        <small>
          {membership === "candidate"
            ? "votes once caught up"
            : membership === "leaving"
            ? "leaving"
            : !member.isVoter && "no vote"}
        </small>
        {silentSince?.isExact && <small>for {describeAge(silentSince.ageMs)}</small>}
      </td>
      {TERM_AND_INDEX_COLUMNS.map(([field, title]) => {
        const value = member[field];
        const difference = differenceFromLeader(member, leader, { field });
        return (
          <td key={field} class="number" data-title={title}>
            {value === undefined ? "–" : formatInteger(value)}
            {difference !== 0 && (
              <small>
                <mark title="Difference from the leader">
                  {difference > 0 ? "+" : "−"}
                  {formatInteger(Math.abs(difference))}
                </mark>
              </small>
            )}
          </td>
        );
      })}
    </>
  );
}

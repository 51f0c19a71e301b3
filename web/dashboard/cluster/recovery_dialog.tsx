// The steps that bring back a member that does not respond, the safest first.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { useSession } from "../session.ts";
import { FormDialog } from "../ui/dialog.tsx";
import type { Cluster, Member } from "./cluster.ts";
import { canChangeMembersNow, offeredMemberChanges } from "./member_changes.ts";
import { MemberDialog, type MemberDialogTarget } from "./member_dialog.tsx";

/**
 * Lists the steps to bring back an unreachable member, with buttons to replace or remove it if that
 * is possible now.
 */
export function MemberRecoveryDialog({ cluster, member, onClose }: {
  readonly cluster: Cluster;
  readonly member: Member;
  readonly onClose: () => void;
}): JSX.Element {
  const { rights } = useSession().node.permissions;
  const [subject, setSubject] = useState<MemberDialogTarget | null>(null);
  if (subject !== null) return <MemberDialog {...subject} onClose={onClose} />;
  const { id, url } = member;
  const verbs = canChangeMembersNow(cluster, rights)
    ? offeredMemberChanges(cluster, member).map(({ verb }) => verb)
    : [];
  return (
    <FormDialog title={`Bring ${id} back`} onClose={onClose}>
      <ol class="steps">
        <li>
          <b>Start it</b>{" "}
          on its host, with the command and the data directory that it had. It catches up by itself.
          If it stops again, its log says why.
        </li>
        <li>
          <b>If it runs,</b> check the network and the firewall between {cluster.nodeId} and{" "}
          {id}. Ask it directly: <code>raftkv health --node {url}</code>
        </li>
        <li>
          <b>If its disk or host is lost,</b> {cluster.leader === undefined
            ? (
              <>
                start the other voters first. If a majority is lost for good, see{" "}
                <code>raftkv recover --help</code>.
              </>
            )
            : (
              <>
                replace it with a new node, or remove it: <code>raftkv member --help</code>
              </>
            )}
          <div class="row">
            {["Replace", "Remove"].filter((verb) => verbs.includes(verb)).map((verb) => (
              <button
                key={verb}
                type="button"
                onClick={() => setSubject({ cluster, member, verb })}
              >
                {verb} {id}…
              </button>
            ))}
          </div>
        </li>
      </ol>
    </FormDialog>
  );
}

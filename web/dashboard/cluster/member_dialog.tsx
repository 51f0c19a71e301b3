// The dialog that changes members and leadership.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { send } from "../api/store.ts";
import { FormDialog } from "../ui/dialog.tsx";
import { type FormFields, RadioGroup } from "../ui/form.tsx";
import type { Cluster, Member } from "./cluster.ts";
import { offeredMemberChanges } from "./member_changes.ts";

/** The member and the cluster state that a `MemberDialog` acts on. */
export interface MemberDialogTarget {
  /**
   * The cluster as it was when the dialog opened. The leader rejects a change of membership if the
   * configuration has changed since.
   */
  readonly cluster: Cluster;
  /** The member to change; none to add one. */
  readonly member?: Member;
  /** The label of the action that is selected initially, such as "Replace". */
  readonly verb?: string;
}

/** The dialog in which the user chooses and confirms a change of membership or leadership. */
export function MemberDialog(
  { cluster, member, verb: first, onClose }: MemberDialogTarget & { readonly onClose: () => void },
): JSX.Element {
  const changes = offeredMemberChanges(cluster, member);
  const [verb, setVerb] = useState(first ?? changes[0]!.verb);
  const { consequence, asks, request } = changes.find((each) => each.verb === verb)!;
  const isLastAction = verb === "Remove" && member?.id === cluster.nodeId;
  const [isRemoved, setRemoved] = useState(false);

  async function change(_: string, { url = "", id }: FormFields): Promise<undefined> {
    if (asks === "id" && id !== member?.id) {
      throw new Error(`Nothing was changed: Type the id ${member?.id} to confirm`);
    }
    const [op, fields] = request(url);
    await send(op, fields);
    setRemoved(isLastAction);
  }

  if (isRemoved) {
    const others = cluster.members.filter((each) => each !== member);
    return (
      <FormDialog key="done" title={`Removed ${cluster.nodeId}`} onClose={onClose}>
        <p>It has served this page, and now stops.</p>
        <p class="row">{others.map(({ id, url }) => <a key={id} href={url}>Open {id}</a>)}</p>
      </FormDialog>
    );
  }

  return (
    <FormDialog
      title={member ? `Manage ${member.id}` : "Add a member"}
      verb="Confirm"
      change={change}
      staysOpen={isLastAction}
      onClose={onClose}
    >
      <RadioGroup
        legend="Action"
        options={Object.fromEntries(changes.map(({ verb }) => [verb, verb]))}
        chosen={verb}
        onChoose={setVerb}
      />
      <p>{consequence}</p>
      {asks === "url" && (
        <label>
          URL <input name="url" type="url" placeholder="http://host:8001" required />
        </label>
      )}
      {asks === "id" && (
        <label>
          Type {member?.id} to confirm <input name="id" required />
        </label>
      )}
    </FormDialog>
  );
}

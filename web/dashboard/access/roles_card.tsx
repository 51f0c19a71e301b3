// The list of roles.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { RoleJson } from "@raftkv/core/api";
import { nameOfPrefix } from "../keys/names.ts";
import { Card } from "../ui/card.tsx";
import type { Access } from "./access.ts";
import { BLANK_NEW_ROLE, DeleteRoleDialog, RoleEditor, ROOT_ROLE_NAME } from "./role_dialogs.tsx";

/** Lists the roles. */
export function RolesCard({ access }: { readonly access: Access }): JSX.Element {
  const [toEdit, setToEdit] = useState<RoleJson | null>(null);
  const [toDelete, setToDelete] = useState<RoleJson | null>(null);
  return (
    <Card
      id="roles"
      title="Roles"
      controls={<button type="button" onClick={() => setToEdit(BLANK_NEW_ROLE)}>New role</button>}
    >
      <table class="records">
        <thead>
          <tr>
            {["Role", "Reads", "Writes", "Rights"].map((title) => <th key={title}>{title}</th>)}
            <th class="number">Actions</th>
          </tr>
        </thead>
        <tbody>
          {access.roles.map((role) => (
            <RoleRow
              key={role.name}
              role={role}
              onEdit={() => setToEdit(role)}
              onDelete={() => setToDelete(role)}
            />
          ))}
        </tbody>
      </table>
      {toEdit && <RoleEditor role={toEdit} access={access} onClose={() => setToEdit(null)} />}
      {toDelete && (
        <DeleteRoleDialog
          role={toDelete}
          access={access}
          onClose={() => setToDelete(null)}
        />
      )}
    </Card>
  );
}

function RoleRow({ role: { name, read, write, rights }, onEdit, onDelete }: {
  readonly role: RoleJson;
  readonly onEdit: () => void;
  readonly onDelete: () => void;
}): JSX.Element {
  const cell = (prefixes: readonly string[]) =>
    prefixes.length === 0
      ? "–"
      : prefixes.map((prefix) => (
        <p key={prefix}>{prefix === "" ? "all keys" : <code>{nameOfPrefix(prefix)}</code>}</p>
      ));
  return (
    <tr>
      <th scope="row">{name}{name === ROOT_ROLE_NAME && <small>built in</small>}</th>
      <td data-title="Reads">{cell(read)}</td>
      <td data-title="Writes">{cell(write)}</td>
      <td data-title="Rights">{rights.join(", ") || "–"}</td>
      <td>
        {name !== ROOT_ROLE_NAME && (
          <div class="row end">
            <button type="button" aria-label={`Edit ${name}`} onClick={onEdit}>Edit</button>
            <button type="button" aria-label={`Delete ${name}`} onClick={onDelete}>Delete</button>
          </div>
        )}
      </td>
    </tr>
  );
}

// The roles, and the dialogs that write and delete one.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { prefixesOfNamespace } from "@raftkv/client/namespace";
import type { Right, RoleJson, TokenJson } from "@raftkv/core/api";
import { send } from "../api/store.ts";
import { countWithNoun } from "../format.ts";
import { nameOfPrefix } from "../keys/names.ts";
import { useSession } from "../session.ts";
import { Card } from "../ui/card.tsx";
import { FormDialog } from "../ui/dialog.tsx";
import { CheckboxGroup, checkedOptionsOf, type FormFields } from "../ui/form.tsx";
import { linesOfPrefixes, prefixesOfLines } from "./prefixes.ts";

/** The built-in role. It has all rights, and cannot be changed. */
const ROOT_ROLE_NAME = "root";
const BLANK_NEW_ROLE: RoleJson = { name: "", read: [], write: [], rights: [] };

/** Lists the roles. */
export function RolesCard(
  { roles, tokens }: { readonly roles: readonly RoleJson[]; readonly tokens: readonly TokenJson[] },
): JSX.Element {
  const [toEdit, setToEdit] = useState<RoleJson | null>(null);
  const [toDelete, setToDelete] = useState<string | null>(null);
  const holders = tokens.filter((token) => token.roles.includes(toDelete!)).length;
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
          {roles.map((role) => (
            <RoleRow
              key={role.name}
              role={role}
              onEdit={() => setToEdit(role)}
              onDelete={() => setToDelete(role.name)}
            />
          ))}
        </tbody>
      </table>
      {toEdit && <RoleEditor role={toEdit} roles={roles} onClose={() => setToEdit(null)} />}
      {toDelete !== null && (
        <FormDialog
          title={`Delete the role ${toDelete}?`}
          verb="Delete"
          change={async () => void await send("deleteRole", { name: toDelete })}
          onClose={() => setToDelete(null)}
        >
          <p>{countWithNoun(holders, "token loses", "tokens lose")} this role at once.</p>
        </FormDialog>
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

function RoleEditor({ role, roles, onClose }: {
  readonly role: RoleJson;
  readonly roles: readonly RoleJson[];
  readonly onClose: () => void;
}): JSX.Element {
  const { permissions } = useSession().node;
  const rights = roles.find(({ name }) => name === ROOT_ROLE_NAME)?.rights ?? permissions.rights;

  async function save(_: string, fields: FormFields): Promise<undefined> {
    const { name = role.name, namespace = "", read = "", write = "" } = fields;
    if (role === BLANK_NEW_ROLE && roles.some((each) => each.name === name)) {
      throw new Error(`Nothing was changed: The role ${name} exists already`);
    }
    const added = namespace.trim() === "" ? [] : prefixesOfNamespace(namespace.trim());
    const prefixesIn = (lines: string) => [...new Set([...prefixesOfLines(lines), ...added])];
    const prefixes = { read: prefixesIn(read), write: prefixesIn(write) };
    await send("putRole", { name, ...prefixes, rights: checkedOptionsOf(fields) as Right[] });
  }

  return (
    <FormDialog
      title={role === BLANK_NEW_ROLE ? "New role" : `Edit the role ${role.name}`}
      verb="Save"
      change={save}
      onClose={onClose}
    >
      {role === BLANK_NEW_ROLE && (
        <label>
          Name <input name="name" required />
        </label>
      )}
      <label>
        Namespace to read and write <input name="namespace" />
      </label>
      <label>
        Prefixes to read <textarea name="read" rows={3} defaultValue={linesOfPrefixes(role.read)} />
      </label>
      <label>
        Prefixes to write{" "}
        <textarea name="write" rows={3} defaultValue={linesOfPrefixes(role.write)} />
      </label>
      <p class="quiet">One prefix in each line. A star alone stands for all keys.</p>
      <CheckboxGroup legend="Rights" options={rights} checked={role.rights} />
    </FormDialog>
  );
}

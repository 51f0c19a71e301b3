// The dialogs that write and delete a role. Roles have no revision, so these compare the role just
// before they change it. A change between that read and the write goes unnoticed.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { prefixesOfNamespace } from "@raftkv/client/namespace";
import { type Right, type RoleJson, withRole } from "@raftkv/core/api";
import { ensureDeleted, send } from "../api/store.ts";
import { countWithNoun } from "../format.ts";
import { nameOfPrefix } from "../keys/names.ts";
import { ConflictNotice } from "../ui/conflict.tsx";
import { FormDialog } from "../ui/dialog.tsx";
import { CheckboxGroup, checkedOptionsOf, type FormFields } from "../ui/form.tsx";
import {
  type Access,
  isSameRole,
  NAME_FIELD,
  readAccess,
  ROLE_PART_TITLES,
  roleOf,
} from "./access.ts";
import { linesOfPrefixes, prefixesOfLines } from "./prefixes.ts";
import { useLockoutCheck } from "./use_lockout_check.tsx";

/** The built-in role. It has all rights, and cannot be changed. */
export const ROOT_ROLE_NAME = "root";
/** The role with which {@linkcode RoleEditor} creates a new one. */
export const BLANK_NEW_ROLE: RoleJson = { name: "", read: [], write: [], rights: [] };

const CONFLICT_MESSAGE = "Nothing was changed: Somebody has changed the role in the meantime";

interface RoleDialogProps {
  /** The role as it was when the dialog opened. */
  readonly role: RoleJson;
  readonly access: Access;
  readonly onClose: () => void;
}

/** Edits a role, or creates one. */
export function RoleEditor({ role, access, onClose }: RoleDialogProps): JSX.Element {
  const { rights } = roleOf(access, ROOT_ROLE_NAME)!;
  // The version that saving replaces; undefined if the role must not exist.
  const [base, setBase] = useState(role === BLANK_NEW_ROLE ? undefined : role);
  const latest = roleOf(access, role.name);
  const lockout = useLockoutCheck();

  async function save(_: string, fields: FormFields): Promise<undefined> {
    const { name = role.name, namespace = "", read = "", write = "" } = fields;
    const added = namespace.trim() === "" ? [] : prefixesOfNamespace(namespace.trim());
    const prefixesIn = (lines: string) => [...new Set([...prefixesOfLines(lines), ...added])];
    const prefixes = { read: prefixesIn(read), write: prefixesIn(write) };
    const edited = { name, ...prefixes, rights: checkedOptionsOf(fields) as Right[] };
    const before = await readAccess();
    const current = roleOf(before, name);
    // An earlier attempt may have saved it, and lost its response.
    if (name !== ROOT_ROLE_NAME && isSameRole(current, edited)) return;
    if (!isSameRole(current, base)) {
      const exists = `Nothing was changed: The role ${name} exists already`;
      throw new Error(role === BLANK_NEW_ROLE ? exists : CONFLICT_MESSAGE);
    }
    lockout.check({ before, after: withRole(before, name, edited) }, fields);
    await send("putRole", edited);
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
          Name <input {...NAME_FIELD} />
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
      {!isSameRole(base, latest) && (
        <ConflictNotice
          subject="role"
          isDeleted={latest === undefined}
          overrideLabel="Let my version replace it"
          onOverride={() => setBase(latest)}
        >
          <RoleDiff before={base ?? BLANK_NEW_ROLE} after={latest ?? BLANK_NEW_ROLE} />
        </ConflictNotice>
      )}
      {lockout.confirmation}
    </FormDialog>
  );
}

/** Lists the permissions that were withdrawn and granted. */
function RoleDiff({ before, after }: Record<"before" | "after", RoleJson>): JSX.Element {
  const onlyIn = (one: RoleJson, other: RoleJson) =>
    ROLE_PART_TITLES.flatMap(([part, title]) =>
      one[part].filter((item) => !other[part].some((each) => each === item))
        .map((item) => `${title}: ${nameOfPrefix(item) || "all keys"}`)
    );
  return (
    <pre tabIndex={0}>
      {onlyIn(before, after).map((line) => <del key={line}>− {line}</del>)}
      {onlyIn(after, before).map((line) => <ins key={line}>+ {line}</ins>)}
    </pre>
  );
}

/** Deletes a role, unless it has changed since the dialog opened. */
export function DeleteRoleDialog({ role, access, onClose }: RoleDialogProps): JSX.Element {
  const { name } = role;
  const holders = access.tokens.filter(({ roles }) => roles.includes(name)).length;
  const lockout = useLockoutCheck({ before: access, after: withRole(access, name) });

  async function remove(_: string, fields: FormFields): Promise<undefined> {
    const before = await readAccess();
    if (!isSameRole(roleOf(before, name) ?? role, role)) throw new Error(CONFLICT_MESSAGE);
    lockout.check({ before, after: withRole(before, name) }, fields);
    await ensureDeleted(send("deleteRole", { name }), "role_not_found");
  }

  return (
    <FormDialog title={`Delete the role ${name}?`} verb="Delete" change={remove} onClose={onClose}>
      <p>{countWithNoun(holders, "token loses", "tokens lose")} this role at once.</p>
      {lockout.confirmation}
    </FormDialog>
  );
}

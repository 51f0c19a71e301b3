// The settings, tokens and roles of the cluster, and the comparison of two versions of a role.

import type { AuthAnswer, RoleJson, TokensAndRoles } from "@raftkv/core/api";
import { send } from "../api/store.ts";

/** Everything that the Access page shows. */
export interface Access extends TokensAndRoles {
  readonly auth: AuthAnswer;
}

/** The lists of permissions in a role, with their titles. */
export const ROLE_PART_TITLES = [
  ["read", "Reads"],
  ["write", "Writes"],
  ["rights", "Rights"],
] as const;

/** The attributes of the field for the name of a token or role. A name such as `..` cannot be sent. */
export const NAME_FIELD = {
  name: "name",
  required: true,
  pattern: String.raw`\w[\w.@\-]{0,63}`,
  title: "1 to 64 letters, digits or _ . @ -, beginning with a letter, a digit or _",
} as const;

/** Reads the current state. These reads are linearizable, so a change can be checked against them. */
export async function readAccess(): Promise<Access> {
  const [auth, { tokens }, { roles }] = await Promise.all([
    send("auth", {}),
    send("tokens", {}),
    send("roles", {}),
  ]);
  return { auth, tokens, roles };
}

/** Returns the role with this name, if it exists. */
export function roleOf({ roles }: Access, name: string): RoleJson | undefined {
  return roles.find((role) => role.name === name);
}

/** Whether two versions of a role permit the same. Undefined is a role that does not exist. */
export function isSameRole(a: RoleJson | undefined, b: RoleJson | undefined): boolean {
  const describe = (role: RoleJson | undefined) =>
    JSON.stringify(role && ROLE_PART_TITLES.map(([part]) => role[part].toSorted()));
  return describe(a) === describe(b);
}

// Finds the member that an argument names.

import type { MemberJson, MembersAnswer } from "@raftkv/core/api";
import { hasName } from "@raftkv/core/raft";

/** Returns the member with an id, or else the only one with that name, as `n2` is that of `n2.5f3a9c1d`. */
export function memberNamed(name: string, { members }: MembersAnswer): MemberJson | undefined {
  const named = members.filter(({ id }) => hasName(id, name));
  return named.length === 1 ? named[0] : named.find(({ id }) => id === name);
}

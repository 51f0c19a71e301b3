// The names of members. A member that lost its directory returns as its own successor, under an id
// that was never used: its name, a dot and eight random hex digits.

import type { Random } from "../../random.ts";
import type { NodeId } from "../ids.ts";

/** Most characters of a name: an id has at most 64. */
export const NAME_LENGTH_MAX = 55;

const SUFFIX = /\.[\da-f]{8}$/;

/** Returns the name of a member: `n2` for both `n2` and `n2.5f3a9c1d`. */
export function nameOf(id: string): string {
  return id.replace(SUFFIX, "");
}

/** Whether `name` is this id, or the name in it. */
export function hasName(id: string, name: string): boolean {
  return id === name || nameOf(id) === name;
}

/** Returns the only member with a name, or else the one with that id. */
export function memberNamed<Named extends { readonly id: string }>(
  name: string,
  members: readonly Named[],
): Named | undefined {
  const named = members.filter(({ id }) => hasName(id, name));
  return named.length === 1 ? named[0] : named.find(({ id }) => id === name);
}

/** Returns a new id with this name. */
export function successorId(name: string, random: Random): NodeId {
  return `${name}.${Math.floor(random() * 2 ** 32).toString(16).padStart(8, "0")}` as NodeId;
}

/** Whether {@linkcode successorId} has made this id. */
export function isSuccessorId(id: NodeId): boolean {
  return SUFFIX.test(id);
}

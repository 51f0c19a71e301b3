// The names of members. A member that has lost its directory rejoins as a new node, under an id
// that was never used: its name, a dot and eight random hex digits.

import type { Random } from "../../random.ts";
import type { NodeId } from "../ids.ts";

/**
 * The most characters of a name under which a member can rejoin. With its suffix of nine, it must
 * fit the 64 of an id.
 */
export const NAME_LENGTH_MAX = 55;

const REJOIN_SUFFIX_PATTERN = /\.[\da-f]{8}$/;

/** Returns the name of a member: `n2` for both `n2` and `n2.5f3a9c1d`. */
export function nameOf(id: string): string {
  return id.replace(REJOIN_SUFFIX_PATTERN, "");
}

/** Whether `name` equals `id`, with or without the id's random suffix. */
export function hasName(id: string, name: string): boolean {
  return id === name || nameOf(id) === name;
}

/**
 * Returns the member with this name. If several have it, returns the one whose whole id equals
 * `name`.
 */
export function memberNamed<Named extends { readonly id: string }>(
  name: string,
  members: readonly Named[],
): Named | undefined {
  const named = members.filter(({ id }) => hasName(id, name));
  return named.length === 1 ? named[0] : named.find(({ id }) => id === name);
}

/** Returns a new id for a member that rejoins under this name, such as `n2.5f3a9c1d`. */
export function successorId(name: string, random: Random): NodeId {
  return `${name}.${Math.floor(random() * 2 ** 32).toString(16).padStart(8, "0")}` as NodeId;
}

/** Whether this id has the suffix that {@linkcode successorId} adds. */
export function isSuccessorId(id: NodeId): boolean {
  return REJOIN_SUFFIX_PATTERN.test(id);
}

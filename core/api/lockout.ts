// Predicts whether a change of tokens or roles leaves nobody who can manage access.

import type { AuthAnswer, RoleJson, TokenJson } from "./access_json.ts";

/** The tokens and roles of a store. */
export interface TokensAndRoles {
  /** The stored tokens. A root token from a node's settings is not among them. */
  readonly tokens: readonly TokenJson[];
  /** All roles, including `root`. */
  readonly roles: readonly RoleJson[];
}

/** The consequence of a change for which {@linkcode causesLockout} holds, and the way back. */
export const LOCKOUT_WARNING: string =
  "This locks everybody out of managing tokens and roles, unless a node has a root token in its " +
  "settings. To get back in, you must restart a node with --root-token-file.";

/**
 * Whether a change takes the right `tokens` from the last token that has it. Such a token can create
 * any other, so it counts like a root token.
 *
 * The API does not show the root tokens in the settings of nodes. One of them counts only if the
 * caller uses it, which proves that it exists and that somebody knows it.
 */
export function causesLockout(
  { before, after }: Record<"before" | "after", TokensAndRoles>,
  { auth, nowMs }: { readonly auth: AuthAnswer; readonly nowMs: number },
): boolean {
  if (!auth.enabled || auth.token?.name === SETTINGS_ROOT_TOKEN_NAME) return false;
  const remaining = managersOf(after);
  // The caller's token is valid by the node's clock, whatever the local one says.
  const isValid = ({ name, expires }: TokenJson) =>
    name === auth.token?.name || expires === null || Date.parse(expires) > nowMs;
  return remaining.length < managersOf(before).length && !remaining.some(isValid);
}

/** The name under which a node reports its own root token. No stored token can have it. */
const SETTINGS_ROOT_TOKEN_NAME = "(root)";

function managersOf({ tokens, roles }: TokensAndRoles): TokenJson[] {
  const managing = roles.filter(({ rights }) => rights.includes("tokens"));
  return tokens.filter((token) => managing.some(({ name }) => token.roles.includes(name)));
}

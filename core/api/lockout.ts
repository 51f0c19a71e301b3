// Predicts whether a change of tokens or roles leaves nobody who can manage access.

import type { AuthAnswer, RoleJson, TokenJson } from "./json.ts";

/** The tokens and roles of a store. */
export interface TokensAndRoles {
  /** The stored tokens. A root token from a node's settings is not among them. */
  readonly tokens: readonly TokenJson[];
  /** All roles, including `root`. */
  readonly roles: readonly RoleJson[];
}

/** The consequence of a change for which {@linkcode causesLockout} holds, and the way back. */
export const LOCKOUT_WARNING: string =
  "No other token can manage tokens and roles tomorrow. So this locks everybody out of that, unless " +
  "a node has a root token in its settings. To get back in, you must restart a node with " +
  "--root-token-file (RAFTKV_ROOT_TOKEN_FILE, or the option rootTokenFile).";

/**
 * Whether a change takes the right `tokens` from a token, and leaves none with it that can still sign in
 * tomorrow. Such a token can create any other, so it counts like a root token.
 *
 * The API shows neither the root tokens in the settings of nodes, nor whether the nodes accept client
 * certificates. So each of these counts only if the caller uses one, which proves that it works.
 */
export function causesLockout(
  { before, after }: Record<"before" | "after", TokensAndRoles>,
  { auth, nowMs }: { readonly auth: AuthAnswer; readonly nowMs: number },
): boolean {
  if (!auth.enabled || auth.token?.name === SETTINGS_ROOT_TOKEN_NAME) return false;
  const remaining = managersOf(after);
  const lasts = ({ expires, commonName }: TokenJson) =>
    (expires === null || Date.parse(expires) > nowMs + DAY_MS) &&
    (commonName === undefined || auth.token?.commonName !== undefined);
  return remaining.length < managersOf(before).length && !remaining.some(lasts);
}

/** The name under which a node reports its own root token. No stored token can have it. */
const SETTINGS_ROOT_TOKEN_NAME = "(root)";
const DAY_MS = 86_400_000;

/** Returns the tokens and roles after a token is revoked. */
export function withoutToken<State extends TokensAndRoles>(state: State, name: string): State {
  return { ...state, tokens: state.tokens.filter((token) => token.name !== name) };
}

/** Returns the tokens and roles after a role is replaced by `role`, or without it deleted. */
export function withRole<State extends TokensAndRoles>(
  state: State,
  name: string,
  role?: RoleJson,
): State {
  const others = state.roles.filter((each) => each.name !== name);
  return { ...state, roles: role === undefined ? others : [...others, role] };
}

function managersOf({ tokens, roles }: TokensAndRoles): TokenJson[] {
  const managing = roles.filter(({ rights }) => rights.includes("tokens"));
  return tokens.filter((token) => managing.some(({ name }) => token.roles.includes(name)));
}

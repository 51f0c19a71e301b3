/**
 * Checks the caller of a committed command, and executes it.
 *
 * @module
 */

import { authorize, type AuthSource } from "../auth/authorize.ts";
import { isLeaderCommand, permissionsOf } from "../commands/command_traits.ts";
import type { CommandResult } from "../commands/result.ts";
import type { KvState } from "../state.ts";
import { STATE_VERSIONS } from "../state_version.ts";
import { executeOnce, type LoggedRequest, refused } from "./execute.ts";

/** Executes a command if its caller may, by the tokens at this place of the log. */
export function executeIfAllowed(
  state: KvState,
  request: LoggedRequest,
  source: AuthSource,
): CommandResult {
  const { command, caller: { credential } } = request;
  const { auth } = state;
  if (auth.isEnabled && !isLeaderCommand(command)) {
    const nowMs = tokenDateMs(state);
    const lacking = authorize(source, permissionsOf(command), { credential, nowMs });
    if (lacking !== null) {
      return refused(lacking.kind === "token" ? "unauthenticated" : "permission_denied");
    }
  }
  if (command.kind === "auth") auth.dropExpired(tokenDateMs(state));
  return executeOnce(state, request);
}

/** Returns the date by which tokens expire. The clock of one leader expires none once a quorum can decide. */
export function tokenDateMs({ version, clock }: KvState): number {
  return version < STATE_VERSIONS.deadlines || clock.isSet ? clock.dateMs : 0;
}

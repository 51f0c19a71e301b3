// Protects the API of a store that a program mounts in its own server. The node cannot see who
// reaches that server, so it requires tokens unless the program says that it checks callers itself.

import type { Guard } from "../auth/guard.ts";
import { ConfigError } from "../config/config_sources.ts";
import type { NodeOptions } from "./node_options.ts";

const ROOT_TOKEN_OPTION = "rootToken";

/**
 * Makes the node require tokens from now on, unless its program protects the API.
 *
 * @throws {ConfigError} if authentication is off
 */
export function requireTokensForMountedApi<Result>(
  guard: Guard,
  { config, replicated, knownMembers }: Pick<
    NodeOptions<Result>,
    "config" | "replicated" | "knownMembers"
  >,
): void {
  if (config.appProtectsApi === true || replicated.auth === undefined) return;
  // A node that has just joined does not know yet whether its cluster has authentication.
  if (guard.isOpen && knownMembers.length === 0) {
    throw new ConfigError(
      ROOT_TOKEN_OPTION,
      "Cannot mount the API without authentication, since anyone who reaches it could use the " +
        "store: Set `rootToken`, or `appProtectsApi: true` if your app checks the callers itself",
    );
  }
  guard.tokenRequirement ??=
    "A node whose API is mounted in an app requires tokens, unless it has the option appProtectsApi";
}

// Shows a new token, which the cluster cannot show again.

import type { Client } from "@raftkv/client";
import { EXIT } from "../exit_code.ts";
import { CommandFailure, reasonWithoutFullStop } from "../failures.ts";
import type { Output } from "./output.ts";

/**
 * Prints a token that the client has just created. If that fails, revokes it: nobody could use it,
 * and the next attempt would fail because the name is taken.
 *
 * @throws {CommandFailure} if it cannot be printed
 */
export async function showTokenOrRevoke(
  created: { readonly name: string; readonly token: string },
  { client, output }: { readonly client: Client; readonly output: Output },
): Promise<void> {
  const { name, token } = created;
  try {
    await output.secret({ json: created, text: token });
  } catch (error) {
    const problem = `Cannot write the token ${name}: ${reasonWithoutFullStop(error)}`;
    await client.auth.revokeToken(name).catch((failure) => {
      throw new CommandFailure(
        `${problem}; run raftkv token revoke ${name}, which has failed here: ${
          reasonWithoutFullStop(failure)
        }`,
        { code: "token_not_shown", exitCode: EXIT.unknown },
      );
    });
    throw new CommandFailure(`${problem}; it was revoked`, { code: "token_not_shown" });
  }
}

// The question before a change of a token or a role that leaves nobody who can manage access.

import type { Client } from "@raftkv/client";
import { causesLockout, LOCKOUT_WARNING, type TokensAndRoles } from "@raftkv/core/api";
import type { Invocation } from "../../command.ts";
import { UsageError } from "../../failures.ts";
import { canPrompt, confirm } from "../../terminal/confirm.ts";

/** Asks before a lockout. Rejects if it cannot read the tokens and roles, so that nothing changes unchecked. */
export async function confirmIfLockout(
  invocation: Invocation<"yes">,
  client: Client,
  { change, refusal = "Nothing was changed" }: {
    readonly change: (before: TokensAndRoles) => TokensAndRoles;
    readonly refusal?: string;
  },
): Promise<void> {
  if (invocation.flags.has("yes")) return;
  const [auth, tokens, roles, { timeMs: nowMs }] = await Promise.all([
    client.auth.status(),
    client.auth.tokens(),
    client.auth.roles(),
    client.describeNode(),
  ]);
  const before = { tokens, roles };
  if (!causesLockout({ before, after: change(before) }, { auth, nowMs })) return;
  if (!canPrompt(invocation)) throw new UsageError(`${LOCKOUT_WARNING} Add --yes to continue`);
  await confirm(invocation, { explanation: LOCKOUT_WARNING, refusal });
}

/**
 * `raftkv token`: creates, revokes and lists tokens.
 *
 * @module
 */

import type { Command, Invocation } from "../command.ts";
import { connectFor } from "../connect/connection.ts";
import { EXIT, type ExitCode } from "../exit_code.ts";
import { UsageError } from "../failures.ts";
import { runSubcommand, withArgument } from "../subcommands.ts";
import { textTable } from "../terminal/table.ts";
import { secondsIn } from "../parse/units.ts";

/** Creates, revokes and lists tokens. */
export const tokenCommand: Command = {
  name: "token",
  summary: "Create, revoke and list tokens",
  usage: "create NAME | revoke NAME | list",
  arity: [1, 2],
  flags: () => [
    {
      name: "role",
      value: "ROLE",
      repeatable: true,
      verbs: ["create"],
      summary: "a role of the token; may be repeated",
    },
    {
      name: "ttl",
      value: "TIME",
      verbs: ["create"],
      summary: "time until it expires, such as 8h or 90d (default: never)",
    },
  ],
  details: [
    "create prints the token once; the cluster keeps only its hash. Commands take it from " +
    "RAFTKV_TOKEN or --token-file. Tokens are required after raftkv auth enable.",
  ],
  examples: [
    {
      line: "raftkv token create ada --role root --ttl 8h",
      meaning: "Create a token with all rights for a day's work",
    },
    { line: "raftkv token list", meaning: "Show the names and roles of all tokens" },
  ],
  run: (invocation) =>
    runSubcommand(invocation, {
      command: "token",
      verbs: { create: withArgument("NAME", create), revoke: withArgument("NAME", revoke), list },
    }),
};

async function create(invocation: Invocation, name: string): Promise<ExitCode> {
  const { flags, output } = invocation;
  const roles = flags.all("role").flatMap((names) => names.split(","));
  if (roles.length === 0) {
    throw new UsageError("A token needs a --role; raftkv role list shows them");
  }
  const ttl = secondsIn(flags, "ttl");
  await using client = connectFor(invocation);
  const created = await client.auth.createToken(name, { roles, ttl });
  await output.result({ json: created, text: created.token });
  return EXIT.ok;
}

async function revoke(invocation: Invocation, name: string): Promise<ExitCode> {
  await using client = connectFor(invocation);
  await client.auth.revokeToken(name);
  await invocation.output.result({ json: { name }, text: `revoked ${name}` });
  return EXIT.ok;
}

async function list(invocation: Invocation): Promise<ExitCode> {
  await using client = connectFor(invocation);
  const tokens = await client.auth.tokens();
  const rows = tokens.map((
    { name, roles, expires },
  ) => [name, roles.join(" ") || "-", expires ?? "never"]);
  await invocation.output.result({
    json: tokens,
    text: textTable(["TOKEN", "ROLES", "EXPIRES"], rows),
  });
  return EXIT.ok;
}

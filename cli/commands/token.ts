/**
 * `raftkv token`: creates, revokes and lists tokens.
 *
 * @module
 */

import type { Command, Invocation } from "../command.ts";
import { connectFor } from "../connect/connection.ts";
import { EXIT, type ExitCode } from "../exit_code.ts";
import { UsageError } from "../failures.ts";
import { textTable } from "../terminal/table.ts";
import { secondsIn } from "../parse/units.ts";

/** Creates, revokes and lists tokens. */
export const tokenCommand: Command = {
  name: "token",
  summary: "Create, revoke and list tokens",
  details: [
    "Tokens are required after raftkv auth enable. Commands read the token from RAFTKV_TOKEN or " +
    "--token-file.",
  ],
  subcommands: [
    {
      name: "create",
      summary: "Create a token",
      usage: "NAME",
      arity: [1, 1],
      flags: [
        { name: "role", value: "ROLE", summary: "a role of the token; may be repeated" },
        { name: "ttl", value: "TIME", summary: "lifetime, such as 8h or 90d (default: unlimited)" },
      ],
      details: [
        "The token is printed only once; the cluster stores only its hash.",
      ],
      examples: [{
        line: "raftkv token create ada --role root --ttl 8h",
        meaning: "Create a token with all rights for a day's work",
      }],
      run: create,
    },
    { name: "revoke", summary: "Revoke a token", usage: "NAME", arity: [1, 1], run: revoke },
    {
      name: "list",
      summary: "List the tokens",
      ignoresArgument: true,
      examples: [{ line: "raftkv token list", meaning: "Show the names and roles of all tokens" }],
      run: list,
    },
  ],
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
    text: await textTable(["TOKEN", "ROLES", "EXPIRES"], rows),
  });
  return EXIT.ok;
}

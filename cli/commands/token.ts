// `raftkv token`: creates, binds, revokes and lists tokens.

import type { TokenOptions } from "@raftkv/client";
import { withoutToken } from "@raftkv/core/api";
import { confirmIfLockout } from "./role/lockout.ts";
import { type Command, defineCommand, type Invocation } from "../command.ts";
import { openCommandClient } from "../connect/connection.ts";
import { EXIT, type ExitCode } from "../exit_code.ts";
import { UsageError } from "../failures.ts";
import { printable } from "../terminal/printable.ts";
import { showTokenOrRevoke } from "../terminal/show_token.ts";
import { textTable } from "../terminal/table.ts";
import { parseSecondsFlag } from "../parse/units.ts";

const TOKEN_FLAGS = [
  { name: "role", value: "ROLE", summary: "a role of the token; may be repeated" },
  { name: "ttl", value: "TIME", summary: "lifetime, such as 8h or 90d (default: unlimited)" },
];

/** Creates, binds, revokes and lists tokens. */
export const tokenCommand: Command = {
  name: "token",
  summary: "Manage tokens, and the roles of certificates",
  details: [
    "Tokens are required after raftkv auth enable. Commands read the token from RAFTKV_TOKEN or " +
    "--token-file.",
  ],
  subcommands: [
    defineCommand({
      name: "create",
      summary: "Create a token",
      usage: "NAME",
      arity: [1, 1],
      flags: TOKEN_FLAGS,
      details: [
        "The token is printed only once; the cluster stores only its hash.",
      ],
      examples: [{
        line: "raftkv token create ada --role root --ttl 8h",
        meaning: "Create a token with all rights for a day's work",
      }],
      run: create,
    }),
    defineCommand({
      name: "bind",
      summary: "Give roles to a client certificate",
      usage: "NAME",
      arity: [1, 1],
      flags: [
        ...TOKEN_FLAGS,
        {
          name: "common-name",
          value: "CN",
          summary: "common name of the certificate (default: NAME)",
        },
      ],
      details: [
        "Creates a token without a secret. A client gets the roles of this token if it sends no " +
        "other token, and its certificate has this common name and is signed by the node's " +
        "--tls-ca. raftkv token revoke NAME takes the roles away.",
      ],
      examples: [{
        line: "raftkv token bind kube-apiserver --role root",
        meaning: "Give all rights to the certificate with CN=kube-apiserver",
      }],
      run: bind,
    }),
    defineCommand({
      name: "revoke",
      summary: "Revoke a token",
      usage: "NAME",
      arity: [1, 1],
      flags: [{ name: "yes", summary: "do not ask for confirmation" }],
      details: [
        "Asks for confirmation before it revokes the last token that can manage tokens tomorrow.",
      ],
      run: revoke,
    }),
    defineCommand({
      name: "list",
      summary: "List the tokens",
      examples: [{ line: "raftkv token list", meaning: "Show the names and roles of all tokens" }],
      job: "print",
      run: list,
    }),
  ],
};

function tokenOptionsOf({ flags }: Invocation<never, "role" | "ttl">): TokenOptions {
  const roles = flags.all("role").flatMap((names) => names.split(","));
  if (roles.length === 0) {
    throw new UsageError("A token needs a --role; raftkv role list shows them");
  }
  return { roles, ttl: parseSecondsFlag(flags, "ttl") };
}

async function create(
  invocation: Invocation<never, "role" | "ttl">,
  name: string,
): Promise<ExitCode> {
  const options = tokenOptionsOf(invocation);
  await using client = openCommandClient(invocation);
  const created = await client.auth.createToken(name, options);
  await showTokenOrRevoke(created, { client, output: invocation.output });
  return EXIT.ok;
}

async function bind(
  invocation: Invocation<never, "common-name" | "role" | "ttl">,
  name: string,
): Promise<ExitCode> {
  const options = {
    ...tokenOptionsOf(invocation),
    commonName: invocation.flags.get("common-name"),
  };
  await using client = openCommandClient(invocation);
  const bound = await client.auth.bindCertificate(name, options);
  const text = `bound CN=${printable(bound.commonName ?? name)} to ${bound.roles.join(", ")}`;
  await invocation.output.result({ json: bound, text });
  return EXIT.ok;
}

async function revoke(invocation: Invocation<"yes">, name: string): Promise<ExitCode> {
  await using client = openCommandClient(invocation);
  await confirmIfLockout(invocation, client, {
    change: (before) => withoutToken(before, name),
    refusal: "Nothing was revoked",
  });
  await client.auth.revokeToken(name);
  await invocation.output.result({ json: { name }, text: `revoked ${name}` });
  return EXIT.ok;
}

async function list(invocation: Invocation): Promise<ExitCode> {
  await using client = openCommandClient(invocation);
  const tokens = await client.auth.tokens();
  const columns = tokens.some(({ commonName }) => commonName !== undefined) ? 4 : 3;
  const rows = tokens.map(({ name, roles, expires, commonName = "-" }) =>
    [name, roles.join(" ") || "-", expires ?? "never", printable(commonName)].slice(0, columns)
  );
  await invocation.output.result({
    json: tokens,
    text: await textTable(["TOKEN", "ROLES", "EXPIRES", "CERTIFICATE"].slice(0, columns), rows),
  });
  return EXIT.ok;
}

// `raftkv auth`: makes a cluster require tokens.

import { KvError } from "@raftkv/client";
import { type Command, defineCommand, type Invocation } from "../command.ts";
import { openCommandClient } from "../connect/connection.ts";
import { EXIT, type ExitCode } from "../exit_code.ts";
import { CommandFailure } from "../failures.ts";
import { showTokenOrRevoke } from "../terminal/show_token.ts";

/** Enables and disables authentication. */
export const authCommand: Command = {
  name: "auth",
  summary: "Enable, disable or check authentication",

  subcommands: [
    defineCommand({
      name: "enable",
      summary: "Enable authentication",
      details: [
        "Every node then refuses requests without a valid token. If you have no token yet, the " +
        "command creates the token root, which has all permissions, and prints it once. To avoid " +
        "an outage, first give your programs their tokens (raftkv role, raftkv token).",
      ],
      run: enable,
    }),
    defineCommand({
      name: "disable",
      summary: "Disable authentication, but keep roles and tokens",
      run: disable,
    }),
    defineCommand({
      name: "status",
      summary: "Show whether authentication is enabled, and your token",
      examples: [{
        line: "raftkv auth status",
        meaning: "Show whether tokens are required, and your own",
      }],
      job: "print",
      run: status,
    }),
  ],
};

async function enable(invocation: Invocation): Promise<ExitCode> {
  const { output } = invocation;
  await using client = openCommandClient(invocation);
  let token: string | undefined;
  if ((await client.auth.status()).token === null) {
    // Without a token this is always refused. Any reason other than the missing token must end the
    // command before it creates one.
    await client.auth.configure({ enabled: true }).catch(rethrowUnlessPermissionDenied);
    const created = await output.track(client.auth.createToken("root", { roles: ["root"] }))
      .catch(rethrowWithRootTokenAdvice);
    ({ token } = created);
    // Before authentication is enabled: if the output fails, nobody is locked out.
    await showTokenOrRevoke(created, { client, output });
    await output.note("this is the root token; it is not shown again");
  }
  await using root = openCommandClient(invocation, { token });
  await output.track(root.auth.configure({ enabled: true }));
  // List the tokens for the operator to check, because anybody could create one until now.
  const names = (await root.auth.tokens()).map(({ name }) => name);
  const text = `authentication is enabled; tokens: ${names.join(", ") || "none"}`;
  await (token === undefined
    ? output.result({ json: { enabled: true }, text })
    : output.note(text));
  return EXIT.ok;
}

function rethrowUnlessPermissionDenied(error: unknown): void {
  if (!(error instanceof KvError) || error.code !== "permission_denied") throw error;
}

function rethrowWithRootTokenAdvice(error: unknown): never {
  if (!(error instanceof KvError) || error.code !== "token_exists") throw error;
  throw new CommandFailure(
    "The token root exists: Set RAFTKV_TOKEN to it, or run raftkv token revoke root",
    { code: error.code, exitCode: EXIT.failed },
  );
}

async function disable(invocation: Invocation): Promise<ExitCode> {
  await using client = openCommandClient(invocation);
  await client.auth.configure({ enabled: false });
  await invocation.output.result({ json: { enabled: false }, text: "authentication is disabled" });
  return EXIT.ok;
}

async function status(invocation: Invocation): Promise<ExitCode> {
  await using client = openCommandClient(invocation);
  const json = await client.auth.status();
  const { enabled, audit, token } = json;
  const own = token === null
    ? "none"
    : `${token.name} (roles: ${token.roles.join(", ") || "none"}; expires: ${
      token.expires ?? "never"
    })`;
  const text = `tokens: ${enabled ? "required" : "not required"}\naudit: ${
    audit ? "on" : "off"
  }\nyour token: ${own}`;
  await invocation.output.result({ json, text });
  return EXIT.ok;
}

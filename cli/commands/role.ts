// `raftkv role`: says what tokens may do.

import { prefixesOfNamespace } from "@raftkv/client/namespace";
import { type Right, RIGHTS, type RoleJson, withRole } from "@raftkv/core/api";
import { type Command, defineCommand, type Invocation } from "../command.ts";
import { openCommandClient } from "../connect/connection.ts";
import { EXIT, type ExitCode } from "../exit_code.ts";
import { reasonOf, UsageError } from "../failures.ts";
import { printable } from "../terminal/printable.ts";
import { confirmIfLockout } from "./role/lockout.ts";
import { lostPermissionWarnings, missingSlashWarnings } from "./role/notes.ts";
import { textTable } from "../terminal/table.ts";

const YES_FLAG = {
  name: "yes",
  summary: "go ahead even if nobody can manage tokens afterwards",
} as const;

/** Creates, deletes and lists roles. */
export const roleCommand: Command = {
  name: "role",
  summary: "Define which keys tokens may read and write",
  details: [
    "The built-in role root has all permissions.",
  ],
  subcommands: [
    defineCommand({
      name: "put",
      summary: "Create or replace a role",
      usage: "NAME",
      arity: [1, 1],
      flags: [
        { name: "read", value: "PREFIX", summary: "allow reading keys with this prefix" },
        { name: "write", value: "PREFIX", summary: "allow writing keys with this prefix" },
        {
          name: "readwrite",
          value: "PREFIX",
          summary: "allow reading and writing keys with this prefix",
        },
        {
          name: "namespace",
          value: "NAME",
          summary: "allow reading and writing everything in this namespace",
        },
        { name: "right", value: "RIGHT", summary: `one of ${RIGHTS.join(", ")}` },
        YES_FLAG,
      ],
      details: [
        "Each flag may be repeated. The prefix '*' matches all keys.",
        "The namespace shop has the keys below shop/, the Deno KV database shop, and the locks " +
        "and elections whose names begin with shop/.",
        "A lock NAME needs --readwrite raftkv/locks/NAME/, and an election " +
        "raftkv/elections/NAME/, with the name percent-encoded.",
      ],
      examples: [{
        line: "raftkv role put shop --namespace shop --read config/",
        meaning: "Define the role of a program",
      }, {
        line: "raftkv role put backup --right snapshots",
        meaning: "Define a role for backups",
      }],
      run: put,
    }),
    defineCommand({
      name: "del",
      summary: "Delete a role",
      usage: "NAME",
      arity: [1, 1],
      flags: [YES_FLAG],
      run: del,
    }),
    defineCommand({
      name: "list",
      summary: "List the roles and their permissions",
      job: "print",
      run: list,
    }),
  ],
};

async function put(
  invocation: Invocation<"yes", "read" | "write" | "readwrite" | "namespace" | "right">,
  name: string,
): Promise<ExitCode> {
  const { flags, output } = invocation;
  const namespaces = flags.all("namespace").flatMap(parseNamespaceToPrefixes);
  const prefixes = (mode: "read" | "write") =>
    [...flags.all(mode), ...flags.all("readwrite")].map(parsePrefixOrStar).concat(namespaces);
  const role = {
    name,
    read: prefixes("read"),
    write: prefixes("write"),
    rights: flags.all("right").map(parseRight),
  };
  await using client = openCommandClient(invocation);
  const old = (await client.auth.roles()).find((each) => each.name === name);
  await confirmIfLockout(invocation, client, { change: (before) => withRole(before, name, role) });
  await client.auth.putRole(name, role);
  const warnings = [
    ...old === undefined ? [] : lostPermissionWarnings(old, role),
    ...missingSlashWarnings(role),
  ];
  const json = warnings.length === 0 ? role : { ...role, warnings };
  await output.result({ json, text: await formatRoleTable([role]) });
  for (const warning of warnings) await output.note(warning);
  return EXIT.ok;
}

async function del(invocation: Invocation<"yes">, name: string): Promise<ExitCode> {
  await using client = openCommandClient(invocation);
  await confirmIfLockout(invocation, client, { change: (before) => withRole(before, name) });
  await client.auth.deleteRole(name);
  await invocation.output.result({ json: { name }, text: `deleted ${name}` });
  return EXIT.ok;
}

async function list(invocation: Invocation): Promise<ExitCode> {
  await using client = openCommandClient(invocation);
  const roles = await client.auth.roles();
  await invocation.output.result({ json: roles, text: await formatRoleTable(roles) });
  return EXIT.ok;
}

/** Refuses an empty prefix: a forgotten value or an unset variable must not grant all keys. */
function parsePrefixOrStar(text: string): string {
  if (text === "*") return "";
  if (text !== "" && !text.endsWith("*")) return text;
  throw new UsageError(
    `Cannot read PREFIX: Expected the start of keys without a star, or '*' for all: "${text}"`,
  );
}

function parseNamespaceToPrefixes(name: string): string[] {
  try {
    return prefixesOfNamespace(name);
  } catch (error) {
    throw new UsageError(reasonOf(error));
  }
}

function parseRight(text: string): Right {
  const right = RIGHTS.find((each) => each === text);
  if (right !== undefined) return right;
  throw new UsageError(`Cannot read --right: Expected one of ${RIGHTS.join(", ")}: "${text}"`);
}

function formatRoleTable(roles: readonly RoleJson[]): Promise<string> {
  const cell = (items: readonly string[]) =>
    items.map((item) => item === "" ? "*" : printable(item)).join(" ") || "-";
  return textTable(
    ["ROLE", "READ", "WRITE", "RIGHTS"],
    roles.map(({ name, read, write, rights }) => [name, cell(read), cell(write), cell(rights)]),
  );
}

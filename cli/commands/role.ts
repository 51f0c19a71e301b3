/**
 * `raftkv role`: says what tokens may do.
 *
 * @module
 */

import { type Right, RIGHTS, type RoleJson } from "@raftkv/core/api";
import type { Command, Invocation } from "../command.ts";
import { connectFor } from "../connect/connection.ts";
import { EXIT, type ExitCode } from "../exit_code.ts";
import { UsageError } from "../failures.ts";
import { printable } from "../terminal/printable.ts";
import { runSubcommand, withArgument } from "../subcommands.ts";
import { textTable } from "../terminal/table.ts";

const OF_PUT = { value: "PREFIX", repeatable: true, verbs: ["put"] } as const;

/** Creates, deletes and lists roles. */
export const roleCommand: Command = {
  name: "role",
  summary: "Say which keys tokens may read and write",
  usage: "put NAME | del NAME | list",
  arity: [1, 2],
  flags: () => [
    { ...OF_PUT, name: "read", summary: "may read the keys with this prefix" },
    { ...OF_PUT, name: "write", summary: "may write them" },
    { ...OF_PUT, name: "readwrite", summary: "may do both" },
    { ...OF_PUT, name: "right", value: "RIGHT", summary: `one of ${RIGHTS.join(", ")}` },
  ],
  details: [
    "put replaces the whole role; each flag may be repeated. The prefix '*' stands for all keys. " +
    "The role root may do everything.",
    "A lock NAME needs --readwrite raftkv/locks/NAME/, and an election raftkv/elections/NAME/.",
  ],
  examples: [
    {
      line: "raftkv role put shop --readwrite shop/ --read config/",
      meaning: "Define the role of a program",
    },
    { line: "raftkv role put backup --right snapshots", meaning: "Define a role for backups" },
  ],
  run: (invocation) =>
    runSubcommand(invocation, {
      command: "role",
      verbs: { put: withArgument("NAME", put), del: withArgument("NAME", del), list },
    }),
};

async function put(invocation: Invocation, name: string): Promise<ExitCode> {
  const { flags, output } = invocation;
  const prefixes = (mode: string) =>
    [...flags.all(mode), ...flags.all("readwrite")].map(parsePrefix);
  const role = {
    name,
    read: prefixes("read"),
    write: prefixes("write"),
    rights: flags.all("right").map(parseRight),
  };
  await using client = connectFor(invocation);
  await client.auth.putRole(name, role);
  await output.result({ json: role, text: tableOf([role]) });
  return EXIT.ok;
}

async function del(invocation: Invocation, name: string): Promise<ExitCode> {
  await using client = connectFor(invocation);
  await client.auth.deleteRole(name);
  await invocation.output.result({ json: { name }, text: `deleted ${name}` });
  return EXIT.ok;
}

async function list(invocation: Invocation): Promise<ExitCode> {
  await using client = connectFor(invocation);
  const roles = await client.auth.roles();
  await invocation.output.result({ json: roles, text: tableOf(roles) });
  return EXIT.ok;
}

/** Refuses an empty prefix: a forgotten value or an unset variable must not grant all keys. */
function parsePrefix(text: string): string {
  if (text === "*") return "";
  if (text !== "" && !text.endsWith("*")) return text;
  throw new UsageError(
    `Cannot read PREFIX: Expected the start of keys without a star, or '*' for all: "${text}"`,
  );
}

function parseRight(text: string): Right {
  const right = RIGHTS.find((each) => each === text);
  if (right !== undefined) return right;
  throw new UsageError(`Cannot read --right: Expected one of ${RIGHTS.join(", ")}: "${text}"`);
}

function tableOf(roles: readonly RoleJson[]): string {
  const cell = (items: readonly string[]) =>
    items.map((item) => item === "" ? "*" : printable(item)).join(" ") || "-";
  return textTable(
    ["ROLE", "READ", "WRITE", "RIGHTS"],
    roles.map(({ name, read, write, rights }) => [name, cell(read), cell(write), cell(rights)]),
  );
}

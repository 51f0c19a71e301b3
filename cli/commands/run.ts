// `raftkv run`: runs a program with the keys of a prefix as its variables.

import type { RawValue } from "@raftkv/client";
import { CREDENTIAL_VARIABLES, PLACEHOLDER_VARIABLES, WITHHELD } from "@raftkv/core/api/variables";
import { type Command, defineCommand, type Invocation } from "../command.ts";
import { openCommandClient } from "../connect/connection.ts";
import { CommandFailure, UsageError } from "../failures.ts";
import { programAfterDashes } from "../parse/program_line.ts";
import { countWithNoun } from "../parse/units.ts";
import { utf8ByteLength } from "../sources/stored_form.ts";
import { runChildUntilExit } from "../supervise.ts";
import { formatNameList } from "../terminal/names.ts";

/** The maximum size of `NAME=value`. Linux refuses to start a program with a longer variable. */
const VARIABLE_BYTES_MAX = 131_071;

const VARIABLE_NAME_PATTERN = /^[A-Za-z_]\w*$/;

/** A key that may become a variable. */
interface VariableCandidate {
  readonly name: string;
  readonly text: string | null;
  readonly isNull: boolean;
}

/** Starts a program with settings from the store. */
export const runCommand: Command = defineCommand({
  name: "run",
  summary: "Run a program with the keys of a prefix as variables",
  usage: "PREFIX -- PROGRAM ARGUMENTS",
  arity: [2, Infinity],
  flags: [{ name: "allow-empty", summary: "start PROGRAM even if PREFIX has no keys" }],
  details: [
    "Reads PREFIX once, at one revision, and starts PROGRAM without a shell. Each key becomes an " +
    "environment variable, named by the part of the key after PREFIX. A variable that is already " +
    "set keeps its value. A note lists the keys that are skipped, such as those whose value is " +
    "null. The command fails if PREFIX has no keys, or if all keys are skipped because PREFIX " +
    "lacks its last slash.",
    "Whoever may write PREFIX controls PROGRAM, through variables such as LD_PRELOAD. The " +
    "variables with the tokens, secrets and private keys of raftkv, or their files, are not " +
    "passed on. The cluster secret and the root token are replaced by a placeholder, with which " +
    "a node refuses to start.",
    "Signals go to PROGRAM, and the exit code is that of PROGRAM. If no node " +
    "responds within --timeout, the command fails, and starts nothing.",
  ],
  examples: [
    { line: "raftkv run shop/env/ -- ./server", meaning: "Pass shop/env/PORT as PORT" },
  ],
  job: "change",
  run,
});

async function run(invocation: Invocation<"allow-empty">, prefix: string): Promise<number> {
  const program = programAfterDashes(invocation, ["PREFIX"]);
  // An empty prefix, as from an unset shell variable, must not mean the whole store.
  if (prefix === "") throw new UsageError("Cannot use an empty PREFIX");
  const defaults = await readVariables(invocation, prefix);
  return await runChildUntilExit(invocation.context, program, {
    defaults: { ...defaults, ...placeholdersOf(invocation) },
    withheld: CREDENTIAL_VARIABLES,
  });
}

/**
 * Returns the values that the program finds in place of a node's credentials. Unlike a mark in
 * another variable, they reach a node exactly if the credentials would have, even through an app's
 * own code. They are random, in case a program takes one for a secret.
 */
function placeholdersOf({ context }: Invocation): Record<string, string> {
  return Object.fromEntries(PLACEHOLDER_VARIABLES.flatMap((name) => {
    const value = context.env(name);
    return value === undefined ? [] : [[name, value && `${WITHHELD} ${crypto.randomUUID()}`]];
  }));
}

async function readVariables(
  invocation: Invocation<"allow-empty">,
  prefix: string,
): Promise<Record<string, string>> {
  await using client = openCommandClient(invocation);
  const entries = await Array.fromAsync(client.list({ prefix, pageSize: 1_000 }));
  const all = entries.map(({ key, raw }) => ({
    key,
    name: key.slice(prefix.length),
    text: variableTextOrNull(raw),
    isNull: raw.json === "null",
  }));
  if (prefixLacksTrailingSlash(prefix, all)) {
    const [given, meant] = [prefix, `${prefix}/`].map((each) => formatNameList([each]));
    throw new UsageError(`Cannot use any key of ${given}: The slash is missing; write ${meant}`);
  }
  if (all.length === 0 && !invocation.flags.has("allow-empty")) {
    const message = `Cannot start the program: ${formatNameList([prefix])} has no keys; ` +
      "check the prefix, or add --allow-empty";
    throw new CommandFailure(message, { code: "empty_source" });
  }
  const warnings: string[] = [];
  const byRefusal = Map.groupBy(all, (setting) => whyVariableIsSkipped(setting, invocation));
  for (const [reason, skipped] of byRefusal) {
    if (reason === null) continue;
    const keys = formatNameList(skipped.map(({ key }) => key));
    warnings.push(`skipped ${countWithNoun(skipped.length, "key")} ${reason}: ${keys}`);
  }
  await invocation.output.warn(warnings);
  return Object.fromEntries(byRefusal.get(null)?.map(({ name, text }) => [name, text!]) ?? []);
}

/** Whether no key has the name of a variable, and a slash at the end of the prefix would find keys. */
function prefixLacksTrailingSlash(prefix: string, settings: readonly VariableCandidate[]): boolean {
  if (prefix.endsWith("/") || settings.some(({ name }) => VARIABLE_NAME_PATTERN.test(name))) {
    return false;
  }
  return settings.some(({ name }) => name.startsWith("/"));
}

/** Returns why a key is not passed to the program as a variable; null if it is passed. */
function whyVariableIsSkipped(
  { name, text, isNull }: VariableCandidate,
  { context }: Invocation,
): string | null {
  if (!VARIABLE_NAME_PATTERN.test(name)) return "whose name cannot be that of a variable";
  // Windows ignores the case of names.
  if (CREDENTIAL_VARIABLES.includes(name.toUpperCase()) || /^RAFTKV_.*TOKEN/i.test(name)) {
    return "named like a credential of raftkv";
  }
  if (context.env(name) !== undefined) return "whose variable is already set";
  if (isNull) return "whose value is null";
  if (text === null) return "whose value has a NUL, or is not UTF-8";
  const isTooLong = Deno.build.os === "linux" &&
    utf8ByteLength(`${name}=${text}`) > VARIABLE_BYTES_MAX;
  return isTooLong ? "too long for a variable" : null;
}

/** Returns a value as `get --raw` prints it; null if no variable can hold it. */
function variableTextOrNull({ bytes }: RawValue): string | null {
  if (bytes.includes(0)) return null;
  try {
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return null;
  }
}

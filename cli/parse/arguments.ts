/**
 * Parses a command line into the command, its arguments and its flags.
 *
 * @module
 */

import { parseArgs } from "@std/cli/parse-args";
import type { Command, Flag, FlagValues } from "../command.ts";
import { UsageError } from "../failures.ts";
import { closestString } from "./closest_string.ts";

/** Flags that every command understands. */
export const COMMON_FLAGS: readonly Flag[] = [
  {
    name: "endpoints",
    value: "URLS",
    repeatable: true,
    summary: "URLs of nodes, separated by commas (default: RAFTKV_ENDPOINTS, then localhost, " +
      "ports 8001 to 8003)",
  },
  { name: "node", value: "URL", repeatable: true, summary: "URL of a single node" },
  { name: "timeout", value: "TIME", summary: "time limit, such as 500ms or 2m (default 5s)" },
  {
    name: "token-file",
    value: "FILE",
    summary: "file with the token (default: RAFTKV_TOKEN, RAFTKV_TOKEN_FILE)",
  },
  { name: "cacert", value: "FILE", summary: "authority of https nodes (default: RAFTKV_CACERT)" },
  {
    name: "client-cert",
    value: "FILE",
    summary: "client certificate (default: RAFTKV_CLIENT_CERT)",
  },
  { name: "client-key", value: "FILE", summary: "its private key (default: RAFTKV_CLIENT_KEY)" },
  { name: "json", summary: "print JSON, also for errors" },
  { name: "help", summary: "show this help" },
];

/** A command line, split into the name of the command and the rest. */
export interface SplitLine {
  /** The name; undefined if there is none. */
  readonly name: string | undefined;
  /** All other words. */
  readonly rest: readonly string[];
}

/** The arguments and flags of a command. */
export interface ParsedLine {
  readonly positionals: readonly string[];
  readonly flags: FlagValues;
}

/** Flags that mean the command `version`. */
const VERSION_FLAGS: readonly string[] = ["--version", "-V", "-v"];

/**
 * Finds the name of the command. Only flags that every command has may stand before it.
 *
 * @throws {UsageError} for any other flag before the name
 */
export function splitLine(args: readonly string[]): SplitLine {
  const end = args.indexOf("--");
  const head = end < 0 ? args : args.slice(0, end);
  const { before: words, unknown } = parse(head, { flags: COMMON_FLAGS, stopEarly: true });
  if (unknown !== undefined && VERSION_FLAGS.includes(unknown)) {
    return { name: "version", rest: args.toSpliced(args.indexOf(unknown), 1) };
  }
  if (unknown !== undefined) throw unknownFlag(unknown, COMMON_FLAGS);
  if (words.length === 0) return { name: undefined, rest: args };
  const place = head.length - words.length;
  return { name: head[place], rest: args.toSpliced(place, 1) };
}

/**
 * Parses the words beside the name of the command.
 *
 * @throws {UsageError} for an unknown flag, a flag without its value or of another subcommand, or a
 *   wrong number of arguments
 */
export function parseLine(
  command: Command,
  { args, flags }: { readonly args: readonly string[]; readonly flags: readonly Flag[] },
): ParsedLine {
  const known = [...COMMON_FLAGS, ...flags];
  const { values, before, behind, unknown } = parse(args, { flags: known, stopEarly: false });
  if (unknown !== undefined) throw unknownFlag(unknown, known);
  for (const { name, value } of known) {
    if (value !== undefined && values.all(name).includes("")) {
      throw new UsageError(`Flag --${name} needs a value: ${value}`);
    }
  }
  const positionals = [...before, ...behind];
  if (!values.has("help")) {
    checkArity(command, positionals);
    checkSubcommand(command, positionals[0] ?? "", flags.filter(isGiven(values)));
  }
  return { positionals, flags: values };
}

/** Whether the line has `--help` or `-h`, even if it is wrong otherwise. */
export function asksForHelp(args: readonly string[]): boolean {
  const end = args.indexOf("--");
  const flags = end < 0 ? args : args.slice(0, end);
  return flags.includes("--help") || flags.includes("-h");
}

interface Parsed {
  readonly values: FlagValues;
  /** Arguments before `--`; with `stopEarly`, all words from the first argument on. */
  readonly before: readonly string[];
  /** All words after `--`. */
  readonly behind: readonly string[];
  /** The first unknown flag. */
  readonly unknown: string | undefined;
}

function parse(
  args: readonly string[],
  { flags, stopEarly }: { readonly flags: readonly Flag[]; readonly stopEarly: boolean },
): Parsed {
  const switches = flags.filter((flag) => flag.value === undefined).map((flag) => flag.name);
  const valued = flags.filter((flag) => flag.value !== undefined).map((flag) => flag.name);
  let unknown: string | undefined;
  const parsed: Record<string, unknown> & { _: (string | number)[]; "--": string[] } = parseArgs(
    explicitSwitches(args, switches).map(masked),
    {
      "--": true,
      alias: { help: "h" },
      boolean: switches,
      string: [...valued, "_"],
      collect: valued,
      stopEarly,
      unknown: (arg, key) => {
        if (key !== undefined) unknown ??= arg;
        return key === undefined;
      },
    },
  );
  return {
    values: flagValues(parsed),
    before: parsed._.map(unmasked),
    behind: parsed["--"].map(unmasked),
    unknown,
  };
}

/**
 * Appends `=true` to switches. Otherwise the parser would take a following word `true` or `false`
 * as the value of the switch, and `put --value-json on true` would lose its VALUE.
 */
function explicitSwitches(args: readonly string[], switches: readonly string[]): string[] {
  const end = args.indexOf("--");
  return args.map((arg, index) => {
    const isSwitch = (end < 0 || index < end) && switches.some((name) => arg === `--${name}`);
    return isSwitch ? `${arg}=true` : arg;
  });
}

/** Hides the dash of a negative number from the parser, behind a character that no argument has. */
function masked(arg: string): string {
  return /^-\d/.test(arg) ? `\0${arg}` : arg;
}

function unmasked(word: unknown): string {
  const text = String(word);
  return text.startsWith("\0-") ? text.slice(1) : text;
}

function flagValues(parsed: Readonly<Record<string, unknown>>): FlagValues {
  const all = (name: string): string[] => {
    const value = parsed[name];
    return Array.isArray(value) ? value.map(unmasked) : [];
  };
  return { all, has: (name) => parsed[name] === true, get: (name) => all(name).at(-1) };
}

function unknownFlag(flag: string, known: readonly Flag[]): UsageError {
  const name = /^--([^=]*)/.exec(flag)?.[1];
  if (name === undefined) {
    return new UsageError(`Unknown flag "${flag}"; put -- before arguments that start with a dash`);
  }
  const near = closestString(name, known.map((each) => each.name));
  const question = near === undefined ? "" : `; did you mean --${near}?`;
  return new UsageError(`Unknown flag "--${name}"${question}`);
}

function checkArity(command: Command, positionals: readonly string[]): void {
  const [least, most] = command.arity;
  if (positionals.length < least) {
    throw new UsageError(`Too few arguments: raftkv ${command.name} ${command.usage}`);
  }
  const extra = positionals[most];
  if (extra !== undefined) {
    throw new UsageError(`Unexpected argument "${extra}"; put arguments with spaces in quotes`);
  }
}

function isGiven(values: FlagValues): (flag: Flag) => boolean {
  return ({ name }) => values.has(name) || values.get(name) !== undefined;
}

/** Refuses flags that the subcommand would ignore: the user may rely on their effect. */
function checkSubcommand({ name: command }: Command, word: string, given: readonly Flag[]): void {
  for (const { name, verbs } of given) {
    if (verbs === undefined || verbs.includes(word)) continue;
    throw new UsageError(
      `Flag --${name} is for ${command} ${verbs.join(" or ")}, not for "${word}"`,
    );
  }
}

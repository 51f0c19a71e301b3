// Parses a command line into the command, its arguments and its flags.

import { parseArgs } from "@std/cli/parse-args";
import {
  type Command,
  flagsOf,
  type FlagValues,
  type LeafCommand,
  type NamedCommand,
  usageOf,
} from "../command.ts";
import type { Flag } from "../flag.ts";
import { COMMAND_NAMES, loadCommand } from "../commands.ts";
import { UsageError } from "../failures.ts";
import { closestString } from "@raftkv/core/closest-string";
import { parseDuration } from "@raftkv/core/duration";
import { closestCommand } from "./closest_command.ts";
import { COMMON_FLAGS } from "./common_flags.ts";
import { lostDashesHint, splitAtDashes } from "./dashes.ts";
import { adviceOnForeignCommand, adviceOnForeignOption } from "./foreign_habits.ts";

/** A command line, split into the name of the command and the rest. */
interface CommandNameAndRest {
  /** The name of the command; undefined if the line has none. */
  readonly name: string | undefined;
  /** All other words. */
  readonly rest: readonly string[];
}

/** The command that a line names. */
interface CommandWithParent extends NamedCommand {
  /** The parent command, if this is a subcommand. */
  readonly parent?: Command;
}

/** The arguments and flags of a command. */
export interface ParsedLine {
  readonly positionals: readonly string[];
  readonly flags: FlagValues<string, string>;
}

/** Flags that mean the command `version`. */
const VERSION_FLAGS: readonly string[] = ["--version", "-V", "-v"];

/**
 * Finds the name of the command. Only flags that every command has may come before it.
 *
 * @throws {UsageError} for any other flag before the name, except one of `VERSION_FLAGS`
 */
export function splitOffCommandName(args: readonly string[]): CommandNameAndRest {
  const end = args.indexOf("--");
  const head = end < 0 ? args : args.slice(0, end);
  const { words, unknown } = parseFlagsAndWords(head, { flags: COMMON_FLAGS, stopEarly: true });
  if (unknown !== undefined && VERSION_FLAGS.includes(unknown)) {
    return { name: "version", rest: args.toSpliced(args.indexOf(unknown), 1) };
  }
  if (unknown !== undefined) {
    throw unknownFlagError(unknown, COMMON_FLAGS, {
      advice: "a command's own flags follow its name",
    });
  }
  if (words.length === 0) return { name: undefined, rest: args };
  const place = head.length - words.length;
  return { name: head[place], rest: args.toSpliced(place, 1) };
}

/**
 * Finds the command or subcommand that a line names. Flags may come before a subcommand's name.
 *
 * @throws {UsageError} if there is no such command
 */
export async function findCommand(
  { name, rest }: CommandNameAndRest & { readonly name: string },
): Promise<CommandWithParent> {
  const command = await loadCommand(name);
  if (command === undefined) throw unknownCommandError(name, COMMAND_NAMES);
  if (command.subcommands === undefined) return { path: name, command };
  const flags = [...COMMON_FLAGS, ...await flagsOf(command)];
  const [word] = parseFlagsAndWords(rest, { flags, stopEarly: false }).words;
  if (word === undefined) return { path: name, command };
  const path = `${name} ${word}`;
  const subcommand = command.subcommands.find((each) => each.name === word);
  if (subcommand !== undefined) return { path, command: subcommand, parent: command };
  throw unknownCommandError(word, command.subcommands.map((each) => each.name), path);
}

function unknownCommandError(name: string, names: readonly string[], path = name): UsageError {
  const advice = path === name ? adviceOnForeignCommand(name) : undefined;
  if (advice !== undefined) return new UsageError(`Unknown command "${name}"; ${advice}`);
  const near = closestCommand(name.toLowerCase(), names);
  const choices = path === name ? "" : `: Expected ${names.join(", ")}`;
  return new UsageError(`Unknown command "${path}"${near ? `; did you mean ${near}?` : choices}`);
}

/**
 * Parses the flags and arguments of a command.
 *
 * @param args The `rest` of the line.
 * @throws {UsageError} for an unknown flag, or a flag without its value
 */
export async function parseLine(
  { path, command, parent }: CommandWithParent,
  args: readonly string[],
): Promise<ParsedLine> {
  const known = [...COMMON_FLAGS, ...await flagsOf(command)];
  const { values, words, unknown } = parseFlagsAndWords(args, { flags: known, stopEarly: false });
  if (unknown !== undefined) {
    const [flag] = unknown.split("=");
    const mistakes = command.subcommands === undefined ? command.mistakes : undefined;
    const advice = mistakes?.[flag!] ?? adviceOnForeignOption(path, flag!);
    if (advice !== undefined) throw new UsageError(`Unknown flag "${flag}"; ${advice}`);
    const isOfSibling = parent && (await flagsOf(parent)).some(({ name }) => flag === `--${name}`);
    if (isOfSibling) throw new UsageError(`Flag ${flag} does not apply to ${path}`);
    if (!argumentsReachProgram(command, words)) throw unknownFlagError(unknown, known);
    const { message } = unknownFlagError(unknown, known, { advice: "put -- before a program" });
    throw new UsageError(message + lostDashesHint(args));
  }
  for (const { name, value } of known) {
    if (value !== undefined && values.all(name).includes("")) {
      throw new UsageError(`Flag --${name} needs a value: ${value}`);
    }
  }
  return { positionals: parent === undefined ? words : words.slice(1), flags: values };
}

/**
 * Whether there are enough arguments to reach the `-- PROGRAM` part of the command's usage, so that
 * an unknown flag may be meant for that program.
 */
function argumentsReachProgram(command: Command, words: readonly string[]): boolean {
  const usage = command.subcommands === undefined ? command.usage ?? "" : "";
  return usage.split(" ", words.length).some((word) => word.endsWith("--"));
}

/**
 * Checks the number of arguments, and returns the command to run.
 *
 * @throws {UsageError} if there are too few or too many, or the subcommand is missing
 */
export function checkArity(found: CommandWithParent, positionals: readonly string[]): LeafCommand {
  const { command, parent } = found;
  const tooFew = () => new UsageError(`Too few arguments: raftkv ${usageOf(found)}`);
  if (command.subcommands !== undefined) throw tooFew();
  const [min, max] = command.arity ?? [0, 0];
  if (positionals.length < min && command.mistakes?.missing !== undefined) {
    throw new UsageError(`${tooFew().message}; ${command.mistakes.missing}`);
  }
  // Subcommands take names, ids and paths: an empty one comes from an unset shell variable.
  if (positionals.length < min || (parent && positionals.slice(0, min).includes(""))) {
    throw tooFew();
  }
  const extra = positionals[max];
  if (extra === undefined) return command;
  const advice = positionals.slice(1).some(isLikeEndOfTimePhrase) || isLikeEndOfTimePhrase(extra)
    ? QUOTE_TIME_ADVICE
    : command.mistakes?.arguments ?? adviceOnForeignOption(found.path, extra) ??
      (max === 0 ? null : "put arguments with spaces in quotes");
  const hint = advice === null ? "" : `; ${advice}`;
  throw new UsageError(`Unexpected argument "${extra}"${hint}`);
}

const QUOTE_TIME_ADVICE = "put a time with spaces in quotes, as in '2 days ago'";

/**
 * Returns a warning if an argument seems to belong to the time before it, as in `--ttl 90 min`; null
 * otherwise. The line is valid, since `min` may be a key or a value.
 */
export async function unquotedTimeWarning(
  command: Command,
  args: readonly string[],
): Promise<string | null> {
  const timed = [...COMMON_FLAGS, ...await flagsOf(command)]
    .flatMap(({ name, value }) => value === "TIME" || value === "WHEN" ? `--${name}` : []);
  const word = args.find((arg, at) =>
    timed.includes(args[at - 2] ?? "") && isLikeEndOfTimePhrase(arg)
  );
  return word === undefined ? null : `"${word}" is taken as an argument; ${QUOTE_TIME_ADVICE}`;
}

/** Whether a word looks like the end of a time that was not quoted, such as `ago`, `pm` or `days`. */
function isLikeEndOfTimePhrase(word: string): boolean {
  return /^(?:ago|[ap]m|\d\d?:\d\d(?::\d\d)?)$/.test(word) ||
    word.length > 2 && parseDuration(`1 ${word}`) !== null;
}

/** Whether the line has `--help` or `-h`, even if it is wrong otherwise. */
export function asksForHelp(args: readonly string[]): boolean {
  const { before } = splitAtDashes(args);
  return before.includes("--help") || before.includes("-h");
}

interface ParsedFlagsAndWords {
  readonly values: FlagValues<string, string>;
  /** The arguments; with `stopEarly`, all words from the first argument on. */
  readonly words: readonly string[];
  /** The first unknown flag. */
  readonly unknown: string | undefined;
}

function parseFlagsAndWords(
  args: readonly string[],
  { flags, stopEarly }: { readonly flags: readonly Flag[]; readonly stopEarly: boolean },
): ParsedFlagsAndWords {
  const switches = flags.filter((flag) => flag.value === undefined).map((flag) => flag.name);
  const valued = flags.filter((flag) => flag.value !== undefined).map((flag) => flag.name);
  let unknown: string | undefined;
  const parsed: Record<string, unknown> & { _: (string | number)[]; "--": string[] } = parseArgs(
    withExplicitSwitchValues(args, switches).map(maskNegativeNumber),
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
    words: [...parsed._, ...parsed["--"]].map(unmaskNegativeNumber),
    unknown,
  };
}

/**
 * Gives each switch the value `true` or `false`. Otherwise the parser would take a following word
 * `true` as its value, so that `put --value-json on true` would lose its VALUE. It would also turn
 * `--prefix=0` on.
 */
function withExplicitSwitchValues(args: readonly string[], switches: readonly string[]): string[] {
  const end = args.indexOf("--");
  return args.map((arg, index) => {
    const name = switches.find((name) => arg === `--${name}` || arg.startsWith(`--${name}=`));
    if (name === undefined || (end >= 0 && index > end)) return arg;
    const flag = `--${name}`;
    return `${flag}=${arg === flag || parseSwitch(arg.slice(flag.length + 1), flag)}`;
  });
}

/**
 * Parses the value of a switch, as in `--prefix=false`.
 *
 * @throws {UsageError} if it means neither on nor off
 */
export function parseSwitch(text: string, flag: string): boolean {
  if (/^(?:true|t|1|yes|y|on)$/i.test(text)) return true;
  if (/^(?:false|f|0|no|n|off)$/i.test(text)) return false;
  throw new UsageError(`Flag ${flag} takes no value but true or false: "${text}"`);
}

/**
 * Prefixes a negative number with NUL, which no real argument contains, so that the parser does not
 * take it for a flag.
 */
function maskNegativeNumber(arg: string): string {
  return /^-\d/.test(arg) ? `\0${arg}` : arg;
}

function unmaskNegativeNumber(word: unknown): string {
  const text = String(word);
  return text.startsWith("\0-") ? text.slice(1) : text;
}

function flagValues(parsed: Readonly<Record<string, unknown>>): FlagValues<string, string> {
  const all = (name: string): string[] => {
    const value = parsed[name];
    return Array.isArray(value) ? value.map(unmaskNegativeNumber) : [];
  };
  return { all, has: (name) => parsed[name] === true, get: (name) => all(name).at(-1) };
}

function unknownFlagError(flag: string, known: readonly Flag[], { advice = "" } = {}): UsageError {
  const name = /^--([^=]*)/.exec(flag)?.[1];
  if (name === undefined) {
    const meant = known.find((each) => flag.split("=")[0] === `-${each.name}`);
    const hint = meant
      ? `did you mean --${meant.name}?`
      : "put -- before arguments that start with a dash";
    return new UsageError(`Unknown flag "${flag}"; ${hint}`);
  }
  if (name === "token") {
    const reason = "other users of the machine could read it";
    return new UsageError(
      `Unknown flag "--token": ${reason}; set RAFTKV_TOKEN, or use --token-file`,
    );
  }
  const near = closestString(name, known.map((each) => each.name));
  const hint = near === undefined ? advice : `did you mean --${near}?`;
  return new UsageError(`Unknown flag "--${name}"${hint && `; ${hint}`}`);
}

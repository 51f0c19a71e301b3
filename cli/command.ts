// The definition of a command: its arguments, flags and help, and the function that runs it.

import type { Output } from "./terminal/output.ts";
import type { CommandPurpose } from "./terminal/streams.ts";
import type { CliContext } from "./context.ts";
import type { Flag, OptionName, SwitchName } from "./flag.ts";
import type { CommonFlag } from "./parse/common_flags.ts";

/** The name of a global flag that takes a value, such as `timeout`. */
export type CommonOptionName = OptionName<CommonFlag>;

/** An example in the help: a complete command line, and what it does. */
interface Example {
  readonly line: string;
  readonly meaning: string;
}

/** A node in the tree of commands, from which help, completion and the reference are generated. */
export type Command = ParentCommand | LeafCommand;

interface CommandDescription {
  readonly name: string;
  readonly summary: string;
  /** Paragraphs of the help. */
  readonly details?: readonly string[];
}

/** A command that only selects a subcommand, such as `member`. */
interface ParentCommand extends CommandDescription {
  readonly subcommands: readonly LeafCommand[];
}

/** A command that runs, such as `put` or `member add`. */
export interface LeafCommand extends CommandDescription {
  readonly subcommands?: undefined;
  /** The command's arguments as the help shows them, such as `KEY VALUE`. */
  readonly usage?: string;
  /** The minimum and maximum number of arguments; it takes none by default. */
  readonly arity?: readonly [number, number];
  /** The command's flags apart from the global ones, or a function that loads them. */
  readonly flags?: readonly Flag[] | (() => Promise<readonly Flag[]>);
  readonly examples?: readonly Example[];
  /**
   * Hints for usage errors. The key is a flag that the command does not have, such as `--prune`; or
   * `arguments` for too many arguments; or `missing` for too few.
   */
  readonly mistakes?: Readonly<Record<string, string>>;
  /**
   * Whether the command changes, checks or only prints, which decides what happens if its output
   * cannot be written. It may be a function of the command line. The default is `change`.
   */
  readonly job?: CommandPurposeSpec<string, string>;
  /**
   * Lets the command handle a command line that cannot be parsed or has the wrong number of
   * arguments, and a mistaken variable. Errors from `run` do not come here. Resolves to the exit
   * code, or returns null to have the error reported as usual.
   */
  onWrongLine?(wrong: InvalidCommandLine): Promise<number> | null;
  /**
   * Runs the command; resolves to a code of `EXIT`, or to the exit code of a program that it ran.
   */
  readonly run: RunCommand<string, string>;
}

type CommandPurposeSpec<Switch extends string, Option extends string> =
  | CommandPurpose
  | ((invocation: Invocation<Switch, Option>) => CommandPurpose);

type RunCommand<Switch extends string, Option extends string> = (
  invocation: Invocation<Switch, Option>,
  ...positionals: string[]
) => Promise<number>;

/**
 * Returns `command` unchanged. It exists for type checking: the compiler rejects a `run` that reads
 * a flag that `flags` does not list.
 */
export function defineCommand<const F extends Flag = never>(
  command: Omit<LeafCommand, "flags" | "job" | "run"> & {
    readonly flags?: readonly F[] | (() => Promise<readonly F[]>);
    readonly job?: NoInfer<CommandPurposeSpec<SwitchName<F>, OptionName<F>>>;
    readonly run: NoInfer<RunCommand<SwitchName<F>, OptionName<F>>>;
  },
): LeafCommand {
  return command;
}

/**
 * What a running command gets: its parsed arguments and flags, its output, and its environment. The
 * type parameters name the switches and the valued flags that a function reads, apart from the
 * global ones: `Invocation<"yes", "format">`.
 */
export interface Invocation<Switch extends string = never, Option extends string = never> {
  /** The arguments after the command's name. */
  readonly positionals: readonly string[];
  readonly flags: FlagValues<Switch, Option>;
  readonly output: Output;
  readonly context: CliContext;
  /** Loads all commands of the program. */
  readonly loadCommands: () => Promise<readonly Command[]>;
}

/** A command line that could not be parsed, as passed to `onWrongLine`. */
interface InvalidCommandLine extends Pick<Invocation, "output" | "context"> {
  /** The words of the command line, without the command's name. */
  readonly args: readonly string[];
  /** The usage error. */
  readonly error: unknown;
}

/** Values of the flags that were given. */
export interface FlagValues<Switch extends string = never, Option extends string = never> {
  /** Whether a switch was given. */
  readonly has: (name: Switch | SwitchName<CommonFlag>) => boolean;
  /** The value of a flag, the last one if it was repeated. */
  readonly get: (name: Option | CommonOptionName) => string | undefined;
  /** All values of a flag. */
  readonly all: (name: Option | CommonOptionName) => readonly string[];
}

/** A command together with its full name. */
export interface NamedCommand {
  /** The words that select it, such as `member add`. */
  readonly path: string;
  readonly command: Command;
}

/** Yields each command, followed by its subcommands. */
export function* walkCommands(commands: readonly Command[], prefix = ""): Generator<NamedCommand> {
  for (const command of commands) {
    const path = prefix + command.name;
    yield { path, command };
    yield* walkCommands(command.subcommands ?? [], `${path} `);
  }
}

/** Returns the flags of a command, or those of all its subcommands. */
export async function flagsOf(command: Command): Promise<readonly Flag[]> {
  if (command.subcommands !== undefined) {
    return [...new Set((await Promise.all(command.subcommands.map(flagsOf))).flat())];
  }
  return typeof command.flags === "function" ? await command.flags() : command.flags ?? [];
}

/** Returns the examples of a command, or those of all its subcommands. */
export function examplesOf(command: Command): readonly Example[] {
  return command.subcommands ? command.subcommands.flatMap(examplesOf) : command.examples ?? [];
}

/** Returns the path of a command, followed by its arguments or its subcommands. */
export function usageOf({ path, command }: NamedCommand): string {
  const rest = command.subcommands
    ? command.subcommands.map(({ name }) => name).join("|")
    : command.usage;
  return rest === undefined ? path : `${path} ${rest}`;
}

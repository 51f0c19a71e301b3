// The definition of a command: its arguments, flags and help, and the function that runs it.

import type { Output } from "./terminal/output.ts";
import type { Job } from "./terminal/streams.ts";
import type { CliContext } from "./context.ts";
import type { Flag, OptionName, SwitchName } from "./flag.ts";
import type { CommonFlag } from "./parse/common_flags.ts";

/** The name of a flag with a value that every command has. */
export type CommonOption = OptionName<CommonFlag>;

/** A command line that works as it is, and its meaning. */
export interface Example {
  readonly line: string;
  readonly meaning: string;
}

/** A node in the tree of commands, from which help, completion and the reference are generated. */
export type Command = ParentCommand | LeafCommand;

interface Described {
  readonly name: string;
  readonly summary: string;
  /** Paragraphs of the help. */
  readonly details?: readonly string[];
}

/** A command that only selects a subcommand, such as `member`. */
export interface ParentCommand extends Described {
  readonly subcommands: readonly LeafCommand[];
}

/** A command that runs, such as `put` or `member add`. */
export interface LeafCommand extends Described {
  readonly subcommands?: undefined;
  /** Its arguments in the help, such as `KEY VALUE`. */
  readonly usage?: string;
  /** The minimum and maximum number of arguments; it takes none by default. */
  readonly arity?: readonly [number, number];
  /** Whether it accepts one argument without effect, which scripts for earlier releases may pass. */
  readonly ignoresArgument?: true;
  /** Its own flags, or a function that loads them. */
  readonly flags?: readonly Flag[] | (() => Promise<readonly Flag[]>);
  readonly examples?: readonly Example[];
  /** Advice by each flag that it lacks, under `arguments` for too many, and `missing` for too few. */
  readonly mistakes?: Readonly<Record<string, string>>;
  /** Its purpose, or a function that finds it for a command line; `change` if not given. */
  readonly job?: JobOf<string, string>;
  /**
   * Handles a wrong command line instead of the program, and resolves to the exit code; returns
   * null to let the program fail.
   */
  onWrongLine?(wrong: WrongLine): Promise<number> | null;
  /**
   * Runs the command; resolves to a code of `EXIT`, or to the exit code of a program that it ran.
   */
  readonly run: Run<string, string>;
}

type JobOf<Switch extends string, Option extends string> =
  | Job
  | ((invocation: Invocation<Switch, Option>) => Job);

type Run<Switch extends string, Option extends string> = (
  invocation: Invocation<Switch, Option>,
  ...positionals: string[]
) => Promise<number>;

/** Returns a command. The compiler refuses it if `run` reads a flag that `flags` does not list. */
export function defineCommand<const F extends Flag = never>(
  command: Omit<LeafCommand, "flags" | "job" | "run"> & {
    readonly flags?: readonly F[] | (() => Promise<readonly F[]>);
    readonly job?: NoInfer<JobOf<SwitchName<F>, OptionName<F>>>;
    readonly run: NoInfer<Run<SwitchName<F>, OptionName<F>>>;
  },
): LeafCommand {
  return command;
}

/**
 * A parsed command line, and the output and environment of the program. A function names the flags that
 * it reads, apart from the common ones: `Invocation<"yes", "format">`.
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

/** A wrong command line. */
export interface WrongLine extends Pick<Invocation, "output" | "context"> {
  /** The words beside the command's name. */
  readonly args: readonly string[];
  /** The error that it caused. */
  readonly error: unknown;
}

/** Values of the flags that were given. */
export interface FlagValues<Switch extends string = never, Option extends string = never> {
  /** Whether a switch was given. */
  readonly has: (name: Switch | SwitchName<CommonFlag>) => boolean;
  /** The value of a flag, the last one if it was repeated. */
  readonly get: (name: Option | CommonOption) => string | undefined;
  /** All values of a flag. */
  readonly all: (name: Option | CommonOption) => readonly string[];
}

/** A command with its place in the tree. */
export interface NamedCommand {
  /** The words that select it, such as `member add`. */
  readonly path: string;
  readonly command: Command;
}

/** Yields each command, followed by its subcommands. */
export function* walk(commands: readonly Command[], prefix = ""): Generator<NamedCommand> {
  for (const command of commands) {
    const path = prefix + command.name;
    yield { path, command };
    yield* walk(command.subcommands ?? [], `${path} `);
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

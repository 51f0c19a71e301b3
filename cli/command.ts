/**
 * The definition of a command: its arguments, flags and help, and the function that runs it.
 *
 * @module
 */

import type { Output } from "./terminal/output.ts";
import type { CliContext } from "./context.ts";

/** A flag a command understands. */
export interface Flag {
  /** Its name without dashes. */
  readonly name: string;
  /** The name of its value in the help; a flag without one is a switch. */
  readonly value?: string;
  /** Whether it may be given several times. */
  readonly repeatable?: true;
  /** The second words it goes with, of a command that has such; any if not given. */
  readonly verbs?: readonly string[];
  readonly summary: string;
}

/** A command line that works as it is, and its meaning. */
export interface Example {
  readonly line: string;
  readonly meaning: string;
}

/** One command of the program. */
export interface Command {
  readonly name: string;
  readonly summary: string;
  /** Its arguments in the help, such as `KEY VALUE`. */
  readonly usage: string;
  /** The least and the greatest number of arguments. */
  readonly arity: readonly [number, number];
  /** Its own flags. A function, because some of them are in modules that are loaded when needed. */
  flags(): readonly Flag[] | Promise<readonly Flag[]>;
  /** Paragraphs of the help. */
  readonly details: readonly string[];
  readonly examples: readonly Example[];
  /**
   * Handles a wrong command line instead of the program, and resolves to the exit code; returns
   * null to let the program fail.
   */
  onWrongLine?(wrong: WrongLine): Promise<number> | null;
  /**
   * Runs the command; resolves to a code of `EXIT`, or to the exit code of a program that it ran.
   */
  run(invocation: Invocation): Promise<number>;
}

/** A parsed command line, and the output and environment of the program. */
export interface Invocation {
  /** The arguments after the command's name. */
  readonly positionals: readonly string[];
  readonly flags: FlagValues;
  readonly output: Output;
  readonly context: CliContext;
  /** All commands of the program. */
  readonly commands: readonly Command[];
}

/** A wrong command line. */
export interface WrongLine extends Pick<Invocation, "output" | "context"> {
  /** The words beside the command's name. */
  readonly args: readonly string[];
  /** The error that it caused. */
  readonly error: unknown;
}

/** Values of the flags that were given. */
export interface FlagValues {
  /** Whether a switch was given. */
  has(name: string): boolean;
  /** The value of a flag, the last one if it was repeated. */
  get(name: string): string | undefined;
  /** All values of a flag. */
  all(name: string): readonly string[];
}

/** Returns the summary of a flag, after the subcommands that take it. */
export function summaryOf({ verbs, summary }: Flag): string {
  return verbs === undefined ? summary : `${verbs.join(", ")}: ${summary}`;
}

/**
 * Runs the program: parses the command line, runs the command, returns the exit code.
 *
 * @module
 */

import { asksForHelp, type ParsedLine, parseLine, splitLine } from "./parse/arguments.ts";
import type { Command } from "./command.ts";
import { UsageError } from "./failures.ts";
import { COMMANDS, FOREIGN_NAMES } from "./commands.ts";
import { EXIT, type ExitCode } from "./exit_code.ts";
import { describeCommand, describeProgram, helpWidthOf } from "./terminal/help.ts";
import { Output } from "./terminal/output.ts";
import { closestString } from "./parse/closest_string.ts";
import { type CliContext, OutputClosed } from "./context.ts";

/** Runs the program to its end and returns the exit code; never rejects. */
export async function run(context: CliContext): Promise<number> {
  // Before the line is parsed, because its errors are written as JSON, too.
  const output = new Output(context, { isJson: context.args.includes("--json") });
  try {
    return await dispatch(context, output);
  } catch (error) {
    if (error instanceof OutputClosed) return EXIT.ok;
    try {
      return await output.fail(error);
    } catch {
      return EXIT.failed;
    }
  }
}

async function dispatch(context: CliContext, output: Output): Promise<number> {
  const { name, rest } = splitLine(context.args);
  const width = helpWidthOf(context.stdout);
  if (name === undefined || name === "help") return await help(output, rest, { width });
  const command = commandNamed(name);
  if (asksForHelp(rest)) {
    await output.write(await describeCommand(command, width));
    return EXIT.ok;
  }
  output.command = name;
  const flags = await command.flags();
  let line: ParsedLine;
  try {
    line = parseLine(command, { args: rest, flags });
  } catch (error) {
    const code = command.onWrongLine?.({ args: rest, error, output, context }) ?? null;
    if (code === null) throw error;
    return await code;
  }
  return await command.run({ ...line, output, context, commands: COMMANDS });
}

/** Runs `raftkv`, `raftkv --help`, `raftkv help` and `raftkv help COMMAND`. */
async function help(
  output: Output,
  args: readonly string[],
  { width }: { readonly width: number },
): Promise<ExitCode> {
  const topic = args.find((arg) => !arg.startsWith("-"));
  const text = topic === undefined
    ? describeProgram(COMMANDS, width)
    : await describeCommand(commandNamed(topic), width);
  await output.write(text);
  return EXIT.ok;
}

function commandNamed(name: string): Command {
  const command = COMMANDS.find((each) => each.name === name);
  if (command !== undefined) return command;
  const near = FOREIGN_NAMES.get(name) ?? closestString(name, COMMANDS.map((each) => each.name));
  const question = near === undefined ? "" : `; did you mean ${near}?`;
  throw new UsageError(`Unknown command "${name}"${question}`);
}

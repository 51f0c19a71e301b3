/**
 * Runs the program: parses the command line, runs the command, returns the exit code.
 *
 * @module
 */

import {
  asksForHelp,
  checkArity,
  findCommand,
  type ParsedLine,
  parseLine,
  splitLine,
} from "./parse/arguments.ts";
import type { LeafCommand } from "./command.ts";
import { COMMANDS } from "./commands.ts";
import { EXIT } from "./exit_code.ts";
import { withSubject } from "./refusals.ts";
import { describeCommand, describeProgram, helpWidthOf } from "./terminal/help.ts";
import { Output } from "./terminal/output.ts";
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
  const line = splitLine(context.args);
  const isHelp = line.name === "help";
  const { name, rest } = isHelp ? splitLine(line.rest) : line;
  const width = helpWidthOf(context.stdout);
  if (name === undefined) {
    await output.write(describeProgram(width));
    return EXIT.ok;
  }
  output.command = COMMANDS.find((each) => each.name === name)?.name;
  const found = await findCommand(COMMANDS, { name, rest });
  output.command = found.path;
  if (isHelp || asksForHelp(rest)) {
    await output.write(await describeCommand(found, { width }));
    return EXIT.ok;
  }
  let parsed: ParsedLine, command: LeafCommand;
  try {
    parsed = await parseLine(found, rest);
    command = checkArity(found, parsed.positionals);
  } catch (error) {
    if (found.command.subcommands !== undefined) throw error;
    const code = found.command.onWrongLine?.({ args: rest, error, output, context }) ?? null;
    if (code === null) throw error;
    return await code;
  }
  if (command.ignoresArgument && parsed.positionals.length > 0) {
    await output.note(`${found.path} takes no argument; "${parsed.positionals[0]}" is ignored`);
  }
  const invocation = { ...parsed, output, context, commands: COMMANDS };
  try {
    return await command.run(invocation, ...parsed.positionals);
  } catch (error) {
    throw withSubject(error, { ...parsed, path: found.path });
  }
}

// Runs the program: parses the command line, runs the command, returns the exit code.

import { findMistakenVariable } from "@raftkv/core/api/variables";
import {
  asksForHelp,
  checkArity,
  findCommand,
  type ParsedLine,
  parseLine,
  splitOffCommandName,
  unquotedTimeWarning,
} from "./parse/arguments.ts";
import { refuseBucketsAsPaths } from "./parse/bucket_urls.ts";
import { splitAtDashes } from "./parse/dashes.ts";
import { ignoredHttpAddrFlagWarning } from "./parse/foreign_habits.ts";
import type { Invocation, LeafCommand } from "./command.ts";
import { COMMAND_NAMES, loadCommands } from "./commands.ts";
import { denoVersionWarningOrThrow } from "./deno_version.ts";
import { EXIT } from "./exit_code.ts";
import { UsageError } from "./failures.ts";
import { prefixGenericErrorWithCommand } from "./refusals.ts";
import { describeCommand, helpWidthOf, programHelpText } from "./terminal/help.ts";
import { Output } from "./terminal/output.ts";
import { FailureTolerantStreams } from "./terminal/streams.ts";
import { type CliContext, OutputClosed } from "./context.ts";

/** Runs the program to its end and returns the exit code; never rejects. */
export function run(context: CliContext): Promise<number> {
  return runLine(context, context.args);
}

async function runLine(given: CliContext, args: readonly string[]): Promise<number> {
  const streams = new FailureTolerantStreams(given);
  const { context } = streams;
  // Before the line is parsed, because its errors are written as JSON, too.
  const output = new Output(streams, { isJson: splitAtDashes(args).before.includes("--json") });
  try {
    if (args === context.args) await checkDenoVersionForCommand(context, output);
    const translated = await translateIfEtcdctl(args);
    return await (translated === null
      ? dispatch(args, { context, output })
      : runLine(given, translated));
  } catch (error) {
    if (error instanceof OutputClosed && streams.job === "print") return EXIT.ok;
    try {
      return await output.fail(error);
    } catch {
      return EXIT.failed;
    }
  }
}

/** Runs before a command is loaded, which may already fail on an old Deno. */
async function checkDenoVersionForCommand(
  { args, denoVersion }: CliContext,
  output: Output,
): Promise<void> {
  if (denoVersion === undefined) return;
  const name = args.find((arg) => !arg.startsWith("-"));
  const startsNodes = (name === "serve" || name === "cluster") && !asksForHelp(args);
  const warning = denoVersionWarningOrThrow(denoVersion, { startsNodes });
  // The supervisor has warned already.
  if (warning !== null && !args.includes("--supervised")) await output.note(warning);
}

/**
 * Returns the raftkv form of a command line that uses etcdctl's commands or flags; null for any
 * other line.
 *
 * @throws {UsageError} with advice, for an etcdctl command or flag that has no translation
 */
export async function translateIfEtcdctl(
  args: readonly string[],
): Promise<readonly string[] | null> {
  try {
    const { name, rest } = splitOffCommandName(args);
    if (name === undefined || name === "help") return null;
    await parseLine(await findCommand({ name, rest }), rest);
    return null;
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    return (await import("./parse/etcdctl.ts")).translateEtcdctlLine(args);
  }
}

async function dispatch(
  args: readonly string[],
  { context, output }: Pick<Invocation, "context" | "output">,
): Promise<number> {
  const line = splitOffCommandName(args);
  const isHelp = line.name === "help";
  const { name, rest } = isHelp ? splitOffCommandName(line.rest) : line;
  const width = helpWidthOf(context.stdout);
  if (name === undefined) {
    await output.write(await programHelpText(width));
    return EXIT.ok;
  }
  output.command = COMMAND_NAMES.find((each) => each === name);
  const found = await findCommand({ name, rest });
  output.command = found.path;
  if (isHelp || asksForHelp(rest)) {
    await output.write(await describeCommand(found, { width }));
    return EXIT.ok;
  }
  let parsed: ParsedLine, command: LeafCommand;
  try {
    parsed = await parseLine(found, rest);
    command = checkArity(found, parsed.positionals);
    await refuseBucketsAsPaths(command, parsed);
    refuseMistakenVariables(context);
  } catch (error) {
    if (found.command.subcommands !== undefined) throw error;
    const code = found.command.onWrongLine?.({ args: rest, error, output, context }) ?? null;
    if (code === null) throw error;
    return await code;
  }
  const warning = ignoredHttpAddrFlagWarning(rest) ?? await unquotedTimeWarning(command, rest);
  if (warning !== null) await output.note(warning);
  const invocation = { ...parsed, output, context, loadCommands };
  const { job = "change" } = command;
  output.streams.job = typeof job === "function" ? job(invocation) : job;
  try {
    return await command.run(invocation, ...parsed.positionals);
  } catch (error) {
    throw prefixGenericErrorWithCommand(error, { ...parsed, path: found.path });
  }
}

function refuseMistakenVariables(context: CliContext): void {
  const mistake = findMistakenVariable(context.envNames?.() ?? [], (name) => context.env(name));
  if (mistake !== null) throw new UsageError(`${mistake.variable}: ${mistake.reason}`);
}

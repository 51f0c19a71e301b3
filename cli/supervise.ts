// Runs a child program as transparently as the context allows, and forwards signals to it.

import type { CliContext } from "./context.ts";
import { listenForStop, waitForAnyAbort } from "./stop_signal.ts";

/**
 * The options for a supervised program: variables to add or withhold, and a hook that runs before a
 * signal is forwarded.
 */
export type RunChildOptions = Parameters<NonNullable<CliContext["superviseProgram"]>>[1];

/**
 * Runs a program until it ends, and returns its exit code. Requests to stop go to the program.
 *
 * @throws {CommandFailure} if it cannot be started
 */
export async function runChildUntilExit(
  context: CliContext,
  program: readonly string[],
  { defaults = {}, withheld = [], ...hooks }: Partial<RunChildOptions> = {},
): Promise<number> {
  if (context.superviseProgram !== undefined) {
    return await context.superviseProgram(program, { defaults, withheld, ...hooks });
  }
  const isSet = (name: string) => context.env(name) !== undefined;
  const env = Object.fromEntries([
    ...withheld.filter(isSet).map((name) => [name, ""]),
    ...Object.entries(defaults).filter(([name]) => withheld.includes(name) || !isSet(name)),
  ]);
  using stop = listenForStop(context);
  const prepared = new AbortController();
  waitForAnyAbort(stop.signal).then(() => hooks.beforeSignal?.("SIGTERM")).then(() =>
    prepared.abort()
  );
  return await context.runProgram(program, { env, signal: prepared.signal });
}

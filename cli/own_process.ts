// Facts about this process that only Linux tells, and only to a program with all permissions.

import { processStat, readProcFile } from "./process_table.ts";

/**
 * The numbers of the signals that a process may inherit as ignored, from `nohup` or from `&` in a
 * script. SIGINT is left out, because it always stops a command.
 */
export const IGNORABLE_SIGNAL_NUMBERS = { SIGHUP: 1, SIGQUIT: 3 } as const;

type IgnorableSignal = keyof typeof IGNORABLE_SIGNAL_NUMBERS;

/** Returns Deno's arguments before the script; none if they cannot be read. */
export function denoArguments(): readonly string[] {
  const [_deno, ...words] = readProcFile("self", "cmdline").split("\0").slice(0, -1);
  return words.slice(0, -Deno.args.length - 1);
}

let cachedIgnoredSignals: readonly IgnorableSignal[] | null | undefined;

/**
 * Returns the signals that the process has inherited as ignored; null if that cannot be read. The first
 * call must precede every signal listener.
 */
export function signalsIgnoredAtStart(): readonly IgnorableSignal[] | null {
  if (cachedIgnoredSignals === undefined) cachedIgnoredSignals = readIgnoredSignals();
  return cachedIgnoredSignals;
}

function readIgnoredSignals(): readonly IgnorableSignal[] | null {
  const [, lastDigit] = /^SigIgn:\s*[\da-f]*([\da-f])$/m.exec(readProcFile("self", "status")) ?? [];
  if (lastDigit === undefined) return null;
  const bitOf = (name: IgnorableSignal) => 1 << (IGNORABLE_SIGNAL_NUMBERS[name] - 1);
  const mask = parseInt(lastDigit, 16) | (isStdinWriteOnlyAsUnderNohup() ? bitOf("SIGHUP") : 0);
  return (["SIGHUP", "SIGQUIT"] as const).filter((name) => (mask & bitOf(name)) !== 0);
}

/**
 * Whether standard input is open only for writing, which is how GNU `nohup` replaces a terminal.
 * This detects `nohup` even behind npm's launcher, in which Node resets all ignored signals.
 */
function isStdinWriteOnlyAsUnderNohup(): boolean {
  return /^flags:\s*\d*1$/m.test(readProcFile("self", "fdinfo/0"));
}

/** Whether the process is known to have no controlling terminal. */
export function lacksControllingTerminal(): boolean {
  return processStat("self")?.hasTerminal === false;
}

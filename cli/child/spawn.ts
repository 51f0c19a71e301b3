// Starts a program so that it inherits the same streams and process group as if the user had
// started it directly. It also inherits an ignored SIGHUP or SIGQUIT.

import { CommandFailure, reasonOf } from "../failures.ts";
import { openLibc, SIG_IGN } from "../libc.ts";
import { IGNORABLE_SIGNAL_NUMBERS, signalsIgnoredAtStart } from "../own_process.ts";
import type { RunChildOptions } from "../supervise.ts";

/** More than the size of `struct sigaction` on any processor. */
const SIGACTION_STRUCT_BYTES = 256;

/**
 * Starts a program with the streams and the process group of this process.
 *
 * @throws {CommandFailure} if it cannot be started
 */
export function spawn(
  [name = "", ...args]: readonly string[],
  env: Readonly<Record<string, string>>,
): Deno.ChildProcess {
  try {
    using _ = reignoreSignalsUntilDisposed();
    return new Deno.Command(name, { args, env }).spawn();
  } catch (error) {
    throw new CommandFailure(`Cannot run ${name}: ${reasonOf(error)}`, { code: "program_failed" });
  }
}

/** Sends a signal to a program, unless it has ended. */
export function sendSignal(child: Deno.ChildProcess, signal: Deno.Signal): void {
  try {
    child.kill(signal);
  } catch {
    // It has ended already, for example by the same Ctrl-C.
  }
}

/**
 * Starts a program. It does not inherit the variables in `withheld`, and gets each variable of
 * `defaults` that it does not inherit.
 */
export function spawnWithAdjustedEnv(
  program: readonly string[],
  { defaults, withheld }: RunChildOptions,
): Deno.ChildProcess {
  return runWithVariablesUnset(withheld, () => {
    const added = Object.entries(defaults).filter(([name]) => !isVariableSet(name));
    return spawn(program, Object.fromEntries(added));
  });
}

function isVariableSet(name: string): boolean {
  if (Deno.permissions.querySync({ name: "env", variable: name }).state === "granted") {
    return Deno.env.has(name);
  }
  const message = `Cannot tell whether ${name} is set: Run Deno with --allow-env`;
  throw new CommandFailure(message, { code: "program_failed" });
}

/**
 * Runs `work` with the named environment variables unset. Passing the program a copy of all other
 * variables instead would need the permission to read them.
 */
function runWithVariablesUnset<T>(names: readonly string[], work: () => T): T {
  const saved = names.map((name) => [name, Deno.env.get(name)] as const);
  for (const name of names) Deno.env.delete(name);
  try {
    return work();
  } finally {
    for (const [name, value] of saved) if (value !== undefined) Deno.env.set(name, value);
  }
}

/**
 * Until the result is disposed, ignores SIGHUP and SIGQUIT if this process inherited them as
 * ignored, so that a new program inherits that too. It calls libc, because Deno cannot ignore a
 * signal once it has listened for it. Starting the program through a shell would also work, but the
 * shell would drop variables such as `a.b`, and hide that the program is missing.
 */
function reignoreSignalsUntilDisposed(): Disposable | null {
  const ignored = signalsIgnoredAtStart() ?? [];
  const libc = ignored.length === 0 ? null : openLibc();
  if (libc === null) return null;
  const { signal, sigaction } = libc.symbols;
  const undo = new DisposableStack();
  undo.defer(() => libc.close());
  for (const name of ignored) {
    const number = IGNORABLE_SIGNAL_NUMBERS[name];
    const action = new Uint8Array(SIGACTION_STRUCT_BYTES);
    sigaction(number, null, action);
    signal(number, SIG_IGN);
    undo.defer(() => sigaction(number, action, null));
  }
  return undo;
}

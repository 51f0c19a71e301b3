// The environment of the program in Deno.

import { spawnerOf } from "./commands/cluster/child.ts";
import { CommandFailure, reasonOf } from "./failures.ts";
import { type CliContext, OutputClosed, type Sink, type StopReason } from "./context.ts";
import { ignoresHangup, isDetached } from "./own_process.ts";
import type { Variables } from "./supervise.ts";

/**
 * Returns the environment of this process.
 *
 * @param script The URL of the running script, to start it again as a node.
 */
export function systemContext(script: string): CliContext {
  return {
    args: Deno.args,
    denoVersion: Deno.version.deno,
    // The runtime loads its streams at their first use.
    get stdin() {
      return Deno.stdin.readable;
    },
    isInteractive: Deno.stdin.isTerminal(),
    stdout: sinkOf(Deno.stdout, { isJournal: isJournal(1) }),
    stderr: sinkOf(Deno.stderr, { isJournal: isJournal(2) }),
    env: variable,
    openFile: async (path) => {
      const file = await Deno.open(path);
      return { stream: file.readable, sizeBytes: (await file.stat()).size };
    },
    onStop: stopperOf({ keepsRunning: ignoresHangup() ?? hasNoTerminalStream() }),
    runProgram,
    superviseProgram,
    giveUpPermissions,
    spawnNode: spawnerOf(script),
  };
}

/** Reads a variable; one that Deno may not read is undefined, unless the program needs it. */
function variable(name: string): string | undefined {
  const isNeeded = /^(?:RAFTKV_|NO_COLOR$)/.test(name);
  const query = { name: "env", variable: name } as const;
  return isNeeded || Deno.permissions.querySync(query).state === "granted"
    ? Deno.env.get(name)
    : undefined;
}

/** Whether a stream goes to systemd's journal: it is the socket in `JOURNAL_STREAM`. */
function isJournal(descriptor: number): boolean {
  const journal = variable("JOURNAL_STREAM");
  if (journal === undefined) return false;
  const stream = statOf(descriptor);
  return stream !== null && journal === `${stream.dev}:${stream.ino}`;
}

/** Returns null if the descriptor is closed. */
function statOf(descriptor: number) {
  try {
    // An import would slow down the start of every command.
    return globalThis.process.getBuiltinModule("node:fs").fstatSync(descriptor);
  } catch {
    return null;
  }
}

/**
 * Revokes permissions that a server does not need. It has them if it was started with `-A`, or as a
 * compiled binary. Deno cannot revoke a part of a permission: access to files stays, and a server
 * that measures its disk keeps all facts about the system. So do facts that are allowed by name.
 */
function giveUpPermissions({ measuresDisk = false } = {}): void {
  const { permissions } = Deno;
  for (const name of ["run", "ffi"] as const) permissions.revokeSync({ name });
  const sys = { name: "sys" } as const;
  if (!measuresDisk && permissions.querySync(sys).state === "granted") permissions.revokeSync(sys);
}

async function runProgram(
  program: readonly string[],
  { env, signal }: {
    readonly env: Readonly<Record<string, string>>;
    readonly signal: AbortSignal;
  },
): Promise<number> {
  const child = spawn(program, env);
  const stop = () => send(child, "SIGTERM");
  signal.addEventListener("abort", stop, { once: true });
  if (signal.aborted) stop();
  const { code } = await child.status;
  signal.removeEventListener("abort", stop);
  return code;
}

async function superviseProgram(
  program: readonly string[],
  { defaults, withheld }: Variables,
): Promise<number> {
  const env = Object.fromEntries(Object.entries(defaults).filter(([name]) => !isSet(name)));
  let child: Deno.ChildProcess | undefined;
  const listeners = STOP_SIGNALS.map(([signal]) => {
    // Windows gives Ctrl-C to every program of the console, and any signal that we send would kill.
    const listener = () => child && Deno.build.os !== "windows" && send(child, signal);
    Deno.addSignalListener(signal, listener);
    return () => Deno.removeSignalListener(signal, listener);
  });
  listeners.push(closeDebuggers());
  try {
    child = withoutVariables(withheld, () => spawn(program, env));
    return (await child.status).code;
  } finally {
    listeners.forEach((unlisten) => unlisten());
  }
}

function isSet(name: string): boolean {
  if (Deno.permissions.querySync({ name: "env", variable: name }).state === "granted") {
    return Deno.env.has(name);
  }
  const message = `Cannot tell whether ${name} is set: Run Deno with --allow-env`;
  throw new CommandFailure(message, { code: "program_failed" });
}

/** Unsets variables for a moment. A copy of all others would need the permission to read them. */
function withoutVariables<T>(names: readonly string[], work: () => T): T {
  const saved = names.map((name) => [name, Deno.env.get(name)] as const);
  for (const name of names) Deno.env.delete(name);
  try {
    return work();
  } finally {
    for (const [name, value] of saved) if (value !== undefined) Deno.env.set(name, value);
  }
}

function spawn(
  [name = "", ...args]: readonly string[],
  env: Readonly<Record<string, string>>,
): Deno.ChildProcess {
  try {
    return new Deno.Command(name, { args, env }).spawn();
  } catch (error) {
    throw new CommandFailure(`Cannot run ${name}: ${reasonOf(error)}`, { code: "program_failed" });
  }
}

function send(child: Deno.ChildProcess, signal: Deno.Signal): void {
  try {
    child.kill(signal);
  } catch {
    // It has ended already, for example by the same Ctrl-C.
  }
}

const COLUMNS_DEFAULT = 80;

function sinkOf(stream: typeof Deno.stdout, { isJournal }: { readonly isJournal: boolean }): Sink {
  const encoder = new TextEncoder();
  return {
    isTerminal: stream.isTerminal(),
    keepsTime: isJournal,
    takesPriorities: isJournal,
    get columns() {
      // Without a terminal the runtime throws, and the stack of that error makes V8 parse the bundle again.
      return stream.isTerminal() ? consoleColumns() : COLUMNS_DEFAULT;
    },
    write: async (text) => {
      const bytes = typeof text === "string" ? encoder.encode(text) : text;
      try {
        for (let written = 0; written < bytes.length;) {
          written += await stream.write(bytes.subarray(written));
        }
      } catch (error) {
        if (error instanceof Deno.errors.BrokenPipe) {
          throw new OutputClosed("The reader has exited");
        }
        throw error;
      }
    },
  };
}

function consoleColumns(): number {
  try {
    // A terminal whose size was never set reports 0.
    return Deno.consoleSize().columns || COLUMNS_DEFAULT;
  } catch {
    return COLUMNS_DEFAULT;
  }
}

/** Signals that ask a program to end. On Windows they are Ctrl-C and Ctrl-Break. */
const STOP_SIGNALS: readonly (readonly [Deno.Signal, StopReason])[] = Deno.build.os === "windows"
  ? [["SIGINT", "interrupt"], ["SIGBREAK", "interrupt"]]
  : [["SIGINT", "interrupt"], ["SIGTERM", "terminate"], ["SIGHUP", "hangup"]];

/**
 * Returns the listener for requests to stop.
 *
 * @param options `keepsRunning`: whether the program continues after the end of its terminal.
 */
function stopperOf({ keepsRunning }: { readonly keepsRunning: boolean }): CliContext["onStop"] {
  return (stop, { isServer = false } = {}) => {
    const outlivesHangup = keepsRunning || isServer && isDaemon();
    const listeners = STOP_SIGNALS.map(([signal, reason]) => {
      // Without a listener, even one that does nothing, the signal would end the process.
      const listener = () => reason === "hangup" && outlivesHangup || stop(reason);
      Deno.addSignalListener(signal, listener);
      return () => Deno.removeSignalListener(signal, listener);
    });
    listeners.push(closeDebuggers());
    return () => listeners.forEach((unlisten) => unlisten());
  };
}

/**
 * Closes the debugger that Deno opens at SIGUSR1, and returns a function that ends this. Operators send
 * that signal to make servers reopen their logs, and the debugger asks for no token.
 */
function closeDebuggers(): () => void {
  if (Deno.build.os === "windows") return () => {};
  const close = () => globalThis.process.getBuiltinModule("node:inspector").close();
  // Deno's own listener may run after this one, and on a busy machine much later.
  const listener = () => [0, 1_000].forEach((delayMs) => setTimeout(close, delayMs));
  Deno.addSignalListener("SIGUSR1", listener);
  return () => Deno.removeSignalListener("SIGUSR1", listener);
}

/**
 * Whether the program has a device such as /dev/null as its input, and does not use a terminal, as under
 * systemd or `nohup`. SIGHUP then does not stop a server. An ignored signal would not show `nohup`:
 * `deno task` clears it, and so does `deno run` after half a second.
 */
function isDaemon(): boolean {
  return (hasNoTerminalStream() || isDetached()) && statOf(0)?.isCharacterDevice() === true;
}

function hasNoTerminalStream(): boolean {
  return [Deno.stdin, Deno.stdout, Deno.stderr].every((stream) => !stream.isTerminal());
}

// The environment of the program in Deno.

import { variableNamesToCheck } from "@raftkv/core/api/variables";
import { Supervisor } from "./child/supervisor.ts";
import { createNodeSpawner } from "./commands/cluster/child.ts";
import { type CliContext, OutputClosed, type Sink, type StopReason } from "./context.ts";
import { openLibc, SIG_IGN } from "./libc.ts";
import { lacksControllingTerminal, signalsIgnoredAtStart } from "./own_process.ts";

/** The environment of a real process. */
interface SystemContext extends CliContext {
  /** Ends the process with the exit code of its command. */
  exit(code: number): Promise<never>;
}

/**
 * Returns the environment of this process.
 *
 * @param script The URL of the running script, to start it again as a node.
 */
export function systemContext(script: string): SystemContext {
  const ignoresHangup = signalsIgnoredAtStart()?.includes("SIGHUP");
  // Without a listener, Deno would end at this signal after its first half second.
  if (ignoresHangup) Deno.addSignalListener("SIGHUP", () => {});
  const supervisor = new Supervisor();
  return {
    args: Deno.args,
    denoVersion: Deno.version.deno,
    // The runtime loads its streams at their first use.
    get stdin() {
      return Deno.stdin.readable;
    },
    isInteractive: Deno.stdin.isTerminal(),
    stdout: createOutputSink(Deno.stdout, { isJournal: isSystemdJournalStream(1) }),
    stderr: createOutputSink(Deno.stderr, { isJournal: isSystemdJournalStream(2) }),
    env: readEnvIfPermitted,
    envNames: () => variableNamesToCheck(Deno),
    describeProcess() {
      const { state } = Deno.permissions.querySync({ name: "sys", kind: "hostname" });
      return `process ${Deno.pid}${state === "granted" ? ` on ${Deno.hostname()}` : ""}`;
    },
    openFile: async (path) => {
      const file = await Deno.open(path);
      return { stream: file.readable, sizeBytes: (await file.stat()).size };
    },
    onStop: createOnStop({ keepsRunning: ignoresHangup ?? hasNoTerminalStream() }),
    onQuit: (stop) => supervisor.onQuit(stop),
    runProgram: (program, options) => supervisor.run(program, options),
    superviseProgram: (program, options) =>
      supervisor.supervise(program, options).finally(closeDebuggerOnSigusr1()),
    exit: (code) => supervisor.exit(code),
    giveUpPermissions,
    spawnNode: createNodeSpawner(script),
  };
}

/**
 * Reads an environment variable. One that Deno has no permission to read counts as unset, except
 * for `RAFTKV_*` and `NO_COLOR`, which are always requested.
 */
function readEnvIfPermitted(name: string): string | undefined {
  const isNeeded = /^(?:RAFTKV_|NO_COLOR$)/.test(name);
  const query = { name: "env", variable: name } as const;
  return isNeeded || Deno.permissions.querySync(query).state === "granted"
    ? Deno.env.get(name)
    : undefined;
}

/** Whether a stream goes to systemd's journal: it is the socket in `JOURNAL_STREAM`. */
function isSystemdJournalStream(descriptor: number): boolean {
  const journal = readEnvIfPermitted("JOURNAL_STREAM");
  if (journal === undefined) return false;
  const stream = fstatOrNull(descriptor);
  return stream !== null && journal === `${stream.dev}:${stream.ino}`;
}

/** Returns null if the descriptor is closed. */
function fstatOrNull(descriptor: number) {
  try {
    // An import would slow down the start of every command.
    return globalThis.process.getBuiltinModule("node:fs").fstatSync(descriptor);
  } catch {
    return null;
  }
}

/**
 * Revokes permissions that a server does not need. It has them if it was started with `-A`, or as a
 * compiled binary. Deno cannot revoke part of a permission, so access to files stays, and a server
 * that measures its disk keeps all of `sys`. Kinds of `sys` that were granted by name stay too.
 */
function giveUpPermissions({ measuresDisk = false } = {}): void {
  const { permissions } = Deno;
  for (const name of ["run", "ffi"] as const) permissions.revokeSync({ name });
  const sys = { name: "sys" } as const;
  if (!measuresDisk && permissions.querySync(sys).state === "granted") permissions.revokeSync(sys);
}

const COLUMNS_DEFAULT = 80;

function createOutputSink(
  stream: typeof Deno.stdout,
  { isJournal }: { readonly isJournal: boolean },
): Sink {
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
 * Returns the implementation of `CliContext.onStop` for this process.
 *
 * @param options `keepsRunning`: whether SIGHUP is no request to stop, because the process has
 * inherited it as ignored or, where that cannot be read, has no terminal as a standard stream.
 */
function createOnStop({ keepsRunning }: { readonly keepsRunning: boolean }): CliContext["onStop"] {
  return (stop, { isServer = false } = {}) => {
    const outlivesHangup = keepsRunning || isServer && isDaemon();
    const listeners = STOP_SIGNALS.map(([signal, reason]) => {
      // Without a listener, even one that does nothing, the signal would end the process.
      const listener = () => reason === "hangup" && outlivesHangup || stop(reason);
      Deno.addSignalListener(signal, listener);
      return () => Deno.removeSignalListener(signal, listener);
    });
    listeners.push(closeDebuggerOnSigusr1());
    if (isServer) ignoreSigusr1IfPermitted();
    return () => listeners.forEach((unlisten) => unlisten());
  };
}

/**
 * Closes the debugger each time that Deno opens it at SIGUSR1, until the returned function is
 * called. Operators send that signal to make servers reopen their logs, and the debugger asks for
 * no token.
 */
function closeDebuggerOnSigusr1(): () => void {
  if (Deno.build.os === "windows") return () => {};
  const close = () => globalThis.process.getBuiltinModule("node:inspector").close();
  // Deno's own listener may run after this one, and on a busy machine much later.
  const listener = () => [0, 1_000].forEach((delayMs) => setTimeout(close, delayMs));
  Deno.addSignalListener("SIGUSR1", listener);
  return () => Deno.removeSignalListener("SIGUSR1", listener);
}

/** The number of SIGUSR1 on Linux, for x86 and ARM. */
const SIGUSR1 = 10;

/**
 * Ignores SIGUSR1 for the rest of the process, so that Deno never opens its debugger. The signal must
 * already have a listener: Deno installs its handler with the first one, and would undo this call.
 */
function ignoreSigusr1IfPermitted(): void {
  if (Deno.build.os !== "linux") return;
  // Without this query, Deno might prompt for the permission.
  if (Deno.permissions.querySync({ name: "ffi" }).state !== "granted") return;
  const libc = openLibc();
  libc?.symbols.signal(SIGUSR1, SIG_IGN);
  libc?.close();
}

/**
 * Whether the program has a device such as /dev/null as its input, and does not use a terminal, as
 * under systemd or `nohup`. SIGHUP then does not stop a server. Checking for an ignored SIGHUP
 * would not detect `nohup`: `deno task` clears it, and so does `deno run` after half a second.
 */
function isDaemon(): boolean {
  return (hasNoTerminalStream() || lacksControllingTerminal()) &&
    fstatOrNull(0)?.isCharacterDevice() === true;
}

function hasNoTerminalStream(): boolean {
  return [Deno.stdin, Deno.stdout, Deno.stderr].every((stream) => !stream.isTerminal());
}

// The environment of the program in Deno.

import { spawnerOf } from "./commands/cluster/child.ts";
import { CommandFailure, reasonOf } from "./failures.ts";
import { type CliContext, OutputClosed, type Sink, type StopReason } from "./context.ts";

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
    onStop: stopperOf({ keepsRunning: isHangupIgnored() }),
    runProgram,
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
  [name = "", ...args]: readonly string[],
  { env, signal }: {
    readonly env: Readonly<Record<string, string>>;
    readonly signal: AbortSignal;
  },
): Promise<number> {
  let child: Deno.ChildProcess;
  try {
    child = new Deno.Command(name, { args, env }).spawn();
  } catch (error) {
    throw new CommandFailure(`Cannot run ${name}: ${reasonOf(error)}`, { code: "program_failed" });
  }
  const stop = () => {
    try {
      child.kill("SIGTERM");
    } catch {
      // It has ended already, for example by the same Ctrl-C.
    }
  };
  signal.addEventListener("abort", stop, { once: true });
  if (signal.aborted) stop();
  const { code } = await child.status;
  signal.removeEventListener("abort", stop);
  return code;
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
    const ignoresHangup = keepsRunning || isServer && isDaemon();
    const listeners = STOP_SIGNALS.map(([signal, reason]) => {
      // Without a listener, even one that does nothing, the signal would end the process.
      const listener = () => reason === "hangup" && ignoresHangup || stop(reason);
      Deno.addSignalListener(signal, listener);
      return () => Deno.removeSignalListener(signal, listener);
    });
    return () => listeners.forEach((unlisten) => unlisten());
  };
}

/**
 * Whether the program was started to outlive its terminal, as with `nohup`. On Linux a program with
 * all permissions can read whether it ignores SIGHUP. Otherwise it assumes so if no stream is a
 * terminal.
 */
function isHangupIgnored(): boolean {
  const [, ignored] = /^SigIgn:\s*([\da-f]+)$/m.exec(processFile("status")) ?? [];
  return ignored === undefined
    ? [Deno.stdin, Deno.stdout, Deno.stderr].every((stream) => !stream.isTerminal())
    : (BigInt(`0x${ignored}`) & 1n) === 1n;
}

/**
 * Whether the program has no controlling terminal, and a device such as /dev/null as its input. There is
 * then nothing to hang up, and SIGHUP means "reload". A node rereads its credentials every second anyway.
 */
function isDaemon(): boolean {
  const stat = processFile("stat");
  // The name of the program, in parentheses, may contain spaces.
  const [_state, _parent, _group, _session, terminal] = stat.slice(stat.lastIndexOf(")") + 2).split(
    " ",
  );
  return terminal === "0" && statOf(0)?.isCharacterDevice() === true;
}

/** Returns a file of `/proc/self`; empty if it does not exist or may not be read. */
function processFile(name: string): string {
  const hasAll = PERMISSIONS.every((name) =>
    Deno.permissions.querySync({ name }).state === "granted"
  );
  try {
    return hasAll ? Deno.readTextFileSync(`/proc/self/${name}`) : "";
  } catch {
    return "";
  }
}

const PERMISSIONS = ["read", "write", "net", "env", "run", "sys", "ffi"] as const;

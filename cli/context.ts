// The environment of the program as an interface, which tests replace.

import type { SpawnNode } from "./commands/cluster/child.ts";

/** An output stream of the command line, such as standard output. */
export interface Sink {
  /** Whether the stream is a terminal. */
  readonly isTerminal: boolean;
  /** The width of the terminal in characters. */
  readonly columns: number;
  /**
   * Whether the receiver adds a time to each line, as systemd's journal does; false if not given.
   */
  readonly keepsTime?: boolean;
  /**
   * Whether the receiver reads a prefix such as `<4>` as the priority of a line, as systemd's journal
   * does; false if not given.
   */
  readonly takesPriorities?: boolean;
  /**
   * Writes the whole text or all the bytes.
   *
   * @throws {OutputClosed} if the reader has exited, as after `| head`
   */
  write(text: string | Uint8Array): Promise<void>;
}

/**
 * Thrown by a write if the reader of the output has exited, as after `| head`. A command that only
 * prints then ends. Other commands continue, unless the output must arrive, as a backup must.
 */
export class OutputClosed extends Error {
  /** Always `OutputClosed`. */
  override readonly name = "OutputClosed";
}

/** A file opened for reading. */
export interface InputFile {
  /** The size of the file when it was opened. */
  readonly sizeBytes: number;
  /** The content of the file. */
  readonly stream: ReadableStream<Uint8Array>;
}

/**
 * The process environment of the command line: its arguments, standard streams, variables, input
 * files, signals and child processes. The network and much of the access to files do not go through
 * it.
 */
export interface CliContext {
  /** The command line without the name of the program. */
  readonly args: readonly string[];
  /** Standard input. */
  readonly stdin: ReadableStream<Uint8Array>;
  /** Whether standard input is a terminal. */
  readonly isInteractive: boolean;
  /** Standard output: receives results. */
  readonly stdout: Sink;
  /** Standard error: receives errors and progress. */
  readonly stderr: Sink;
  /** The folder of the project, if `deno task` runs the program for a user in another folder. */
  readonly projectDirectory?: string;
  /** Returns an environment variable. */
  env(name: string): string | undefined;
  /**
   * Returns the names of the environment variables to check for mistakes. They need not be set, and
   * only those that begin with `RAFTKV_` count.
   */
  envNames?(): readonly string[];
  /**
   * Opens a file for reading.
   *
   * @throws {Error} if it does not exist or is not readable
   */
  openFile(path: string): Promise<InputFile>;
  /**
   * Calls `stop` whenever the process is asked to stop, and returns a function that removes the
   * listener. While it listens, the debugger that Deno opens at SIGUSR1 is closed again.
   *
   * @param options `isServer`: whether the program is a server. As a daemon, a server outlives SIGHUP.
   *   On Linux with the permission for FFI, a server ignores SIGUSR1 from then on.
   */
  onStop(stop: (reason: StopReason) => void, options?: { readonly isServer?: boolean }): () => void;
  /**
   * Runs a program with the same standard streams until it ends; asks it to stop when the signal is
   * aborted.
   *
   * @param program Its name and arguments.
   * @param options `lost` is given if the program runs under a lock, and is aborted along with
   * `signal` when the lock is lost. Such a program also gets those signals of this process that are
   * not requests to stop. If it is stopped or fails, the call also stops those of its descendants
   * that it can find, and waits for them. `onLongWait` is called once with the names of the
   * processes that are slow to stop.
   * @returns Its exit code.
   * @throws {CommandFailure} if it cannot be started
   */
  runProgram(
    program: readonly string[],
    options: {
      readonly env: Readonly<Record<string, string>>;
      readonly signal: AbortSignal;
      readonly lost?: AbortSignal;
      readonly onLongWait?: (processes: readonly string[]) => void;
    },
  ): Promise<number>;
  /**
   * Calls `stop` at a SIGQUIT that arrives before a child program has started, so that the command
   * can release its lock or key first. The process then exits with the code for that signal.
   */
  onQuit?(stop: () => void): void;
  /**
   * Runs a program with the same standard streams until it ends, and forwards the signals of this
   * process to it. If a context lacks this method, `runProgram` is used instead: every request to
   * stop then aborts its `signal`, and the withheld variables are set to empty strings.
   *
   * @param program Its name and arguments.
   * @param options The program does not inherit the variables in `withheld`, and gets each one of
   * `defaults` that it does not inherit. `beforeSignal` is awaited before a signal such as `SIGTERM` is
   * forwarded.
   * @returns Its exit code; 128 plus the number of a signal that ended it.
   * @throws {CommandFailure} if it cannot be started
   */
  superviseProgram?(
    program: readonly string[],
    options: {
      readonly defaults: Readonly<Record<string, string>>;
      readonly withheld: readonly string[];
      readonly beforeSignal?: (signal: string) => Promise<void>;
    },
  ): Promise<number>;
  /**
   * Revokes permissions that a server never needs, if this process runs nothing else.
   *
   * @param needs `measuresDisk`: whether it asks for the free space of its disk.
   */
  giveUpPermissions?(needs?: { readonly measuresDisk?: boolean }): void;
  /** Returns the host, if the program may know it, and the id of this process. */
  describeProcess(): string;
  /** Starts this program in a new process, as a node. */
  readonly spawnNode: SpawnNode;
  /** The release of Deno that runs the program; it is not checked if not given. */
  readonly denoVersion?: string;
}

/** Why the process is asked to stop: Ctrl-C, SIGTERM, or SIGHUP because its terminal has closed. */
export type StopReason = "interrupt" | "terminate" | "hangup";

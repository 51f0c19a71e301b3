// The environment of the program as an interface, which tests replace.

import type { SpawnNode } from "./commands/cluster/child.ts";

/** A stream that takes text for people or bytes for programs. */
export interface Sink {
  /** Whether it is a terminal. */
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
   * Writes all of it.
   *
   * @throws {OutputClosed} if the reader has exited, as after `| head`
   */
  write(text: string | Uint8Array): Promise<void>;
}

/** The end of the output's reader; a command that only prints then ends, and others continue. */
export class OutputClosed extends Error {
  /** Always `OutputClosed`. */
  override readonly name = "OutputClosed";
}

/** A file opened for reading. */
export interface InputFile {
  /** Its size when it was opened. */
  readonly sizeBytes: number;
  /** Its content. */
  readonly stream: ReadableStream<Uint8Array>;
}

/** Everything that a command uses beside the network. */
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
   * Opens a file for reading.
   *
   * @throws {Error} if it does not exist or is not readable
   */
  openFile(path: string): Promise<InputFile>;
  /**
   * Calls `stop` whenever the program is asked to stop; returns a function that ends the listening.
   * Until then, the program keeps no debugger open after SIGUSR1.
   *
   * @param options `isServer`: whether the program is a server. As a daemon, a server outlives SIGHUP.
   */
  onStop(stop: (reason: StopReason) => void, options?: { readonly isServer?: boolean }): () => void;
  /**
   * Runs a program with the same standard streams until it ends; asks it to stop when the signal is
   * aborted.
   *
   * @param program Its name and arguments.
   * @param options `lost`: given if the program runs under a lock, and aborted when that is lost, along
   * with `signal`. Such a program also gets the signals of this process that are no request to stop.
   * If it is stopped, the call also stops its descendants, and waits for them. `onLongWait`: called once
   * with the names of the processes that are slow to stop.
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
   * Calls back at a SIGQUIT that no program takes, so that the command can give up its lock or key first.
   * The process then exits with the code of that signal.
   */
  onQuit?(stop: () => void): void;
  /**
   * Runs a program with the same standard streams until it ends, and passes the signals of this
   * process on to it. Without this method, `runProgram` runs it: every request to stop aborts its
   * signal, and withheld variables are empty.
   *
   * @param program Its name and arguments.
   * @param options `defaults`: it gets those variables that are not set. `withheld`: it does not inherit
   * these. `beforeSignal`: awaited before a signal, such as `SIGTERM`, is passed on.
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
  /** Starts this program in a new process, as a node. */
  readonly spawnNode: SpawnNode;
  /** The release of Deno that runs the program; it is not checked if not given. */
  readonly denoVersion?: string;
}

/** The request to stop: Ctrl-C, SIGTERM, or the end of the terminal. */
export type StopReason = "interrupt" | "terminate" | "hangup";

/**
 * Reads all of a file, or of standard input if the path is `-`.
 *
 * @throws {Error} if it does not exist or is not readable
 */
export async function readInput(
  context: Pick<CliContext, "stdin" | "openFile">,
  path: string,
): Promise<Uint8Array<ArrayBuffer>> {
  const stream = path === "-" ? context.stdin : (await context.openFile(path)).stream;
  return await new Response(stream).bytes();
}

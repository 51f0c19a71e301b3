// Decides what a failed write to standard output or standard error means for a command.

import { type CliContext, OutputClosed, type Sink } from "../context.ts";

/**
 * The purpose of a command, which decides what happens if its output cannot be written.
 *
 * - `change`: The command continues if the reader exits. If its result cannot be written for another
 *   reason, such as a full disk, the exit code is 3, because 1 would claim that nothing has changed.
 * - `check`: The command changes nothing. It continues if the reader exits, because its exit code is
 *   the result.
 * - `print`: The command is useless without a reader, so it ends at once with 0 if the reader exits.
 */
export type CommandPurpose = "change" | "check" | "print";

/**
 * Wraps standard output and standard error, so that a failed write is thrown or ignored according
 * to the command's `CommandPurpose`.
 */
export class FailureTolerantStreams {
  /**
   * The kind of the running command. It is `print` until a command runs, because only help is
   * printed before that.
   */
  job: CommandPurpose = "print";
  /** Whether output was dropped because the reader of standard output has exited. */
  hasLostReader = false;
  /**
   * The context to pass to the command. Its streams ignore the write errors that the command can
   * survive.
   */
  readonly context: CliContext;
  /**
   * The original streams, which throw on every failed write. They are for output that must arrive:
   * a backup, a secret or a prompt.
   */
  readonly strict: Pick<CliContext, "stdout" | "stderr">;

  constructor(context: CliContext) {
    this.strict = context;
    this.context = withSinks(context, {
      stdout: withFailureHandler(context.stdout, (error) => {
        if (this.job === "print" || !(error instanceof OutputClosed)) throw error;
        this.hasLostReader = true;
      }),
      // There is no place left to report this failure, and the exit code still tells the outcome.
      stderr: withFailureHandler(context.stderr, () => {}),
    });
  }
}

/**
 * Wraps a sink so that write errors go to `onFailure`. It still tries later writes, because a named
 * pipe may get a new reader.
 */
function withFailureHandler(sink: Sink, onFailure: (error: unknown) => void): Sink {
  return {
    isTerminal: sink.isTerminal,
    keepsTime: sink.keepsTime ?? false,
    takesPriorities: sink.takesPriorities ?? false,
    get columns() {
      return sink.columns;
    },
    async write(text) {
      try {
        await sink.write(text);
      } catch (error) {
        onFailure(error);
      }
    },
  } satisfies Required<Sink>;
}

/**
 * Copies a context with other output streams. An object spread would lose the methods of a class,
 * and would open standard input for every command.
 */
function withSinks(context: CliContext, sinks: FailureTolerantStreams["strict"]): CliContext {
  const { args, isInteractive, projectDirectory, denoVersion } = context;
  const superviseProgram = context.superviseProgram?.bind(context);
  return {
    ...sinks,
    args,
    isInteractive,
    ...projectDirectory === undefined ? {} : { projectDirectory },
    ...denoVersion === undefined ? {} : { denoVersion },
    ...superviseProgram === undefined ? {} : { superviseProgram },
    get stdin() {
      return context.stdin;
    },
    env: (name) => context.env(name),
    envNames: () => context.envNames?.() ?? [],
    describeProcess: () => context.describeProcess(),
    openFile: (path) => context.openFile(path),
    onStop: (...given) => context.onStop(...given),
    onQuit: (...given) => context.onQuit?.(...given),
    runProgram: (...given) => context.runProgram(...given),
    giveUpPermissions: (...given) => context.giveUpPermissions?.(...given),
    spawnNode: (...given) => context.spawnNode(...given),
  };
}

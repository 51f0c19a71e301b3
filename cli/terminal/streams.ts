// Decides what a failed write to standard output or standard error means for a command.

import { type CliContext, OutputClosed, type Sink } from "../context.ts";

/**
 * The purpose of a command, which decides what happens if its output cannot be written.
 *
 * - `change`: It runs to its end without a reader. If its result fails otherwise, as on a full disk,
 *   the exit code is 3, because 1 would deny the change.
 * - `check`: It changes nothing, and runs to its end without a reader: its exit code is a verdict.
 * - `print`: It is of no use without a reader, and then ends at once with 0.
 */
export type Job = "change" | "check" | "print";

/** The standard streams of one command line. */
export class Streams {
  /** The job of the command that runs. Until one does, there is only help to print. */
  job: Job = "print";
  /** Whether text for standard output was dropped. */
  hasLostReader = false;
  /** The context for the command. Its sinks drop the text that the job can do without. */
  readonly context: CliContext;
  /** The sinks that report every failure, for what must arrive: a backup, a secret, a question. */
  readonly strict: Pick<CliContext, "stdout" | "stderr">;

  constructor(context: CliContext) {
    this.strict = context;
    this.context = withSinks(context, {
      stdout: catching(context.stdout, (error) => {
        if (this.job === "print" || !(error instanceof OutputClosed)) throw error;
        this.hasLostReader = true;
      }),
      // There is no place left to report this failure, and the exit code still tells the outcome.
      stderr: catching(context.stderr, () => {}),
    });
  }
}

/** Tries every write, even after a failure: a named pipe may get a new reader. */
function catching(sink: Sink, onFailure: (error: unknown) => void): Sink {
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

/** A spread would lose the methods of a class, and open standard input for every command. */
function withSinks(context: CliContext, sinks: Streams["strict"]): CliContext {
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
    openFile: (path) => context.openFile(path),
    onStop: (...given) => context.onStop(...given),
    onQuit: (...given) => context.onQuit?.(...given),
    runProgram: (...given) => context.runProgram(...given),
    giveUpPermissions: (...given) => context.giveUpPermissions?.(...given),
    spawnNode: (...given) => context.spawnNode(...given),
  };
}

// Runs a change that takes several transactions, shows its progress, and stops it at Ctrl-C.

import type { BulkOptions } from "@raftkv/client";
import type { Invocation } from "../command.ts";
import { EXIT } from "../exit_code.ts";
import { CommandFailure, reasonWithoutFullStop } from "../failures.ts";
import { countWithNoun } from "../parse/units.ts";
import { listenForStop } from "../stop_signal.ts";
import { withProgress } from "../terminal/progress.ts";

/** The means by which a command interrupts a bulk change, and follows its progress. */
export type BulkControls = Required<Pick<BulkOptions, "signal" | "onProgress">>;

/** A change of many keys. */
interface InterruptibleBulkChange<T> {
  /** The noun for messages, such as `rollback`. */
  readonly name: string;
  /** The number of keys to change. */
  readonly total: number;
  /** Tells the user how to continue after a stop. */
  readonly advice: string;
  /** Writes the keys, and calls `onProgress` with the total number that are done so far. */
  readonly work: (options: BulkControls) => Promise<T>;
}

/**
 * Runs `work` with a progress bar until it finishes or the user stops it, and returns its result.
 *
 * @throws {CommandFailure} if it stops early; its message counts the keys that are done
 */
export async function runInterruptible<T>(
  { context, output }: Invocation,
  { name, total, advice, work }: InterruptibleBulkChange<T>,
): Promise<T> {
  using stop = listenForStop(context);
  let done = 0;
  try {
    return await output.track(withProgress(
      context.stderr,
      { total },
      (show) => work({ signal: stop.signal, onProgress: (keys) => show(done = keys) }),
    ));
  } catch (error) {
    // A `CommandFailure` from `work` already says how to continue, so it gets no `advice`.
    const reason = error instanceof CommandFailure
      ? error.message
      : `${reasonWithoutFullStop(error)}; ${advice}`;
    const message = `The ${name} stopped after ${done} of ${
      countWithNoun(total, "key")
    }: ${reason}`;
    throw new CommandFailure(message, { code: "incomplete", exitCode: EXIT.unknown });
  }
}

// Runs a change that takes several transactions: with progress, and until Ctrl-C.

import type { BulkOptions } from "@raftkv/client";
import type { Invocation } from "../command.ts";
import { EXIT } from "../exit_code.ts";
import { clauseOf, CommandFailure } from "../failures.ts";
import { counted } from "../parse/units.ts";
import { stopSignal } from "../stop_signal.ts";
import { withProgress } from "../terminal/progress.ts";

/** A change of many keys. */
export interface LongChange<T> {
  /** The noun for messages, such as `rollback`. */
  readonly name: string;
  /** The number of its keys. */
  readonly total: number;
  /** Tells the user how to continue after a stop. */
  readonly advice: string;
  /** Writes the keys, and reports how many are done in all. */
  readonly work: (options: Required<BulkOptions>) => Promise<T>;
}

/**
 * Returns the result of the work.
 *
 * @throws {CommandFailure} if it stops early; its message counts the keys that are done
 */
export async function runInterruptible<T>(
  { context, output }: Invocation,
  { name, total, advice, work }: LongChange<T>,
): Promise<T> {
  using stop = stopSignal(context);
  let done = 0;
  try {
    return await output.track(withProgress(
      context.stderr,
      { total },
      (show) => work({ signal: stop.signal, onProgress: (keys) => show(done = keys) }),
    ));
  } catch (error) {
    // The work may know better than the advice how to continue.
    const reason = error instanceof CommandFailure
      ? error.message
      : `${clauseOf(error)}; ${advice}`;
    const message = `The ${name} stopped after ${done} of ${counted(total, "key")}: ${reason}`;
    throw new CommandFailure(message, { code: "incomplete", exitCode: EXIT.unknown });
  }
}

// Ends a tool with a usage error: one line that names the help, and exit code 2.

/** Ends the tool of this task. */
export function usageError(task: string, reason: string): never {
  console.error(`${reason}\nTry: deno task ${task} --help`);
  Deno.exit(2);
}

/** Reads a tool's flags; a `RangeError` in that ends the tool. */
export function readFlags<T>(task: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    return usageError(task, error.message);
  }
}

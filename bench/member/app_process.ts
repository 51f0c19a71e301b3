// An app that a benchmark controls with a line of JSON for each run.

import { Program } from "../../tests/support/harness/program.ts";

const V8_FLAGS = "--v8-flags=--max-semi-space-size=8,--heap-growing-percent=50";

/**
 * Starts an app, and returns the function that gives it a run and resolves to its result.
 *
 * @param args The arguments of `deno run`.
 */
export function startApp<Run, Measured>(
  args: readonly string[],
  { cwd, stack }: { readonly cwd: string; readonly stack: AsyncDisposableStack },
): (run: Run) => Promise<Measured> {
  let onResult = (_: Measured) => {};
  const program = stack.use(
    new Program(Deno.execPath(), ["run", "-qA", V8_FLAGS, ...args], {
      cwd,
      // A member may also print its events.
      onLine: (line) => line.startsWith("{") && onResult(JSON.parse(line)),
    }),
  );
  return (run) =>
    new Promise((resolve, reject) => {
      onResult = resolve;
      program.ended.then(() => reject(new Error(`An app has ended: ${program.stderr}`)));
      // If the process has ended, its own output has the cause.
      program.write(`${JSON.stringify(run)}\n`).catch(() => {});
    });
}

// Ctrl-C as an `AbortSignal`.

import type { CliContext } from "./context.ts";

/** A signal that is aborted when the program is asked to stop; disposing it ends the listening. */
interface StopSignal extends Disposable {
  readonly signal: AbortSignal;
}

/**
 * Listens for requests to stop the program. With `holdsKey`, for a command that must release a lock
 * or delete a key before it exits, SIGQUIT counts as such a request too, until a child program has
 * started.
 */
export function listenForStop(context: CliContext, { holdsKey = false } = {}): StopSignal {
  const controller = new AbortController();
  const stop = () =>
    controller.abort(new DOMException("The program was asked to stop", "AbortError"));
  const unlisten = context.onStop(stop);
  if (holdsKey) context.onQuit?.(stop);
  return { signal: controller.signal, [Symbol.dispose]: unlisten };
}

/** Resolves when any of the signals is aborted. */
export function waitForAnyAbort(...signals: readonly AbortSignal[]): Promise<void> {
  return new Promise((resolve) => {
    const any = AbortSignal.any([...signals]);
    if (any.aborted) resolve();
    any.addEventListener("abort", () => resolve(), { once: true });
  });
}

/** Calls back once the signal is aborted, unless the result is disposed before. */
export function onAbort(signal: AbortSignal, react: () => void): Disposable {
  signal.addEventListener("abort", react);
  if (signal.aborted) react();
  return { [Symbol.dispose]: () => signal.removeEventListener("abort", react) };
}

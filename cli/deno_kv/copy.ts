// Copies entries in batches, and shows the progress.

import { KvError } from "@raftkv/client";
import { batchesOfStream, type BatchLimits } from "@raftkv/client/bulk";
import { setImmediate } from "node:timers/promises";
import type { Sink } from "../context.ts";
import { ProgressBar } from "../terminal/progress.ts";
import type { Entry, Source, Target } from "./entry.ts";
import { CommandFailure, reasonWithoutFullStop } from "../failures.ts";

/** The limits of a write that every server of KV Connect accepts. */
const WRITE_BATCH_LIMITS: BatchLimits<Entry> = {
  itemsMax: 500,
  sizeMax: 80_000,
  sizeOf: ({ key, value }) => key.length + value.length,
};

/** The options of {@linkcode copy}. */
interface CopyOptions {
  readonly target: Target;
  /** Receives the progress. */
  readonly stderr: Sink;
  /** Ends the copy after the current batch. */
  readonly signal: AbortSignal;
}

/** Copies all entries in order, and returns their number. */
export async function copy(
  source: Source,
  { target, stderr, signal }: CopyOptions,
): Promise<number> {
  const bar = new ProgressBar(stderr);
  const startedMs = performance.now();
  let count = 0;
  try {
    for await (const batch of batchesOfStream(source.entries(), WRITE_BATCH_LIMITS)) {
      // Reading a file never yields to the event loop, so yield here to let Ctrl-C be handled.
      await setImmediate();
      signal.throwIfAborted();
      await target.store(batch);
      count += batch.length;
      bar.paint({
        count,
        bytes: count,
        bytesTotal: source.size,
        elapsedMs: performance.now() - startedMs,
      });
    }
    return count;
  } finally {
    await bar.clear();
  }
}

/**
 * Returns an error with the same code and outcome, and with `state` appended to its message.
 * `state` says how far the import or export got. An abort gets the code `interrupted`.
 */
export function errorWithCopyProgress(error: unknown, state: string): Error {
  if (error instanceof DOMException && error.name === "AbortError") {
    return new CommandFailure(`Stopped; ${state}`, { code: "interrupted" });
  }
  const message = `${reasonWithoutFullStop(error)}; ${state}`;
  if (error instanceof KvError) return new KvError(message, error);
  return error instanceof CommandFailure ? new CommandFailure(message, error) : new Error(message);
}

// Shows the progress of a long command in one line of a terminal.

import type { Sink } from "../context.ts";

/** The progress of a command. */
interface Progress {
  readonly count: number;
  /** What `count` counts, in the plural; `keys` if not given. */
  readonly unit?: string;
  /** The position of the bar, in the unit of `bytesTotal`. Some commands count keys, not bytes. */
  readonly bytes: number;
  /**
   * The value of `bytes` at which the work is complete; undefined if it is not known, as for a
   * backup that is being received.
   */
  readonly bytesTotal: number | undefined;
  readonly elapsedMs: number;
}

/** The size of the unit in which backups report their progress. */
export const BYTES_PER_MB = 1_000_000;

const BAR_WIDTH = 24;
const REPAINT_MS = 100;

/** Returns the progress line with bar, count and rate, cut to fewer than `columns` characters. */
export function progressLine(progress: Progress, columns: number): string {
  const { count, unit = "keys", elapsedMs } = progress;
  const perSecond = elapsedMs > 0 ? Math.round(count / (elapsedMs / 1_000)) : 0;
  const noun = count === 1 ? unit.replace(/s$/, "") : unit;
  const numbers = `${count.toLocaleString("en-US")} ${noun}, ${
    perSecond.toLocaleString("en-US")
  }/s`;
  return `${formatBarAndPercent(progress)}${numbers}`.slice(0, Math.max(0, columns - 1));
}

function formatBarAndPercent({ bytes, bytesTotal }: Progress): string {
  if (bytesTotal === undefined || bytesTotal === 0) return "";
  const share = Math.min(1, bytes / bytesTotal);
  const filled = Math.round(share * BAR_WIDTH);
  const percent = `${Math.floor(share * 100)}`.padStart(3);
  return `[${"#".repeat(filled)}${"-".repeat(BAR_WIDTH - filled)}] ${percent}%  `;
}

/**
 * Writes progress to a terminal, each time over the last line. Does nothing if it is not a
 * terminal.
 */
export class ProgressBar {
  readonly #sink: Sink;
  #paintedMs = -Infinity;
  #painting: Promise<void> = Promise.resolve();

  constructor(sink: Sink) {
    this.#sink = sink;
  }

  /** Redraws the progress line, at most every 100 ms. It does not wait for the write. */
  paint(progress: Progress): void {
    if (!this.#sink.isTerminal || progress.elapsedMs - this.#paintedMs < REPAINT_MS) return;
    this.#paintedMs = progress.elapsedMs;
    this.#write(progressLine(progress, this.#sink.columns));
  }

  /** Removes the line. */
  async clear(): Promise<void> {
    if (this.#paintedMs >= 0) this.#write("");
    await this.#painting;
  }

  #write(line: string): void {
    this.#painting = this.#painting.then(() => this.#sink.write(`\r\x1b[K${line}`))
      // A closed terminal must not end the command.
      .catch(() => {});
  }
}

/** Runs work that reports a count, and shows that count until the work ends. */
export async function withProgress<T>(
  sink: Sink,
  { unit = "keys", total }: { readonly unit?: string; readonly total?: number },
  work: (onProgress: (count: number) => void) => Promise<T>,
): Promise<T> {
  const bar = new ProgressBar(sink);
  const startedMs = performance.now();
  try {
    return await work((count) => {
      const elapsedMs = performance.now() - startedMs;
      bar.paint({ count, unit, bytes: count, bytesTotal: total, elapsedMs });
    });
  } finally {
    await bar.clear();
  }
}

// A program's own state machine, which lists its commands. The recorded directories in
// `tests/storage/golden/machine` replay with it, so its effects, results and refusals must never change.
// Earlier releases run it too, so it imports only `defineStateMachine`.

import { defineStateMachine } from "@raftkv/embed";

/** A command. `padding` only makes the log grow. */
export interface JournalCommand {
  readonly name: string;
  readonly refusal?: "throw" | "return nothing";
  readonly padding?: string;
}

/** The result of a command that was not refused. */
export interface Receipt {
  readonly name: string;
  readonly index: number;
  readonly timeMs: number;
  readonly version: number;
}

/** Returns what a command adds to the state. From version 2 on, JSON cannot hold that. */
export function lineOf(receipt: Receipt): unknown {
  const { name, index, timeMs, version } = receipt;
  if (version === 1) return { ...receipt };
  const values = new Set([new Date(timeMs), Uint8Array.of(0, 255), undefined]);
  return new Map<unknown, unknown>([[name, values], [2n ** 70n, index]]);
}

/** Returns the machine of a program that declares `versions`. */
export function journalOf(versions: readonly number[]) {
  return defineStateMachine({
    versions,
    initial: (): readonly unknown[] => [],
    apply(lines, { name, refusal }: JournalCommand, { index, timeMs, version }) {
      if (refusal === "throw") throw new RangeError(`Cannot accept “${name}”`);
      if (refusal === "return nothing") return undefined as never;
      const result: Receipt = { name, index, timeMs, version };
      return { state: [...lines, lineOf(result)], result };
    },
    query: (lines) => lines,
  });
}

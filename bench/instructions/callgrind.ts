// Counts the instructions of the main thread of a process, with Valgrind's tool callgrind.

import { runOrThrow } from "../../tools/run.ts";

/** Returns the flags of `valgrind` for a process whose files begin with `prefix`. */
export function callgrindFlags(prefix: string): string[] {
  return [
    "--quiet",
    "--tool=callgrind",
    "--instr-atstart=no",
    "--separate-threads=yes",
    `--callgrind-out-file=${prefix}`,
    `--vgdb-prefix=${prefix}`,
  ];
}

/** Controls a process that runs with `callgrindFlags`. */
export class Callgrind {
  readonly #pid: number;
  readonly #prefix: string;
  #dumps = 0;

  constructor(pid: number, prefix: string) {
    this.#pid = pid;
    this.#prefix = prefix;
  }

  /** Turns the counters on, which makes the process several times slower. */
  async instrument(): Promise<void> {
    await this.#send("instrumentation", "on");
  }

  /** Returns the instructions that the main thread executes during some work. */
  async count(work: () => Promise<void>): Promise<number> {
    await this.#send("zero");
    await work();
    await this.#send("dump");
    return parseDump(await Deno.readTextFile(`${this.#prefix}.${++this.#dumps}-01`));
  }

  async #send(...command: string[]): Promise<void> {
    await runOrThrow("vgdb", [`--vgdb-prefix=${this.#prefix}`, `--pid=${this.#pid}`, ...command]);
  }
}

/**
 * Returns the instructions of a dump.
 *
 * @throws if it has none
 */
export function parseDump(dump: string): number {
  const [, count] = /^summary: ([1-9]\d*)$/m.exec(dump) ?? [];
  if (count === undefined) throw new Error("Cannot use a dump of callgrind: It counts nothing");
  return Number(count);
}

// A process that prints the rates of loads. It lasts for all rounds, so that its compiler stays warm.

import { Program, type ProgramOptions } from "../../tests/support/harness/program.ts";

/** A program that takes its loads as `rate.ts` does. */
export class LoadProcess implements AsyncDisposable {
  readonly #name: string;
  readonly #program: Program;
  #onLine: (line: string) => void = () => {};

  constructor(
    [runtime, ...args]: readonly [string, ...string[]],
    { name, ...options }: Pick<ProgramOptions, "cwd" | "env"> & { readonly name: string },
  ) {
    this.#name = name;
    this.#program = new Program(runtime, args, {
      ...options,
      onLine: (line) => this.#onLine(line),
    });
  }

  get pid(): number {
    return this.#program.pid;
  }

  /** Runs a load, and returns its calls in a second. Rejects if one fails. */
  async run(load: string): Promise<number> {
    const printed = new Promise<string>((resolve) => this.#onLine = resolve);
    // If the process has ended, its own output has the cause.
    await this.#program.write(`${load}\n`).catch(() => {});
    const rate = Number(await Promise.race([printed, this.#program.ended]));
    if (rate > 0) return rate;
    throw new Error(`Cannot run ${load} at ${this.#name}: ${this.#program.stderr}`);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#program.kill();
  }
}

// The progress and the findings of a run, on the terminal and in a file beside the nodes' logs.

import { errorMessageOf } from "@raftkv/core";

/** The record of a run. A finding fails the run at the end of its round. */
export class Journal {
  /** The first finding of each source: later ones mostly follow from it. */
  readonly findings = new Map<string, string>();
  readonly #path: string;

  constructor(path: string) {
    this.#path = path;
  }

  /** Writes a line, with the time as the logs of the nodes have it. */
  note(text: string): void {
    const line = `${new Date().toISOString().slice(11, 23)} ${text}`;
    console.log(line);
    Deno.writeTextFileSync(this.#path, `${line}\n`, { append: true });
  }

  /** Notes a broken promise. The file also gets the stack and the causes. */
  fail(source: string, error: unknown): void {
    if (this.findings.has(source)) return;
    this.findings.set(source, errorMessageOf(error));
    this.note(`FAILED ${source}: ${this.findings.get(source)}`);
    Deno.writeTextFileSync(this.#path, `${Deno.inspect(error)}\n`, { append: true });
  }

  /** Calls a checker, and notes what it throws. */
  check(source: string, check: () => void): void {
    try {
      check();
    } catch (error) {
      this.fail(source, error);
    }
  }
}

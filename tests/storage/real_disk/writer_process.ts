// A process of writer.ts, and its output.

import { fileURLToPath } from "node:url";

const WRITER = fileURLToPath(new URL("./writer.ts", import.meta.url));

/** Options of a writer process. */
export interface WriterOptions {
  readonly path: string;
  /** The failpoint at which it dies. */
  readonly die?: string;
  /** A program, with arguments, to run it under. */
  readonly under?: readonly string[];
}

/** A running writer. */
export class Writer implements AsyncDisposable {
  readonly #child: Deno.ChildProcess;
  readonly #read: Promise<unknown>;
  readonly #waiting = new Set<() => void>();
  /** Lines of its standard output so far. */
  readonly lines: string[] = [];
  /** Its standard error. */
  errors = "";
  #isSilent = false;

  constructor({ path, die, under = [] }: WriterOptions) {
    const deno = [Deno.execPath(), "run", "--quiet", "--no-prompt", "--no-check", "--allow-all"];
    const flags = die === undefined ? [] : [`--die=${die}`];
    const [program, ...args] = [...under, ...deno, WRITER, path, ...flags];
    this.#child = new Deno.Command(program!, {
      args,
      stdin: "null",
      stdout: "piped",
      stderr: "piped",
    }).spawn();
    this.#read = Promise.all([this.#listen(), this.#collectErrors()]);
  }

  /** The last entry that it found when it opened the store; null until then. */
  get found(): number | null {
    const line = this.lines.find((line) => line.startsWith("holds "));
    return line === undefined ? null : numberIn(line);
  }

  /** The last entry that was acknowledged as durable, to this writer or an earlier one. */
  get promised(): number {
    const line = this.lines.findLast((line) => line.startsWith("acked "));
    return line === undefined ? 0 : numberIn(line);
  }

  /** Waits until `batches` batches were acknowledged, or for its end. */
  async hasPromised(batches: number): Promise<void> {
    await this.until(() =>
      this.lines.filter((line) => line.startsWith("acked ")).length >= batches
    );
  }

  /** Waits for a condition on its output, or for its end. */
  async until(isSaid: () => boolean): Promise<void> {
    while (!this.#isSilent && !isSaid()) {
      await new Promise<void>((resolve) => this.#waiting.add(resolve));
    }
  }

  /** Waits for its end. */
  async ended(): Promise<Deno.CommandStatus> {
    await this.#read;
    return await this.#child.status;
  }

  /** Ends it with SIGKILL. */
  async kill(): Promise<void> {
    try {
      this.#child.kill("SIGKILL");
    } catch (error) {
      // The process has already ended.
      if (!(error instanceof TypeError || error instanceof Deno.errors.NotFound)) throw error;
    }
    await this.ended();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
  }

  async #listen(): Promise<void> {
    let rest = "";
    for await (const text of this.#child.stdout.pipeThrough(new TextDecoderStream())) {
      const lines = (rest + text).split("\n");
      rest = lines.pop()!;
      this.lines.push(...lines);
      this.#wake();
    }
    this.#isSilent = true;
    this.#wake();
  }

  async #collectErrors(): Promise<void> {
    for await (const text of this.#child.stderr.pipeThrough(new TextDecoderStream())) {
      this.errors += text;
    }
  }

  #wake(): void {
    for (const resolve of this.#waiting) resolve();
    this.#waiting.clear();
  }
}

function numberIn(line: string): number {
  return Number(line.split(" ")[1]);
}

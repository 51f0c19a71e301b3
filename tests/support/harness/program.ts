// A real process that ends with its test.

import { killTree } from "../../../cli/child/kill_tree.ts";
import { sendSignal } from "../../../cli/child/spawn.ts";

/** Exit code and signal of a process. */
export interface ProgramEnd {
  readonly code: number;
  readonly signal: Deno.Signal | null;
}

/** Options for running a program. */
export interface ProgramOptions {
  readonly cwd?: string;
  readonly env?: Readonly<Record<string, string>>;
  /** Whether it leads a process group of its own, like the foreground program of a terminal. */
  readonly isGroupLeader?: boolean;
  /** Called with each line of standard output when it arrives. */
  readonly onLine?: (line: string) => void;
}

/** A started process and its output. */
export class Program implements AsyncDisposable {
  readonly ended: Promise<ProgramEnd>;
  readonly #child: Deno.ChildProcess;
  #stdout = "";
  #stderr = "";
  #hasEnded = false;

  /** Starts `executable`, whose standard input stays open until it ends. */
  constructor(executable: string, args: readonly string[], options: ProgramOptions = {}) {
    const { cwd, env = {}, isGroupLeader = false, onLine = () => {} } = options;
    this.#child = new Deno.Command(executable, {
      args: [...args],
      env: { NO_COLOR: "1", ...env },
      ...cwd === undefined ? {} : { cwd },
      detached: isGroupLeader,
      stdin: "piped",
      stdout: "piped",
      stderr: "piped",
    }).spawn();
    this.ended = this.#watch(onLine);
  }

  get pid(): number {
    return this.#child.pid;
  }

  /** Its standard output so far. */
  get stdout(): string {
    return this.#stdout;
  }

  /** Its standard error so far. */
  get stderr(): string {
    return this.#stderr;
  }

  /** Whether it has ended. */
  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  /** Sends it a signal, unless it has ended. */
  signal(signal: Deno.Signal): void {
    if (!this.#hasEnded) this.#child.kill(signal);
  }

  /** Sends `text` to its standard input, which stays open. */
  async write(text: string): Promise<void> {
    const writer = this.#child.stdin.getWriter();
    await writer.write(new TextEncoder().encode(text)).finally(() => writer.releaseLock());
  }

  /** Sends `text` as its whole standard input. */
  async input(text: string): Promise<void> {
    const writer = this.#child.stdin.getWriter();
    await writer.write(new TextEncoder().encode(text));
    await writer.close();
  }

  /** Kills it with SIGKILL. */
  async kill(): Promise<void> {
    this.signal("SIGKILL");
    await this.ended;
  }

  /** Kills it without waiting. On Windows, this includes the descendants whose parents still run. */
  killTree(): void {
    if (Deno.build.os === "windows") killTree(this.#child);
    else sendSignal(this.#child, "SIGKILL");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
  }

  async #watch(onLine: (line: string) => void): Promise<ProgramEnd> {
    const { status, stdin, stdout, stderr } = this.#child;
    const splitter = new LineSplitter(onLine);
    const [{ code, signal }] = await Promise.all([
      status,
      collect(stdout, (text) => {
        this.#stdout += text;
        splitter.push(text);
      }),
      collect(stderr, (text) => this.#stderr += text),
    ]);
    this.#hasEnded = true;
    if (!stdin.locked) await stdin.close().catch(() => {});
    return { code, signal };
  }
}

/** Splits a stream of text into lines. */
class LineSplitter {
  #rest = "";
  readonly #onLine: (line: string) => void;

  constructor(onLine: (line: string) => void) {
    this.#onLine = onLine;
  }

  push(text: string): void {
    const lines = (this.#rest + text).split("\n");
    this.#rest = lines.pop() ?? "";
    for (const line of lines) this.#onLine(line);
  }
}

async function collect(
  stream: ReadableStream<Uint8Array>,
  onText: (text: string) => void,
): Promise<void> {
  for await (const text of stream.pipeThrough(new TextDecoderStream())) onText(text);
}

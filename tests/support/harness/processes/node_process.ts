// A node of any store in a process of its own, which can be killed, paused and started again.

import { Program, type ProgramEnd, type ProgramOptions } from "../program.ts";

/** One node, running or not. A subclass knows its command line. */
export abstract class NodeProcess implements AsyncDisposable {
  /** Its id. A cluster may give a joining node another one. */
  id: string;
  /** The URL for clients. */
  readonly url: string;
  /** Its output that tells of an internal error: there should be none. */
  stray: string[] = [];
  #program: Program | null = null;
  #isPaused = false;

  constructor({ id, url }: { readonly id: string; readonly url: string }) {
    this.id = id;
    this.url = url;
  }

  /** Whether it was started, and has been neither ended nor paused since. */
  get isRunning(): boolean {
    return this.#program !== null && !this.#isPaused;
  }

  /** Whether its process has ended by itself. */
  get hasEnded(): boolean {
    return this.#program?.hasEnded ?? false;
  }

  /** Its process, or null if there is none. */
  get pid(): number | null {
    return this.#program?.pid ?? null;
  }

  /** Starts its process with the data that it has. It serves some time later. */
  abstract start(): void | Promise<void>;

  /** Kills its process with SIGKILL. */
  async kill(): Promise<void> {
    await this.end("SIGKILL");
  }

  /** Asks it to stop, and waits until it has ended. */
  stop(): Promise<ProgramEnd> {
    return this.end("SIGTERM");
  }

  /** Pauses its process. Its connections stay open, as they do when its host dies. */
  pause(): void {
    this.#isPaused = true;
    this.signal("SIGSTOP");
  }

  /** Resumes a paused process. */
  resume(): void {
    this.#isPaused = false;
    this.signal("SIGCONT");
  }

  /** Sends a signal that does not end its process. */
  signal(signal: Deno.Signal): void {
    this.#program?.signal(signal);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.kill();
  }

  /** Starts its process. */
  protected spawn(executable: string, args: readonly string[], options?: ProgramOptions): void {
    this.#program = new Program(executable, args, options);
  }

  /** Sends a signal, and waits until its process has ended. */
  protected async end(signal: Deno.Signal): Promise<ProgramEnd> {
    const program = this.#program;
    if (program === null) return { code: 0, signal: null };
    this.#isPaused = false;
    program.signal(signal);
    const end = await program.ended;
    this.#program = null;
    this.onEnded(program);
    return end;
  }

  /** Lets a subclass read the last output of a process, and close its connections to it. */
  protected onEnded(_program: Program): void {}
}

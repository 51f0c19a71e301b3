/**
 * The process of a node, whatever system it belongs to.
 *
 * @module
 */

import type { Program } from "../../tools/harness/program.ts";
import { timeOf } from "./load.ts";

/** Starts and ends a process. A subclass says how to talk to it. */
export abstract class ProcessNode {
  #program: Program | null = null;
  #isFrozen = false;

  /** Starts the program. */
  protected abstract spawn(): Program | Promise<Program>;

  /** Closes the connections to a process that has ended. */
  protected disconnect(): void {}

  get pid(): number | null {
    return this.#program?.pid ?? null;
  }

  /** Whether the process exists and is not frozen. */
  get isRunning(): boolean {
    return this.#program !== null && !this.#isFrozen;
  }

  async start(): Promise<void> {
    this.#program = await this.spawn();
    this.#isFrozen = false;
  }

  freeze(): void {
    this.#program?.signal("SIGSTOP");
    this.#isFrozen = true;
  }

  async kill(): Promise<void> {
    await this.#end("SIGKILL");
  }

  async terminate(): Promise<void> {
    await this.#end("SIGTERM");
  }

  async #end(signal: Deno.Signal): Promise<void> {
    this.#program?.signal(signal);
    await this.#program?.ended;
    this.#program = null;
    this.disconnect();
  }
}

/**
 * Runs a program to its end, and returns the seconds.
 *
 * @throws if it fails
 */
export function timeProgram(executable: string, args: readonly string[]): Promise<number> {
  return timeOf(async () => {
    const { success, stderr } = await new Deno.Command(executable, { args: [...args] }).output();
    if (success) return;
    throw new Error(`Cannot use ${args.join(" ")}: ${new TextDecoder().decode(stderr)}`);
  });
}

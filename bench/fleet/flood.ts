// The program with the other token, as the benchmark sees it.

import { fileURLToPath } from "node:url";
import { Program } from "../../tests/support/harness/program.ts";
import type { FloodRates, FloodShape } from "./flood_program.ts";
import { holdsWithin, interruptible } from "./interruption.ts";
import type { Access } from "./store_reader.ts";

const SOURCE = fileURLToPath(new URL("./flood_program.ts", import.meta.url));
const CONNECT_SECONDS_MAX = 60;

/** A running load. */
export class Flood implements AsyncDisposable {
  readonly #program: Program;

  /** Starts the load. */
  constructor(access: Access, shape: FloodShape) {
    const args = ["run", "-qA", "--v8-flags=--max-semi-space-size=64", SOURCE];
    const env = { FLOOD: JSON.stringify({ ...access, ...shape }) };
    this.#program = new Program(Deno.execPath(), args, { env });
  }

  get pids(): number[] {
    return this.#program.hasEnded ? [] : [this.#program.pid];
  }

  /** Waits until the load has its connections, and begins. */
  async untilConnected(): Promise<void> {
    const program = this.#program;
    await holdsWithin(CONNECT_SECONDS_MAX, () => program.stdout !== "" || program.hasEnded);
    if (program.stdout === "") throw new Error(`Cannot connect a load: ${program.stderr}`);
  }

  /** Waits for the end of the load. */
  async rates(): Promise<FloodRates> {
    await this.untilConnected();
    const { code } = await interruptible(this.#program.ended);
    if (code !== 0) throw new Error(`Cannot use a load: ${this.#program.stderr}`);
    return JSON.parse(this.#program.stdout.split("\n")[1]!);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#program.kill();
  }
}

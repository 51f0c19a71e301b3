/**
 * The command line, run as at a prompt.
 *
 * @module
 */

import { fileURLToPath } from "node:url";
import { Program } from "../../tools/harness/program.ts";

const CHECKOUT = new URL("../../", import.meta.url);

/** Exit code and output of a command. */
export interface Finished {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** Options for running a command. */
export interface RaftkvOptions {
  /** Its `RAFTKV_ENDPOINTS`. */
  readonly endpoints: string;
  readonly stdin?: string;
}

/** Runs `deno task raftkv` to its end. */
export async function raftkv(args: readonly string[], options: RaftkvOptions): Promise<Finished> {
  await using program = task(["raftkv", ...args], {
    env: { RAFTKV_ENDPOINTS: options.endpoints },
  });
  await program.input(options.stdin ?? "");
  const { code } = await program.ended;
  return { code, stdout: program.stdout, stderr: program.stderr };
}

/** Starts `deno task` in the checkout. */
export function task(
  args: readonly string[],
  options: ConstructorParameters<typeof Program>[2] = {},
): Program {
  return new Program(Deno.execPath(), ["task", "--quiet", ...args], {
    ...options,
    cwd: fileURLToPath(CHECKOUT),
  });
}

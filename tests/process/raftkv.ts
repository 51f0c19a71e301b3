// The command line, run as at a prompt.

import { fileURLToPath } from "node:url";
import { Program } from "../support/harness/program.ts";
import { type Finished, run } from "../../tools/run.ts";

const CHECKOUT = new URL("../../", import.meta.url);

/** Options for running a command. */
export interface RaftkvOptions {
  /** Its `RAFTKV_ENDPOINTS`. */
  readonly endpoints: string;
  readonly stdin?: string;
}

/** Runs `deno task raftkv` to its end. */
export function raftkv(args: readonly string[], options: RaftkvOptions): Promise<Finished> {
  return run(Deno.execPath(), ["task", "--quiet", "raftkv", ...args], {
    cwd: CHECKOUT,
    env: { RAFTKV_ENDPOINTS: options.endpoints },
    stdin: options.stdin ?? "",
  });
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
